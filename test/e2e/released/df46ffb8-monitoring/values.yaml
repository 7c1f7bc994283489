# Values for kube-prometheus-stack 88.5.3 in the namespace "monitoring".
# Replace the zeros with the digest of each image that the chart names, from your registry or `crane digest IMAGE`.

# The chart's ClusterRole lets the operator read every Secret and create pods everywhere, which amounts to
# cluster-admin. extraManifests confines it to this namespace, and Prometheus has palisade:monitoring.
global:
  rbac: { create: false }

prometheusOperator:
  image: { sha: "0000000000000000000000000000000000000000000000000000000000000000" }
  serviceAccount: { name: operator }
  # So ServiceMonitors and PrometheusRules belong in this namespace. Their targets may be in any.
  namespaces: { releaseNamespace: true }
  kubeletService: { namespace: monitoring }
  # The webhooks only validate rules, and their setup job may change every admission webhook of the cluster.
  admissionWebhooks: { enabled: false }
  tls: { enabled: false }

prometheus:
  # applications.scraper.serviceAccount
  serviceAccount: { name: prometheus }
  prometheusSpec:
    resources:
      requests: { cpu: 200m, memory: 1Gi }
      limits: { memory: 2Gi }
    storageSpec:
      volumeClaimTemplate:
        spec:
          accessModes: [ReadWriteOnce]
          resources: { requests: { storage: 20Gi } }
  additionalServiceMonitors:
    - name: node-exporter
      jobLabel: jobLabel
      namespaceSelector: { matchNames: [kube-system] }
      selector: { matchLabels: { app.kubernetes.io/name: prometheus-node-exporter } }
      endpoints: [{ port: http-metrics }]
  additionalPodMonitors:
    - name: cilium
      namespaceSelector: { matchNames: [kube-system] }
      selector: { matchLabels: { app.kubernetes.io/part-of: cilium } }
      podMetricsEndpoints: [{ port: prometheus }]

kubelet:
  namespace: monitoring
  # The cluster's CA signs the kubelets' certificates.
  serviceMonitor: { insecureSkipVerify: false }

# etcd is not a pod on Talos. The controller manager runs on the same nodes, and has their addresses.
kubeEtcd:
  service:
    selector: { k8s-app: kube-controller-manager }
  # These two use plain HTTP and need no token.
  serviceMonitor: { bearerTokenFile: "" }
coreDns:
  serviceMonitor: { bearerTokenFile: "" }
kubeControllerManager:
  service:
    selector: { k8s-app: kube-controller-manager }
kubeScheduler:
  service:
    selector: { k8s-app: kube-scheduler }
# Cilium replaces it.
kubeProxy: { enabled: false }

kube-state-metrics:
  image: { sha: "sha256:0000000000000000000000000000000000000000000000000000000000000000" }
  # Listing Secrets returns their data.
  collectorsExclude: [secrets]

# For graphs of the nodes, set this to true, and suppress workloads-must-meet-the-restricted-standard for the DaemonSet.
# applications.nodeAgents lets it run on control plane nodes.
nodeExporter: { enabled: false }
prometheus-node-exporter:
  # Only pods in kube-system may mount folders of the node.
  namespaceOverride: kube-system
  serviceAccount: { name: node-exporter }
  image: { digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000" }
  resources:
    requests: { cpu: 20m, memory: 32Mi }
    limits: { memory: 128Mi }
  # Its own ServiceMonitor would be in kube-system too, so prometheus.additionalServiceMonitors has one.
  prometheus:
    monitor: { enabled: false }

# Read-only, for: kubectl --namespace monitoring port-forward service/monitoring-grafana 3000:80
# Configure sign-in before you give it a route.
grafana:
  image: { sha: "0000000000000000000000000000000000000000000000000000000000000000" }
  rbac: { namespaced: true }
  env: { GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true" }
  grafana.ini:
    auth.anonymous: { enabled: true, org_role: Viewer }
  containerSecurityContext: { readOnlyRootFilesystem: true }
  extraEmptyDirMounts: [{ name: tmp, mountPath: /tmp }]
  sidecar:
    securityContext: { readOnlyRootFilesystem: true }
    image: { sha: "0000000000000000000000000000000000000000000000000000000000000000" }
    # They have no password to ask for a reload. Grafana polls dashboards, and reads data sources at its start.
    dashboards: { searchNamespace: monitoring, skipReload: true }
    datasources: { initDatasources: true, watchMethod: LIST, skipReload: true }

extraManifests:
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: { name: operator, namespace: monitoring }
    rules:
      - apiGroups: [monitoring.coreos.com]
        resources:
          - alertmanagerconfigs
          - alertmanagers
          - alertmanagers/finalizers
          - alertmanagers/status
          - podmonitors
          - podmonitors/status
          - probes
          - probes/status
          - prometheuses
          - prometheuses/finalizers
          - prometheuses/status
          - prometheusrules
          - prometheusrules/status
          - scrapeconfigs
          - scrapeconfigs/status
          - servicemonitors
          - servicemonitors/status
        verbs: &manage [get, list, watch, create, update, patch, delete]
      - { apiGroups: [apps], resources: [statefulsets], verbs: *manage }
      - { apiGroups: [""], resources: [configmaps, endpoints, secrets, services, services/finalizers], verbs: *manage }
      - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: *manage }
      - { apiGroups: [""], resources: [pods], verbs: [list, delete] }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: operator, namespace: monitoring }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator }
    subjects: &operator [{ kind: ServiceAccount, name: operator, namespace: monitoring }]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: { name: monitoring-operator }
    rules:
      - { apiGroups: [""], resources: [namespaces, nodes], verbs: [get, list, watch] }
      - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get] }
      - { apiGroups: ["", events.k8s.io], resources: [events], verbs: [create, patch] }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: { name: monitoring-operator }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: monitoring-operator }
    subjects: *operator
