version: v1alpha1
debug: false
persist: true
machine:
  type: worker
  token: secret:trustdinfo.token
  ca:
    crt: certificate:certs.os.crt
    key: ""
  certSANs: []
  features:
    diskQuotaSupport: true
cluster:
  token: secret:secrets.bootstraptoken
  externalCloudProvider:
    enabled: true
---
apiVersion: v1alpha1
kind: DiscoveryIdentityConfig
clusterID: secret:cluster.id
clusterSecret: secret:cluster.secret
---
apiVersion: v1alpha1
kind: KubeNodeConfig
registerWithFQDN: true
nodeIP:
  validSubnets:
    - 10.20.0.0/16
---
apiVersion: v1alpha1
kind: KubeletConfig
image: ghcr.io/siderolabs/kubelet:v1.36.2
defaultRuntimeSeccompProfileEnabled: true
config:
  podPidsLimit: 4096
  serverTLSBootstrap: true
---
apiVersion: v1alpha1
kind: KubeAPIServerCAConfig
acceptedCAs:
  - certificate:certs.k8s.crt
---
apiVersion: v1alpha1
kind: DiscoveryServiceConfig
name: default
endpoint: https://discovery.talos.dev/
---
apiVersion: v1alpha1
kind: ResolverConfig
hostDNS:
  enabled: false
  forwardKubeDNSToHost: false
---
apiVersion: v1alpha1
kind: SysctlConfig
params:
  kernel.dmesg_restrict: "1"
  kernel.kptr_restrict: "2"
  net.ipv4.conf.all.accept_redirects: "0"
  net.ipv4.conf.all.accept_source_route: "0"
  net.ipv4.conf.all.log_martians: "1"
  net.ipv4.conf.all.secure_redirects: "0"
  net.ipv4.conf.all.send_redirects: "0"
  net.ipv4.conf.default.accept_redirects: "0"
  net.ipv4.conf.default.accept_source_route: "0"
  net.ipv4.conf.default.log_martians: "1"
  net.ipv4.conf.default.secure_redirects: "0"
  net.ipv4.conf.default.send_redirects: "0"
  net.ipv4.tcp_syncookies: "1"
  net.ipv6.conf.all.accept_redirects: "0"
  net.ipv6.conf.all.accept_source_route: "0"
  net.ipv6.conf.default.accept_redirects: "0"
  net.ipv6.conf.default.accept_source_route: "0"
---
apiVersion: v1alpha1
kind: SecurityProfileConfig
workloadIsolation: true
---
apiVersion: v1alpha1
kind: FilesystemTrimConfig
interval: 168h0m0s
---
apiVersion: v1alpha1
kind: KubeClusterConfig
clusterName: palisade-staging
endpoint: https://api.staging.palisade.internal:6443
---
apiVersion: v1alpha1
kind: KubeNetworkConfig
dnsDomain: cluster.local
podSubnets:
  - 10.244.0.0/16
serviceSubnets:
  - 10.96.0.0/12
---
apiVersion: v1alpha1
kind: KubePrismConfig
port: 7445
---
apiVersion: v1alpha1
kind: NetworkDefaultActionConfig
ingress: block
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: talos-api
portSelector:
  ports:
    - 50000
  protocol: tcp
ingress:
  - subnet: 10.20.32.0/20
  - subnet: 10.200.10.0/24
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: kubelet
portSelector:
  ports:
    - 10250
  protocol: tcp
ingress:
  - subnet: 10.20.16.0/20
  - subnet: 10.244.0.0/16
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: cilium-health
portSelector:
  ports:
    - 4240
  protocol: tcp
ingress:
  - subnet: 10.20.16.0/20
  - subnet: 10.20.128.0/17
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: vxlan
portSelector:
  ports:
    - 8472
  protocol: udp
ingress:
  - subnet: 10.20.16.0/20
  - subnet: 10.20.128.0/17
---
apiVersion: v1alpha1
kind: HostnameConfig
auto: stable
---
apiVersion: v1alpha1
kind: TimeSyncConfig
ntp:
  servers:
    - 169.254.169.123
---
apiVersion: v1alpha1
kind: EnvironmentConfig
variables:
  GRPC_GO_LOG_SEVERITY_LEVEL: info
---
apiVersion: v1alpha1
kind: VolumeConfig
name: STATE
encryption:
  provider: luks2
  keys:
    - slot: 0
      nodeID: {}
---
apiVersion: v1alpha1
kind: VolumeConfig
name: EPHEMERAL
encryption:
  provider: luks2
  keys:
    - slot: 0
      nodeID: {}
      lockToState: true
mount:
  secure: true
