version: v1alpha1
debug: false
persist: true
machine:
  type: controlplane
  token: secret:trustdinfo.token
  ca:
    crt: certificate:certs.os.crt
    key: secret:certs.os.key
  certSANs: []
  features:
    diskQuotaSupport: true
    kubePrism:
      enabled: true
      port: 7445
    hostDNS:
      enabled: true
      forwardKubeDNSToHost: false
  kubelet:
    image: ghcr.io/siderolabs/kubelet:v1.36.2
    defaultRuntimeSeccompProfileEnabled: true
    disableManifestsDirectory: true
    registerWithFQDN: true
    nodeIP:
      validSubnets:
        - 10.40.16.10/32
    extraConfig:
      podPidsLimit: 4096
      serverTLSBootstrap: true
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
    node.kubernetes.io/exclude-from-external-load-balancers: ""
cluster:
  id: secret:cluster.id
  secret: secret:cluster.secret
  clusterName: palisade-test
  controlPlane:
    endpoint: https://api.test.palisade.internal:6443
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
    key: secret:certs.k8s.key
  aggregatorCA:
    crt: certificate:certs.k8saggregator.crt
    key: secret:certs.k8saggregator.key
  serviceAccount:
    key: secret:certs.k8sserviceaccount.key
  secretboxEncryptionSecret: secret:secrets.secretboxencryptionsecret
  allowSchedulingOnControlPlanes: false
  apiServer:
    image: registry.k8s.io/kube-apiserver:v1.36.2
    certSANs:
      - api.test.palisade.internal
    extraArgs:
      audit-log-maxage: "30"
      audit-log-maxbackup: "10"
      audit-log-maxsize: "100"
      kubelet-certificate-authority: /system/secrets/kubernetes/kube-apiserver/ca.crt
      service-account-extend-token-expiration: "false"
      service-account-max-token-expiration: 24h
      service-account-jwks-uri: https://palisade-test-issuer-111122223333-eu-central-1.s3.eu-central-1.amazonaws.com/openid/v1/jwks
      service-account-issuer:
        - https://palisade-test-issuer-111122223333-eu-central-1.s3.eu-central-1.amazonaws.com
        - https://api.test.palisade.internal:6443
      tls-min-version: VersionTLS13
      oidc-issuer-url: https://login.example.com/realms/example
      oidc-client-id: palisade
      oidc-username-claim: email
      oidc-username-prefix: "sso:"
      oidc-groups-claim: groups
      oidc-groups-prefix: "sso:"
    authorizationConfig:
      - type: Node
        name: node
      - type: RBAC
        name: rbac
    admissionControl:
      - name: PodSecurity
        configuration:
          apiVersion: pod-security.admission.config.k8s.io/v1
          kind: PodSecurityConfiguration
          defaults:
            enforce: baseline
            enforce-version: latest
            audit: restricted
            audit-version: latest
            warn: restricted
            warn-version: latest
          exemptions:
            usernames: []
            runtimeClasses: []
            namespaces:
              - kube-system
    auditPolicy:
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages:
        - RequestReceived
      rules:
        - level: None
          verbs:
            - get
            - update
            - patch
          resources:
            - group: coordination.k8s.io
              resources:
                - leases
          users:
            - system:apiserver
            - system:kube-controller-manager
            - system:kube-scheduler
        - level: None
          verbs:
            - get
            - update
            - patch
          resources:
            - group: coordination.k8s.io
              resources:
                - leases
          userGroups:
            - system:nodes
            - system:serviceaccounts:kube-system
        - level: Request
          verbs:
            - get
            - list
            - watch
          resources:
            - group: ""
              resources:
                - secrets
        - level: Metadata
          resources:
            - group: ""
              resources:
                - secrets
                - serviceaccounts/token
            - group: authentication.k8s.io
              resources:
                - tokenreviews
        - level: RequestResponse
          verbs:
            - create
            - update
            - patch
            - delete
            - deletecollection
          resources:
            - group: rbac.authorization.k8s.io
        - level: Request
          resources:
            - group: ""
              resources:
                - pods/attach
                - pods/ephemeralcontainers
                - pods/exec
                - pods/portforward
        - level: Metadata
          users:
            - system:apiserver
            - system:kube-controller-manager
            - system:kube-scheduler
        - level: Metadata
          userGroups:
            - system:nodes
            - system:serviceaccounts:kube-system
            - system:serviceaccounts:cert-manager
            - system:serviceaccounts:flux-system
        - level: Request
          verbs:
            - create
            - update
            - patch
            - delete
            - deletecollection
          resources:
            - group: ""
              resources:
                - bindings
                - limitranges
                - namespaces
                - nodes
                - persistentvolumeclaims
                - persistentvolumes
                - pods
                - pods/binding
                - pods/resize
                - replicationcontrollers
                - replicationcontrollers/scale
                - resourcequotas
                - serviceaccounts
                - services
            - group: admissionregistration.k8s.io
            - group: apiregistration.k8s.io
            - group: apps
              resources:
                - daemonsets
                - deployments
                - replicasets
                - statefulsets
                - "*/scale"
            - group: autoscaling
            - group: batch
            - group: certificates.k8s.io
            - group: cilium.io
              resources:
                - ciliumclusterwidenetworkpolicies
                - ciliumnetworkpolicies
                - ciliumnodeconfigs
            - group: discovery.k8s.io
            - group: flowcontrol.apiserver.k8s.io
            - group: gateway.networking.k8s.io
            - group: networking.k8s.io
            - group: node.k8s.io
            - group: policy
            - group: scheduling.k8s.io
            - group: snapshot.storage.k8s.io
            - group: storage.k8s.io
          omitManagedFields: true
        - level: Metadata
  controllerManager:
    image: registry.k8s.io/kube-controller-manager:v1.36.2
  scheduler:
    image: registry.k8s.io/kube-scheduler:v1.36.2
    config:
      enableProfiling: false
  proxy:
    disabled: true
  etcd:
    ca:
      crt: certificate:certs.etcd.crt
      key: secret:certs.etcd.key
    advertisedSubnets:
      - 10.40.16.10/32
  adminKubeconfig:
    certLifetime: 1h
