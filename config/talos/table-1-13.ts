/** Generated from Talos 1.13 by test/e2e/talos/types.judge.ts: do not edit. */
export const TABLE: string = `
kind v1alpha1 v1alpha1.Config
kind BlackholeRouteConfig network.BlackholeRouteConfig named
kind BondConfig network.BondConfig named
kind BridgeConfig network.BridgeConfig named
kind DHCPv4Config network.DHCPv4Config named
kind DHCPv6Config network.DHCPv6Config named
kind DummyLinkConfig network.DummyLinkConfig named
kind EnvironmentConfig runtime.Environment
kind EthernetConfig network.EthernetConfig named
kind EventSinkConfig runtime.EventSink
kind ExistingVolumeConfig block.ExistingVolumeConfig named
kind ExtensionServiceConfig extensions.ServiceConfig named
kind ExternalVolumeConfig block.ExternalVolumeConfig named
kind HCloudVIPConfig network.HCloudVIPConfig named
kind HostnameConfig network.HostnameConfig
kind ImageVerificationConfig security.ImageVerificationConfig
kind KmsgLogConfig runtime.KmsgLog named
kind KubeSpanConfig network.KubeSpanConfig
kind KubeSpanEndpointsConfig network.KubespanEndpointsConfig
kind Layer2VIPConfig network.Layer2VIPConfig named
kind LinkAliasConfig network.LinkAliasConfig named
kind LinkConfig network.LinkConfig named
kind NetworkDefaultActionConfig network.DefaultActionConfig
kind NetworkRuleConfig network.RuleConfig named
kind OOMConfig runtime.OOM
kind PCIDriverRebindConfig hardware.PCIDriverRebindConfig named
kind RawVolumeConfig block.RawVolumeConfig named
kind RegistryAuthConfig cri.RegistryAuthConfig named
kind RegistryMirrorConfig cri.RegistryMirrorConfig named
kind RegistryTLSConfig cri.RegistryTLSConfig named
kind ResolverConfig network.ResolverConfig
kind RoutingRuleConfig network.RoutingRuleConfig named
kind SideroLinkConfig siderolink.Config
kind StaticHostConfig network.StaticHostConfig named
kind SwapVolumeConfig block.SwapVolumeConfig named
kind TCPProbeConfig network.TCPProbeConfig named
kind TimeSyncConfig network.TimeSyncConfig
kind TrustedRootsConfig security.TrustedRootsConfig named
kind UserVolumeConfig block.UserVolumeConfig named
kind VLANConfig network.VLANConfig named
kind VRFConfig network.VRFConfig named
kind VolumeConfig block.VolumeConfig named
kind WatchdogTimerConfig runtime.WatchdogTimer
kind WireguardConfig network.WireguardConfig named
kind ZswapConfig block.ZswapConfig
struct block.DiskSelector match:cel.Expression
struct block.EncryptionKey slot:int static:*block.EncryptionKeyStatic nodeID:*block.EncryptionKeyNodeID kms:*block.EncryptionKeyKMS tpm:*block.EncryptionKeyTPM lockToState:*bool
struct block.EncryptionKeyKMS endpoint:string
struct block.EncryptionKeyNodeID
struct block.EncryptionKeyStatic passphrase:string
struct block.EncryptionKeyTPM options:*block.EncryptionKeyTPMOptions checkSecurebootStatusOnEnroll:*bool
struct block.EncryptionKeyTPMOptions pcrs:[]int
enum block.EncryptionProviderType none luks2
struct block.EncryptionSpec provider:block.EncryptionProviderType keys:[]block.EncryptionKey cipher:string keySize:uint blockSize:uint64 options:[]string
struct block.ExistingMountSpec readOnly:*bool disableAccessTime:*bool secure:*bool
struct block.ExistingVolumeConfig apiVersion:string kind:string name:string discovery:block.VolumeDiscoverySpec mount:block.ExistingMountSpec
struct block.ExternalMountSpec readOnly:*bool disableAccessTime:*bool secure:*bool virtiofs:*block.VirtiofsMountSpec
struct block.ExternalVolumeConfig apiVersion:string kind:string name:string filesystemType:block.FilesystemType mount:block.ExternalMountSpec
struct block.FilesystemSpec type:block.FilesystemType projectQuotaSupport:*bool
enum block.FilesystemType none xfs vfat ext4 iso9660 swapi virtiofs
struct block.MountSpec secure:*bool
struct block.ProvisioningSpec diskSelector:block.DiskSelector grow:*bool minSize:block.ByteSize maxSize:block.Size
struct block.RawVolumeConfig apiVersion:string kind:string name:string provisioning:block.ProvisioningSpec encryption:block.EncryptionSpec
struct block.SwapVolumeConfig apiVersion:string kind:string name:string provisioning:block.ProvisioningSpec encryption:block.EncryptionSpec
struct block.UserMountSpec disableAccessTime:*bool secure:*bool
struct block.UserVolumeConfig apiVersion:string kind:string name:string volumeType:*block.VolumeType provisioning:block.ProvisioningSpec filesystem:block.FilesystemSpec encryption:block.EncryptionSpec mount:block.UserMountSpec
struct block.VirtiofsMountSpec tag:string
struct block.VolumeConfig apiVersion:string kind:string name:string provisioning:block.ProvisioningSpec encryption:block.EncryptionSpec mount:block.MountSpec
struct block.VolumeDiscoverySpec volumeSelector:block.VolumeSelector
struct block.VolumeSelector match:cel.Expression
enum block.VolumeType partition disk tmpfs directory symlink overlay external
struct block.ZswapConfig apiVersion:string kind:string maxPoolPercent:*int shrinkerEnabled:*bool
struct cri.RegistryAuthConfig apiVersion:string kind:string name:string username:string password:string auth:string identityToken:string
struct cri.RegistryEndpoint url:meta.URL overridePath:*bool
struct cri.RegistryMirrorConfig apiVersion:string kind:string name:string endpoints:[]cri.RegistryEndpoint skipFallback:*bool
struct cri.RegistryTLSConfig apiVersion:string kind:string name:string clientIdentity:*meta.CertificateAndKey ca:string insecureSkipVerify:*bool
struct extensions.ConfigFile content:string mountPath:string
struct extensions.ServiceConfig apiVersion:string kind:string name:string configFiles:<ConfigFileList>[]extensions.ConfigFile environment:[]string
struct hardware.PCIDriverRebindConfig apiVersion:string kind:string name:string targetDriver:string
struct meta.CertificateAndKey cert:string key:string
enum nethelpers.ADLACPActive off on
enum nethelpers.ADSelect stable bandwidth count
enum nethelpers.ARPAllTargets any all
enum nethelpers.ARPValidate none active backup all filter filter-active filter-backup
enum nethelpers.AutoHostnameKind off talos-addr stable
enum nethelpers.BondMode balance-rr active-backup balance-xor broadcast 802.3ad balance-tlb balance-alb
enum nethelpers.BondXmitHashPolicy layer2 layer3+4 layer2+3 encap2+3 encap3+4
enum nethelpers.ClientIdentifier none mac duid
enum nethelpers.DefaultAction accept block
enum nethelpers.FailOverMAC none active follow
enum nethelpers.LACPRate slow fast
enum nethelpers.PrimaryReselect always better failure
enum nethelpers.Protocol - icmp tcp udp icmpv6
enum nethelpers.RoutingRuleAction unspec unicast blackhole unreachable prohibit
enum nethelpers.RoutingTable unspec 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63 64 65 66 67 68 69 70 71 72 73 74 75 76 77 78 79 80 81 82 83 84 85 86 87 88 89 90 91 92 93 94 95 96 97 98 99 100 101 102 103 104 105 106 107 108 109 110 111 112 113 114 115 116 117 118 119 120 121 122 123 124 125 126 127 128 129 130 131 132 133 134 135 136 137 138 139 140 141 142 143 144 145 146 147 148 149 150 151 152 153 154 155 156 157 158 159 160 161 162 163 164 165 166 167 168 169 170 171 172 173 174 175 176 177 178 179 180 181 182 183 184 185 186 187 188 189 190 191 192 193 194 195 196 197 198 199 200 201 202 203 204 205 206 207 208 209 210 211 212 213 214 215 216 217 218 219 220 221 222 223 224 225 226 227 228 229 230 231 232 233 234 235 236 237 238 239 240 241 242 243 244 245 246 247 248 249 250 251 252 default main local
enum nethelpers.VLANProtocol - 802.1q 802.1ad
enum nethelpers.WOLMode - phy unicast multicast broadcast magic magicsecure filter
struct network.AddressConfig address:netip.Prefix routePriority:*uint32
struct network.BlackholeRouteConfig apiVersion:string kind:string name:string metric:uint32
struct network.BondConfig apiVersion:string kind:string name:string hardwareAddr:nethelpers.HardwareAddr links:[]string bondMode:*nethelpers.BondMode miimon:*uint32 updelay:*uint32 downdelay:*uint32 useCarrier:*bool xmitHashPolicy:*nethelpers.BondXmitHashPolicy arpInterval:*uint32 arpIpTargets:[]netip.Addr nsIp6Targets:[]netip.Addr arpValidate:*nethelpers.ARPValidate arpAllTargets:*nethelpers.ARPAllTargets lacpRate:*nethelpers.LACPRate failOverMac:*nethelpers.FailOverMAC adSelect:*nethelpers.ADSelect adActorSysPrio:*uint16 adUserPortKey:*uint16 adLACPActive:*nethelpers.ADLACPActive primaryReselect:*nethelpers.PrimaryReselect resendIGMP:*uint32 minLinks:*uint32 lpInterval:*uint32 packetsPerSlave:*uint32 numPeerNotif:*uint8 tlbLogicalLb:*uint8 allSlavesActive:*uint8 peerNotifDelay:*uint32 missedMax:*uint8 up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.BridgeConfig apiVersion:string kind:string name:string hardwareAddr:nethelpers.HardwareAddr links:[]string stp:network.BridgeSTPConfig vlan:network.BridgeVLANConfig up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.BridgeSTPConfig enabled:*bool
struct network.BridgeVLANConfig filtering:*bool
struct network.DHCPv4Config apiVersion:string kind:string name:string routeMetric:uint32 ignoreHostname:*bool clientIdentifier:*nethelpers.ClientIdentifier duidRaw:nethelpers.HardwareAddr
struct network.DHCPv6Config apiVersion:string kind:string name:string routeMetric:uint32 ignoreHostname:*bool clientIdentifier:*nethelpers.ClientIdentifier duidRaw:nethelpers.HardwareAddr
struct network.DefaultActionConfig apiVersion:string kind:string ingress:nethelpers.DefaultAction
struct network.DummyLinkConfig apiVersion:string kind:string name:string hardwareAddr:nethelpers.HardwareAddr up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.EthernetChannelsConfig rx:*uint32 tx:*uint32 other:*uint32 combined:*uint32
struct network.EthernetConfig apiVersion:string kind:string name:string features:{}bool rings:*network.EthernetRingsConfig channels:*network.EthernetChannelsConfig wakeOnLan:[]nethelpers.WOLMode
struct network.EthernetRingsConfig rx:*uint32 tx:*uint32 rx-mini:*uint32 rx-jumbo:*uint32 rx-buf-len:*uint32 cqe-size:*uint32 tx-push:*bool rx-push:*bool tx-push-buf-len:*uint32 tcp-data-split:*bool
struct network.HCloudVIPConfig apiVersion:string kind:string name:string link:string apiToken:string
struct network.HostnameConfig apiVersion:string kind:string auto:*nethelpers.AutoHostnameKind hostname:string
struct network.IngressRule subnet:netip.Prefix except:network.Prefix
struct network.KubeSpanConfig apiVersion:string kind:string enabled:*bool advertiseKubernetesNetworks:*bool allowDownPeerBypass:*bool harvestExtraEndpoints:*bool mtu:*uint32 filters:*network.KubeSpanFiltersConfig
struct network.KubeSpanFiltersConfig endpoints:[]string excludeAdvertisedNetworks:[]network.Prefix
struct network.KubespanEndpointsConfig apiVersion:string kind:string extraAnnouncedEndpoints:[]netip.AddrPort
struct network.Layer2VIPConfig apiVersion:string kind:string name:string link:string
struct network.LinkAliasConfig apiVersion:string kind:string name:string selector:network.LinkSelector
struct network.LinkConfig apiVersion:string kind:string name:string up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.LinkSelector match:cel.Expression
struct network.NTPConfig servers:[]string
struct network.NameserverConfig address:network.Addr
struct network.PTPConfig devices:[]string
struct network.ResolverConfig apiVersion:string kind:string nameservers:[]network.NameserverConfig searchDomains:network.SearchDomainsConfig
struct network.RouteConfig destination:network.Prefix gateway:network.Addr source:network.Addr metric:uint32 mtu:uint32 table:nethelpers.RoutingTable
struct network.RoutingRuleConfig apiVersion:string kind:string name:string src:network.Prefix dst:network.Prefix table:nethelpers.RoutingTable action:nethelpers.RoutingRuleAction iifName:string oifName:string fwMark:uint32 fwMask:uint32
struct network.RuleConfig apiVersion:string kind:string name:string portSelector:network.RulePortSelector ingress:![]network.IngressRule
struct network.RulePortSelector ports:![]network.PortRange protocol:nethelpers.Protocol
struct network.SearchDomainsConfig domains:[]string disableDefault:*bool
struct network.StaticHostConfig apiVersion:string kind:string name:string hostnames:[]string
struct network.TCPProbeConfig apiVersion:string kind:string name:string interval:time.Duration failureThreshold:int endpoint:string timeout:time.Duration
struct network.TimeSyncConfig apiVersion:string kind:string enabled:*bool bootTimeout:time.Duration ntp:*network.NTPConfig ptp:*network.PTPConfig
struct network.VLANConfig apiVersion:string kind:string name:string vlanID:uint16 vlanMode:*nethelpers.VLANProtocol parent:string up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.VRFConfig apiVersion:string kind:string name:string hardwareAddr:nethelpers.HardwareAddr links:[]string table:nethelpers.RoutingTable up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.WireguardConfig apiVersion:string kind:string name:string privateKey:string listenPort:int firewallMark:int peers:[]network.WireguardPeer up:*bool mtu:uint32 addresses:[]network.AddressConfig routes:[]network.RouteConfig multicast:*bool
struct network.WireguardPeer publicKey:string presharedKey:string endpoint:network.AddrPort persistentKeepaliveInterval:time.Duration allowedIPs:[]network.Prefix
struct runtime.Environment apiVersion:string kind:string variables:{}string
struct runtime.EventSink apiVersion:string kind:string endpoint:string
struct runtime.KmsgLog apiVersion:string kind:string name:string url:meta.URL
struct runtime.OOM apiVersion:string kind:string triggerExpression:cel.Expression cgroupRankingExpression:cel.Expression strictCgroupClassOrdering:*bool sampleInterval:time.Duration
struct runtime.WatchdogTimer apiVersion:string kind:string device:string timeout:time.Duration
struct security.ImageKeylessVerifier issuer:string subject:string subjectRegex:string
struct security.ImagePublicKeyVerifier certificate:string
struct security.ImageVerificationConfig apiVersion:string kind:string rules:<ImageVerificationRules>[]security.ImageVerificationRule
struct security.ImageVerificationRule image:string skip:*bool deny:*bool keyless:*security.ImageKeylessVerifier publicKey:*security.ImagePublicKeyVerifier
struct security.TrustedRootsConfig apiVersion:string kind:string name:string certificates:string
struct siderolink.Config apiVersion:string kind:string apiUrl:meta.URL uniqueToken:string
struct v1.FormatOptions text:v1.TextOptions json:v1.JSONOptions
struct v1.JSONOptions splitStream:bool infoBufferSize:resource.QuantityValue
struct v1.LoggingConfiguration format:string flushFrequency:v1.TimeOrMetaDuration verbosity:uint32 vmodule:[]v1.VModuleItem options:v1.FormatOptions
struct v1.Taint key:string value:string effect:string timeAdded:*v1.Time
struct v1.TextOptions splitStream:bool infoBufferSize:resource.QuantityValue
struct v1.TracingConfiguration endpoint:*string samplingRatePerMillion:*int32
struct v1.VModuleItem filePattern:string verbosity:uint32
struct v1alpha1.APIServerConfig image:string extraArgs:<Args>{}v1alpha1.ArgValue extraVolumes:[]v1alpha1.VolumeMountConfig env:{}string certSANs:[]string disablePodSecurityPolicy:*bool admissionControl:<AdmissionPluginConfigList>[]*v1alpha1.AdmissionPluginConfig auditPolicy:!Unstructured resources:*v1alpha1.ResourcesConfig authorizationConfig:[]*v1alpha1.AuthorizationConfigAuthorizerConfig
struct v1alpha1.AdminKubeconfigConfig certLifetime:time.Duration
struct v1alpha1.AdmissionPluginConfig name:string configuration:Unstructured
struct v1alpha1.AuthorizationConfigAuthorizerConfig type:string name:string webhook:Unstructured
struct v1alpha1.Bond interfaces:[]string deviceSelectors:[]v1alpha1.NetworkDeviceSelector arpIPTarget:[]string mode:string xmitHashPolicy:string lacpRate:string adActorSystem:string arpValidate:string arpAllTargets:string primary:string primaryReselect:string failOverMac:string adSelect:string miimon:uint32 updelay:uint32 downdelay:uint32 arpInterval:uint32 resendIgmp:uint32 minLinks:uint32 lpInterval:uint32 packetsPerSlave:uint32 numPeerNotif:uint8 tlbDynamicLb:uint8 allSlavesActive:uint8 useCarrier:*bool adActorSysPrio:uint16 adUserPortKey:uint16 peerNotifyDelay:uint32
struct v1alpha1.Bridge interfaces:[]string stp:*v1alpha1.STP vlan:*v1alpha1.BridgeVLAN
struct v1alpha1.BridgePort master:string
struct v1alpha1.BridgeVLAN vlanFiltering:*bool
struct v1alpha1.CNIConfig name:string urls:[]string flannel:*v1alpha1.FlannelCNIConfig
struct v1alpha1.ClusterConfig id:string secret:string controlPlane:*v1alpha1.ControlPlaneConfig clusterName:string network:*v1alpha1.ClusterNetworkConfig token:string aescbcEncryptionSecret:string secretboxEncryptionSecret:string ca:*x509.PEMEncodedCertificateAndKey acceptedCAs:[]*x509.PEMEncodedCertificate aggregatorCA:*x509.PEMEncodedCertificateAndKey serviceAccount:*x509.PEMEncodedKey apiServer:*v1alpha1.APIServerConfig controllerManager:*v1alpha1.ControllerManagerConfig proxy:*v1alpha1.ProxyConfig scheduler:*v1alpha1.SchedulerConfig discovery:*v1alpha1.ClusterDiscoveryConfig etcd:*v1alpha1.EtcdConfig coreDNS:*v1alpha1.CoreDNS externalCloudProvider:*v1alpha1.ExternalCloudProviderConfig extraManifests:[]string extraManifestHeaders:{}string inlineManifests:[]v1alpha1.ClusterInlineManifest adminKubeconfig:*v1alpha1.AdminKubeconfigConfig allowSchedulingOnMasters:*bool allowSchedulingOnControlPlanes:*bool
struct v1alpha1.ClusterDiscoveryConfig enabled:*bool registries:v1alpha1.DiscoveryRegistriesConfig
struct v1alpha1.ClusterInlineManifest name:string contents:string
struct v1alpha1.ClusterNetworkConfig cni:*v1alpha1.CNIConfig dnsDomain:string podSubnets:![]string serviceSubnets:![]string
struct v1alpha1.Config version:string debug:*bool persist:*bool machine:*v1alpha1.MachineConfig cluster:*v1alpha1.ClusterConfig
struct v1alpha1.ControlPlaneConfig endpoint:*v1alpha1.Endpoint localAPIServerPort:int
struct v1alpha1.ControllerManagerConfig image:string extraArgs:<Args>{}v1alpha1.ArgValue extraVolumes:[]v1alpha1.VolumeMountConfig env:{}string resources:*v1alpha1.ResourcesConfig
struct v1alpha1.CoreDNS disabled:*bool image:string
struct v1alpha1.DHCPOptions routeMetric:uint32 ipv4:*bool ipv6:*bool duidv6:string
struct v1alpha1.Device interface:string deviceSelector:*v1alpha1.NetworkDeviceSelector addresses:[]string cidr:string routes:[]*v1alpha1.Route bond:*v1alpha1.Bond bridge:*v1alpha1.Bridge bridgePort:*v1alpha1.BridgePort vlans:<VlanList>[]*v1alpha1.Vlan mtu:int dhcp:*bool ignore:*bool dummy:*bool dhcpOptions:*v1alpha1.DHCPOptions wireguard:*v1alpha1.DeviceWireguardConfig vip:*v1alpha1.DeviceVIPConfig
struct v1alpha1.DeviceVIPConfig ip:string equinixMetal:*v1alpha1.VIPEquinixMetalConfig hcloud:*v1alpha1.VIPHCloudConfig
struct v1alpha1.DeviceWireguardConfig privateKey:string listenPort:int firewallMark:int peers:[]*v1alpha1.DeviceWireguardPeer
struct v1alpha1.DeviceWireguardPeer publicKey:string endpoint:string persistentKeepaliveInterval:time.Duration allowedIPs:[]string
struct v1alpha1.DiscoveryRegistriesConfig kubernetes:v1alpha1.RegistryKubernetesConfig service:v1alpha1.RegistryServiceConfig
struct v1alpha1.DiskPartition size:v1alpha1.DiskSize mountpoint:string
struct v1alpha1.EncryptionConfig provider:string keys:[]*v1alpha1.EncryptionKey cipher:string keySize:uint blockSize:uint64 options:[]string
struct v1alpha1.EncryptionKey static:*v1alpha1.EncryptionKeyStatic nodeID:*v1alpha1.EncryptionKeyNodeID kms:*v1alpha1.EncryptionKeyKMS slot:int tpm:*v1alpha1.EncryptionKeyTPM
struct v1alpha1.EncryptionKeyKMS endpoint:string
struct v1alpha1.EncryptionKeyNodeID
struct v1alpha1.EncryptionKeyStatic passphrase:string
struct v1alpha1.EncryptionKeyTPM checkSecurebootStatusOnEnroll:*bool
struct v1alpha1.EtcdConfig image:string ca:*x509.PEMEncodedCertificateAndKey extraArgs:<Args>{}v1alpha1.ArgValue subnet:string advertisedSubnets:[]string listenSubnets:[]string
struct v1alpha1.ExternalCloudProviderConfig enabled:*bool manifests:[]string
struct v1alpha1.ExtraHost ip:string aliases:[]string
struct v1alpha1.ExtraMount destination:string type:string source:string options:[]string uidMappings:[]v1alpha1.LinuxIDMapping gidMappings:[]v1alpha1.LinuxIDMapping
struct v1alpha1.FeaturesConfig rbac:*bool stableHostname:*bool kubernetesTalosAPIAccess:*v1alpha1.KubernetesTalosAPIAccessConfig apidCheckExtKeyUsage:*bool diskQuotaSupport:*bool kubePrism:*v1alpha1.KubePrism hostDNS:*v1alpha1.HostDNSConfig imageCache:*v1alpha1.ImageCacheConfig nodeAddressSortAlgorithm:string
struct v1alpha1.FlannelCNIConfig extraArgs:[]string kubeNetworkPoliciesEnabled:*bool
struct v1alpha1.HostDNSConfig enabled:*bool forwardKubeDNSToHost:*bool resolveMemberNames:*bool
struct v1alpha1.ImageCacheConfig localEnabled:*bool
struct v1alpha1.InstallConfig disk:string diskSelector:*v1alpha1.InstallDiskSelector extraKernelArgs:[]string image:string extensions:[]v1alpha1.InstallExtensionConfig bootloader:*bool wipe:*bool legacyBIOSSupport:*bool grubUseUKICmdline:*bool
struct v1alpha1.InstallDiskSelector size:*v1alpha1.InstallDiskSizeMatcher name:string model:string serial:string modalias:string uuid:string wwid:string type:string busPath:string
struct v1alpha1.InstallExtensionConfig image:string
struct v1alpha1.KernelConfig modules:[]*v1alpha1.KernelModuleConfig
struct v1alpha1.KernelModuleConfig name:string parameters:[]string
struct v1alpha1.KubePrism enabled:*bool port:int
struct v1alpha1.KubeSpanFilters endpoints:[]string excludeAdvertisedNetworks:[]string
struct v1alpha1.KubeletConfig image:string clusterDNS:[]string extraArgs:<Args>{}v1alpha1.ArgValue extraMounts:[]v1alpha1.ExtraMount extraConfig:Unstructured credentialProviderConfig:Unstructured defaultRuntimeSeccompProfileEnabled:*bool registerWithFQDN:*bool nodeIP:*v1alpha1.KubeletNodeIPConfig skipNodeRegistration:*bool disableManifestsDirectory:*bool
struct v1alpha1.KubeletNodeIPConfig validSubnets:[]string
struct v1alpha1.KubernetesTalosAPIAccessConfig enabled:*bool allowedRoles:[]string allowedKubernetesNamespaces:[]string
struct v1alpha1.LinuxIDMapping containerID:uint32 hostID:uint32 size:uint32
struct v1alpha1.LoggingConfig destinations:[]v1alpha1.LoggingDestination
struct v1alpha1.LoggingDestination endpoint:*v1alpha1.Endpoint format:string extraTags:{}string
struct v1alpha1.MachineConfig type:string token:string ca:*x509.PEMEncodedCertificateAndKey acceptedCAs:[]*x509.PEMEncodedCertificate certSANs:[]string controlPlane:*v1alpha1.MachineControlPlaneConfig kubelet:*v1alpha1.KubeletConfig pods:[]Unstructured network:*v1alpha1.NetworkConfig disks:[]*v1alpha1.MachineDisk install:*v1alpha1.InstallConfig files:[]*v1alpha1.MachineFile env:{}string time:*v1alpha1.TimeConfig sysctls:{}string sysfs:{}string registries:v1alpha1.RegistriesConfig systemDiskEncryption:*v1alpha1.SystemDiskEncryptionConfig features:*v1alpha1.FeaturesConfig udev:*v1alpha1.UdevConfig logging:*v1alpha1.LoggingConfig kernel:*v1alpha1.KernelConfig seccompProfiles:[]*v1alpha1.MachineSeccompProfile baseRuntimeSpecOverrides:Unstructured nodeLabels:{}string nodeAnnotations:{}string nodeTaints:{}string
struct v1alpha1.MachineControlPlaneConfig controllerManager:*v1alpha1.MachineControllerManagerConfig scheduler:*v1alpha1.MachineSchedulerConfig
struct v1alpha1.MachineControllerManagerConfig disabled:*bool
struct v1alpha1.MachineDisk device:string partitions:[]*v1alpha1.DiskPartition
struct v1alpha1.MachineFile content:string permissions:uint32 path:string op:string
struct v1alpha1.MachineSchedulerConfig disabled:*bool
struct v1alpha1.MachineSeccompProfile name:string value:Unstructured
struct v1alpha1.NetworkConfig hostname:string interfaces:<NetworkDeviceList>[]*v1alpha1.Device nameservers:[]string searchDomains:[]string extraHostEntries:[]*v1alpha1.ExtraHost kubespan:*v1alpha1.NetworkKubeSpan disableSearchDomain:*bool
struct v1alpha1.NetworkDeviceSelector busPath:string hardwareAddr:string permanentAddr:string pciID:string driver:string physical:*bool
struct v1alpha1.NetworkKubeSpan enabled:*bool advertiseKubernetesNetworks:*bool allowDownPeerBypass:*bool harvestExtraEndpoints:*bool mtu:*uint32 filters:*v1alpha1.KubeSpanFilters
struct v1alpha1.ProxyConfig disabled:*bool image:string mode:string extraArgs:<Args>{}v1alpha1.ArgValue
struct v1alpha1.RegistriesConfig mirrors:{}*v1alpha1.RegistryMirrorConfig config:{}*v1alpha1.RegistryConfig
struct v1alpha1.RegistryAuthConfig username:string password:string auth:string identityToken:string
struct v1alpha1.RegistryConfig tls:*v1alpha1.RegistryTLSConfig auth:*v1alpha1.RegistryAuthConfig
struct v1alpha1.RegistryKubernetesConfig disabled:*bool
struct v1alpha1.RegistryMirrorConfig endpoints:[]string overridePath:*bool skipFallback:*bool
struct v1alpha1.RegistryServiceConfig disabled:*bool endpoint:string
struct v1alpha1.RegistryTLSConfig clientIdentity:*x509.PEMEncodedCertificateAndKey ca:v1alpha1.Base64Bytes insecureSkipVerify:*bool
struct v1alpha1.ResourcesConfig requests:Unstructured limits:Unstructured
struct v1alpha1.Route network:string gateway:string source:string metric:uint32 mtu:uint32
struct v1alpha1.STP enabled:*bool
struct v1alpha1.SchedulerConfig image:string extraArgs:<Args>{}v1alpha1.ArgValue extraVolumes:[]v1alpha1.VolumeMountConfig env:{}string resources:*v1alpha1.ResourcesConfig config:Unstructured
struct v1alpha1.SystemDiskEncryptionConfig state:*v1alpha1.EncryptionConfig ephemeral:*v1alpha1.EncryptionConfig
struct v1alpha1.TimeConfig disabled:*bool servers:[]string bootTimeout:time.Duration
struct v1alpha1.UdevConfig rules:[]string
struct v1alpha1.VIPEquinixMetalConfig apiToken:string
struct v1alpha1.VIPHCloudConfig apiToken:string
struct v1alpha1.Vlan addresses:[]string cidr:string routes:[]*v1alpha1.Route dhcp:*bool vlanId:uint16 mtu:uint32 vip:*v1alpha1.DeviceVIPConfig dhcpOptions:*v1alpha1.DHCPOptions
struct v1alpha1.VolumeMountConfig hostPath:string mountPath:string readonly:bool
struct v1beta1.CrashLoopBackOffConfig maxContainerRestartPeriod:*v1.Duration
struct v1beta1.KubeletAnonymousAuthentication enabled:*bool
struct v1beta1.KubeletAuthentication x509:v1beta1.KubeletX509Authentication webhook:v1beta1.KubeletWebhookAuthentication anonymous:v1beta1.KubeletAnonymousAuthentication
struct v1beta1.KubeletAuthorization mode:string webhook:v1beta1.KubeletWebhookAuthorization
struct v1beta1.KubeletConfiguration kind:string apiVersion:string enableServer:*bool staticPodPath:string podLogsDir:string syncFrequency:v1.Duration fileCheckFrequency:v1.Duration httpCheckFrequency:v1.Duration staticPodURL:string staticPodURLHeader:{}[]string address:string port:int32 readOnlyPort:int32 tlsCertFile:string tlsPrivateKeyFile:string tlsCipherSuites:[]string tlsCurvePreferences:[]int32 tlsMinVersion:string rotateCertificates:bool serverTLSBootstrap:bool authentication:v1beta1.KubeletAuthentication authorization:v1beta1.KubeletAuthorization registryPullQPS:*int32 registryBurst:int32 imagePullCredentialsVerificationPolicy:string preloadedImagesVerificationAllowlist:[]string eventRecordQPS:*int32 eventBurst:int32 enableDebuggingHandlers:*bool enableContentionProfiling:bool healthzPort:*int32 healthzBindAddress:string oomScoreAdj:*int32 clusterDomain:string clusterDNS:[]string streamingConnectionIdleTimeout:v1.Duration nodeStatusUpdateFrequency:v1.Duration nodeStatusReportFrequency:v1.Duration nodeLeaseDurationSeconds:int32 imageMinimumGCAge:v1.Duration imageMaximumGCAge:v1.Duration imageGCHighThresholdPercent:*int32 imageGCLowThresholdPercent:*int32 volumeStatsAggPeriod:v1.Duration kubeletCgroups:string systemCgroups:string cgroupRoot:string cgroupsPerQOS:*bool cgroupDriver:string cpuManagerPolicy:string singleProcessOOMKill:*bool cpuManagerPolicyOptions:{}string cpuManagerReconcilePeriod:v1.Duration memoryManagerPolicy:string topologyManagerPolicy:string topologyManagerScope:string topologyManagerPolicyOptions:{}string qosReserved:{}string runtimeRequestTimeout:v1.Duration hairpinMode:string maxPods:int32 podCIDR:string podPidsLimit:*int64 resolvConf:*string runOnce:bool cpuCFSQuota:*bool cpuCFSQuotaPeriod:*v1.Duration nodeStatusMaxImages:*int32 maxOpenFiles:int64 contentType:string kubeAPIQPS:*int32 kubeAPIBurst:int32 serializeImagePulls:*bool maxParallelImagePulls:*int32 evictionHard:{}string evictionSoft:{}string evictionSoftGracePeriod:{}string evictionPressureTransitionPeriod:v1.Duration evictionMaxPodGracePeriod:int32 evictionMinimumReclaim:{}string mergeDefaultEvictionSettings:*bool podsPerCore:int32 enableControllerAttachDetach:*bool protectKernelDefaults:bool makeIPTablesUtilChains:*bool iptablesMasqueradeBit:*int32 iptablesDropBit:*int32 featureGates:{}bool failSwapOn:*bool memorySwap:v1beta1.MemorySwapConfiguration containerLogMaxSize:string containerLogMaxFiles:*int32 containerLogMaxWorkers:*int32 containerLogMonitorInterval:*v1.Duration configMapAndSecretChangeDetectionStrategy:string systemReserved:{}string kubeReserved:{}string reservedSystemCPUs:string showHiddenMetricsForVersion:string systemReservedCgroup:string kubeReservedCgroup:string enforceNodeAllocatable:[]string allowedUnsafeSysctls:[]string volumePluginDir:string providerID:string kernelMemcgNotification:bool logging:v1.LoggingConfiguration enableSystemLogHandler:*bool enableSystemLogQuery:*bool shutdownGracePeriod:v1.Duration shutdownGracePeriodCriticalPods:v1.Duration shutdownGracePeriodByPodPriority:[]v1beta1.ShutdownGracePeriodByPodPriority crashLoopBackOff:v1beta1.CrashLoopBackOffConfig reservedMemory:[]v1beta1.MemoryReservation enableProfilingHandler:*bool enableDebugFlagsHandler:*bool seccompDefault:*bool memoryThrottlingFactor:*float64 memoryReservationPolicy:string registerWithTaints:[]v1.Taint registerNode:*bool tracing:*v1.TracingConfiguration localStorageCapacityIsolation:*bool containerRuntimeEndpoint:string imageServiceEndpoint:string failCgroupV1:*bool userNamespaces:*v1beta1.UserNamespaces
struct v1beta1.KubeletWebhookAuthentication enabled:*bool cacheTTL:v1.Duration
struct v1beta1.KubeletWebhookAuthorization cacheAuthorizedTTL:v1.Duration cacheUnauthorizedTTL:v1.Duration
struct v1beta1.KubeletX509Authentication clientCAFile:string
struct v1beta1.MemoryReservation numaNode:int32 limits:{}resource.Quantity
struct v1beta1.MemorySwapConfiguration swapBehavior:string
struct v1beta1.ShutdownGracePeriodByPodPriority priority:int32 shutdownGracePeriodSeconds:int64
struct v1beta1.UserNamespaces idsPerPod:*int64
`;
