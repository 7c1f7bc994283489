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
    kubePrism:
      enabled: true
      port: 7445
    hostDNS:
      enabled: false
      forwardKubeDNSToHost: false
  kubelet:
    image: ghcr.io/siderolabs/kubelet:v1.36.2
    defaultRuntimeSeccompProfileEnabled: true
    disableManifestsDirectory: true
    registerWithFQDN: true
    nodeIP:
      validSubnets:
        - 10.40.0.0/16
    extraConfig:
      podPidsLimit: 4096
      serverTLSBootstrap: true
      registerWithTaints:
        - key: example.com/dedicated
          value: ingress
          effect: NoSchedule
  sysctls:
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
  nodeLabels:
    example.com/dedicated: ingress
cluster:
  id: secret:cluster.id
  secret: secret:cluster.secret
  clusterName: palisade-prod
  controlPlane:
    endpoint: https://api.prod.palisade.internal:6443
  network:
    cni:
      name: none
    dnsDomain: cluster.local
    podSubnets:
      - 10.244.0.0/16
    serviceSubnets:
      - 10.96.0.0/12
  token: secret:secrets.bootstraptoken
  discovery:
    enabled: true
    registries:
      kubernetes:
        disabled: true
      service: {}
  externalCloudProvider:
    enabled: true
  ca:
    crt: certificate:certs.k8s.crt
    key: ""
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
  - subnet: 10.40.32.0/20
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: kubelet
portSelector:
  ports:
    - 10250
  protocol: tcp
ingress:
  - subnet: 10.40.16.0/20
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
  - subnet: 10.40.16.0/20
  - subnet: 10.40.128.0/17
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: vxlan
portSelector:
  ports:
    - 8472
  protocol: udp
ingress:
  - subnet: 10.40.16.0/20
  - subnet: 10.40.128.0/17
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: cilium-wireguard
portSelector:
  ports:
    - 51871
  protocol: udp
ingress:
  - subnet: 10.40.16.0/20
  - subnet: 10.40.128.0/17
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