---
apiVersion: v1alpha1
kind: NetworkDefaultActionConfig
ingress: block
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: kubernetes-api
portSelector:
  ports:
    - 6443
  protocol: tcp
ingress:
  - subnet: 10.40.16.0/20
  - subnet: 10.40.32.0/20
  - subnet: 10.40.48.0/20
  - subnet: 10.40.128.0/17
  - subnet: 10.200.10.0/24
  - subnet: 10.244.0.0/16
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
  - subnet: 10.200.10.0/24
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: trustd
portSelector:
  ports:
    - 50001
  protocol: tcp
ingress:
  - subnet: 10.40.16.0/20
  - subnet: 10.40.128.0/17
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: etcd
portSelector:
  ports:
    - 2379-2380
  protocol: tcp
ingress:
  - subnet: 10.40.16.0/20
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
name: kubespan
portSelector:
  ports:
    - 51820
  protocol: udp
ingress:
  - subnet: 10.40.16.0/20
  - subnet: 10.40.128.0/17
---
apiVersion: v1alpha1
kind: StaticHostConfig
name: 10.40.16.10
hostnames:
  - api.test.palisade.internal
---
apiVersion: v1alpha1
kind: StaticHostConfig
name: 10.40.18.11
hostnames:
  - api.test.palisade.internal
---
apiVersion: v1alpha1
kind: StaticHostConfig
name: 10.40.20.12
hostnames:
  - api.test.palisade.internal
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
kind: KubeSpanConfig
enabled: true
---
apiVersion: v1alpha1
kind: VolumeConfig
name: STATE
encryption:
  provider: luks2
  keys:
    - slot: 0
      tpm:
        checkSecurebootStatusOnEnroll: true
---
apiVersion: v1alpha1
kind: VolumeConfig
name: EPHEMERAL
encryption:
  provider: luks2
  keys:
    - slot: 0
      tpm:
        checkSecurebootStatusOnEnroll: true
      lockToState: true
---
apiVersion: v1alpha1
kind: RegistryMirrorConfig
name: docker.io
endpoints:
  - url: https://mirror.example.com/v2/docker.io
    overridePath: true
skipFallback: true
---
apiVersion: v1alpha1
kind: RegistryMirrorConfig
name: registry.example.com:5000
endpoints:
  - url: https://mirror.example.com/team
skipFallback: true
---
apiVersion: v1alpha1
kind: TrustedRootsConfig
name: registry-ca
certificates: |
  -----BEGIN CERTIFICATE-----
  MAMCAQE=
  -----END CERTIFICATE-----
---
apiVersion: v1alpha1
kind: ImageVerificationConfig
rules:
  - image: ghcr.io/siderolabs/*
    keyless:
      issuer: https://token.actions.githubusercontent.com
      subjectRegex: ^https://github\.com/siderolabs/.*$
  - image: registry.example.com:5000/team/*
    publicKey:
      certificate: |
        -----BEGIN PUBLIC KEY-----
        MAMCAQE=
        -----END PUBLIC KEY-----
  - image: registry.example.com/broken/*
    deny: true
  - image: "*"
    skip: true
