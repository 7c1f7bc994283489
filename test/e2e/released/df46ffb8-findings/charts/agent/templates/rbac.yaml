apiVersion: v1
kind: ServiceAccount
metadata: { name: agent, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: agent }
rules:
  - { apiGroups: [example.com], resources: ["*"], verbs: ["*"] }
  - { apiGroups: [""], resources: [nodes/proxy], verbs: [get] }
  - { apiGroups: [""], resources: [pods/exec, pods/ephemeralcontainers, serviceaccounts/token], verbs: [create] }
  - { apiGroups: [certificates.k8s.io], resources: [certificatesigningrequests/approval], verbs: [update] }
  - { apiGroups: [admissionregistration.k8s.io], resources: [validatingwebhookconfigurations], verbs: [update] }
  - { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], verbs: [bind, escalate] }
  - { apiGroups: [""], resources: [users], verbs: [impersonate] }
  - { apiGroups: [apps], resources: [deployments], verbs: [create] }
  - { apiGroups: [""], resources: [secrets], verbs: [get, update] }
  - { apiGroups: [""], resources: [configmaps, namespaces, persistentvolumes, nodes], verbs: [create, update] }
  - { apiGroups: [cilium.io], resources: [ciliumnodeconfigs, ciliumclusterwidenetworkpolicies], verbs: [update] }
  - { apiGroups: [kustomize.toolkit.fluxcd.io], resources: [kustomizations], verbs: [create] }
  - { apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: agent-viewer }
aggregationRule:
  clusterRoleSelectors:
    - matchLabels: { rbac.authorization.k8s.io/aggregate-to-admin: "true" }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: agent-as-agent }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: agent }
subjects: [{ kind: ServiceAccount, name: agent, namespace: kube-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: agent-as-agent-viewer }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: agent-viewer }
subjects: [{ kind: ServiceAccount, name: agent, namespace: kube-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: agent-as-cluster-admin }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: agent, namespace: kube-system }]
---
apiVersion: v1
kind: Secret
metadata:
  name: agent-token
  namespace: kube-system
  annotations: { kubernetes.io/service-account.name: agent }
type: kubernetes.io/service-account-token
