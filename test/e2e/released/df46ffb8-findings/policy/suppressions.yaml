suppressions:
  - urn: "urn:pulumi:dev::palisade::aws:ebs/volume:Volume::scratch"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:296591aaac20d064e49ef33a68821ee0
    findings:
      - "d44b709ec16842a6 INF-17 encrypted must be true"
      - "7a6bc2ebfe2df2a6 INF-17 kmsKeyId is not set, so the data is not encrypted with a customer-managed KMS key"
  - urn: "urn:pulumi:dev::palisade::kubernetes:core/v1:Namespace::tools"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:6b09ef0d0bc5d4632d6ca716dbcdd4b8
    findings:
      - "495ad90a09096eb3 INF-20 has no default deny of its own for ingress"
      - "f9a02f386ee35333 INF-20 has no default deny of its own for egress"
      - "6a0b4de20411f36f K8S-09 metadata.labels.pod-security.kubernetes.io/enforce-version must be v1.34 or a later version, and not latest"
      - "a6c0368301b76ca6 K8S-09 metadata.labels.pod-security.kubernetes.io/audit must be restricted"
      - "ec0c0f9f6f71c1c1 K8S-09 metadata.labels.pod-security.kubernetes.io/audit-version must be v1.34 or a later version, and not latest"
      - "eb22cd6c6ca8335f K8S-09 metadata.labels.pod-security.kubernetes.io/warn must be restricted"
      - "21dfd9109e78efd4 K8S-09 metadata.labels.pod-security.kubernetes.io/warn-version must be v1.34 or a later version, and not latest"
      - "efd509006ce88d5a K8S-12 has no ResourceQuota with spec.hard"
  - urn: "urn:pulumi:dev::palisade::aws:secretsmanager/secret:Secret::token"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:98c91e532b5f5c63b6f23d5fee94d0ee
    findings:
      - "7eec6e29205731a2 CRT-02 kmsKeyId is not set, so the data is not encrypted with a customer-managed KMS key"
  - urn: "urn:pulumi:dev::palisade::aws:iam/role:Role::jobs"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:7050a21fc6bc01a095f3e2730c3b4ee1
    findings:
      - "3baabc2d43222035 ACC-05 assumeRolePolicy trusts an AWS service without a condition on aws:SourceAccount, so the service could use the role for another account (sts:AssumeRole for scheduler.amazonaws.com)"
  - urn: "urn:pulumi:dev::palisade::aws:iam/user:User::robot"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:dbc53f93e70320bdfc6dbbbeef1726cd
    findings:
      - "cfe56161856b0759 ACC-07 is an IAM user, whose credentials are long-lived"
  - urn: "urn:pulumi:dev::palisade::kubernetes:helm.sh/v3:Release::agent"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:a0b46335c5acaa7f88625c9a5741a7f6
    findings:
      - "0b1aa9ea751f0190 ACC-08 ClusterRoleBinding agent-as-cluster-admin: subjects.0 must not have cluster-admin"
      - "93db2b4c0e63defe ACC-09 ClusterRole agent: rules.0.resources must have no wildcard"
      - "0634360eb1d86938 ACC-09 ClusterRole agent: rules.0.verbs must have no wildcard"
      - "70f746368fbb8062 ACC-09 ClusterRole agent: rules.1 must not give permission to reach kubelets through nodes/proxy"
      - "e3e19094c399da9e ACC-09 ClusterRole agent: rules.2 must not give permission to run commands in pods"
      - "6ef72290527b5aac ACC-09 ClusterRole agent: rules.2 must not give permission to add ephemeral containers to pods"
      - "776ba28d044887f8 ACC-09 ClusterRole agent: rules.2 must not give permission to create service account tokens"
      - "8b26fd65e23b6abe ACC-09 ClusterRole agent: rules.3 must not give permission to approve certificates"
      - "57eb4381a2776f21 ACC-09 ClusterRole agent: rules.4 must not give permission to change admission webhooks or admission policies"
      - "440dd6c1142a643f ACC-09 ClusterRole agent: rules.5 must not give permission to bind other roles (the verb bind)"
      - "855e35f72328af83 ACC-09 ClusterRole agent: rules.5 must not give permission to add any permission to roles (the verb escalate)"
      - "5f61e65a1d8182bb ACC-09 ClusterRole agent: rules.6 must not give permission to impersonate users, groups or service accounts"
      - "b2f7ba23b30e602b ACC-09 ClusterRole agent: rules.7 must not give permission to create or change workloads across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "a763db81c7f3c7ae ACC-09 ClusterRole agent: rules.8 must not give permission to read Secrets across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "ac6d2f87d57ad681 ACC-09 ClusterRole agent: rules.8 must not give permission to write Secrets across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "15aa154913f4fb59 ACC-09 ClusterRole agent: rules.9 must not give permission to change the add-ons' ConfigMaps across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "8ddd0c9cfa3eafc0 ACC-09 ClusterRole agent: rules.9 must not give permission to change Pod Security labels across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "de4edc4bf872667f ACC-09 ClusterRole agent: rules.9 must not give permission to create privileged namespaces across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "c3d3fd61326e4385 ACC-09 ClusterRole agent: rules.9 must not give permission to write PersistentVolumes across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "366f0b0725ec8306 ACC-09 ClusterRole agent: rules.9 must not give permission to write Nodes across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "7d516a80e63facdf ACC-09 ClusterRole agent: rules.10 must not give permission to change Cilium's settings across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "0d1926b2b81713f9 ACC-09 ClusterRole agent: rules.10 must not give permission to remove the network policies that protect the nodes across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "f0a43dc7b526ce32 ACC-09 ClusterRole agent: rules.11 must not give permission to have Flux act as any service account across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "634a3dcd8bb1167d ACC-09 ClusterRole agent: rules.12 must not give permission to redirect API requests with APIServices across the cluster, where ClusterRoleBinding agent-as-agent grants it"
      - "c33edb5415d292fb ACC-09 ClusterRole agent-viewer: aggregationRule might select ClusterRoles other than your own, so the role can gain the permissions of built-in and add-on roles across the cluster, where ClusterRoleBinding agent-as-agent-viewer grants it"
      - "d1eb8964b860ef5f ACC-10 Secret kube-system/agent-token: type must be other than kubernetes.io/service-account-token, whose token never expires"
      - "8bd8bc378f527f40 ACC-10 Deployment tools/collector: spec.template.spec.serviceAccountName must name a service account other than default, or spec.template.spec.automountServiceAccountToken must be false"
      - "eaa807bce79baceb K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.readOnlyRootFilesystem must be true"
      - "4e20520379625015 K8S-10 Deployment tools/collector: spec.template.spec.containers.0.securityContext.readOnlyRootFilesystem must be true"
      - "f09f893d9e27d8bf K8S-10 DaemonSet kube-system/agent: spec.template.spec.hostNetwork must be false"
      - "7281bbf06f2319b3 K8S-10 DaemonSet kube-system/agent: spec.template.spec.hostPID must be false"
      - "2ab92da0cbb35f2e K8S-10 DaemonSet kube-system/agent: spec.template.spec.hostIPC must be false"
      - "be3d449dca4fe26c K8S-10 DaemonSet kube-system/agent: spec.template.spec.volumes.0.hostPath must be absent"
      - "88706d17898e1834 K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.seccompProfile.type must be RuntimeDefault or Localhost"
      - "c5970515d8a9c4f5 K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.privileged must be false"
      - "377802d606672aab K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.capabilities.add must have nothing but NET_BIND_SERVICE"
      - "3435d5886b930837 K8S-10 DaemonSet kube-system/agent: spec.template.spec.volumes.1 must be one of configMap, csi, downwardAPI, emptyDir, ephemeral, image, persistentVolumeClaim, projected, secret"
      - "fcea09fd98bbf435 K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.allowPrivilegeEscalation must be false"
      - "1bfcecd2f2d0221e K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.capabilities.drop must have \"ALL\""
      - "25de647d553ecf5e K8S-10 DaemonSet kube-system/agent: spec.template.spec.containers.0.securityContext.runAsNonRoot must be true"
      - "bb1ed3f5f533e698 K8S-10 DaemonSet kube-system/agent: spec.template.spec.securityContext.runAsUser must be more than 0"
      - "5f136c5acc00d21c K8S-10 Deployment tools/collector: spec.template.spec.containers.0.securityContext.allowPrivilegeEscalation must be false"
      - "b7ad06d3d91ff8fa K8S-10 Deployment tools/collector: spec.template.spec.containers.0.securityContext.capabilities.drop must have \"ALL\""
      - "352d8c6bee66d688 K8S-10 Deployment tools/collector: spec.template.spec.containers.0.securityContext.seccompProfile.type must be RuntimeDefault or Localhost"
      - "339ccd3cfdc693d3 K8S-10 Deployment tools/collector: spec.template.spec.containers.0.securityContext.runAsNonRoot must be true"
      - "491e171c7c4971d3 K8S-12 DaemonSet kube-system/agent: spec.template.spec.containers.0.resources.requests.cpu must be set"
      - "c74be4af5325c4a4 K8S-12 DaemonSet kube-system/agent: spec.template.spec.containers.0.resources.requests.memory must be set"
      - "895b4b5fec5fe0e8 K8S-12 DaemonSet kube-system/agent: spec.template.spec.containers.0.resources.limits.memory must be set"
      - "19ff1589abaaefdd K8S-12 Deployment tools/collector: spec.template.spec.containers.0.resources.requests.cpu must be set"
      - "bfc5e6ab16d1dde2 K8S-12 Deployment tools/collector: spec.template.spec.containers.0.resources.requests.memory must be set"
      - "34d51ffa4ea098ea K8S-12 Deployment tools/collector: spec.template.spec.containers.0.resources.limits.memory must be set"
      - "b61de75e180d8ea4 K8S-13 DaemonSet kube-system/agent: spec.template.spec.containers.0.env.0.valueFrom.secretKeyRef must be absent: it puts a Secret into environment variables"
      - "8d3ff7caa57852e9 K8S-13 DaemonSet kube-system/agent: spec.template.spec.containers.0.envFrom.0.secretRef must be absent: it puts a Secret into environment variables"
  - urn: "urn:pulumi:dev::palisade::kubernetes:apps/v1:Deployment::web"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:47931b850ec1012c945561881c0a04c4
    findings:
      - "bcd22ea7c814216f ACC-10 spec.template.spec.serviceAccountName must name a service account other than default, or spec.template.spec.automountServiceAccountToken must be false"
      - "64bc0b6241bcd5d9 K8S-10 spec.template.spec.containers.0.securityContext.readOnlyRootFilesystem must be true"
      - "96a3e85f62e87c25 K8S-10 spec.template.spec.containers.0.securityContext.allowPrivilegeEscalation must be false"
      - "440944a9d8e4050d K8S-10 spec.template.spec.containers.0.securityContext.capabilities.drop must have \"ALL\""
      - "09a460635484816f K8S-10 spec.template.spec.containers.0.securityContext.seccompProfile.type must be RuntimeDefault or Localhost"
      - "af40ac2ed9f2206c K8S-10 spec.template.spec.containers.0.securityContext.runAsNonRoot must be true"
      - "0115d79252234ad5 K8S-11 spec.template.spec.containers.0.image must be from a listed registry"
      - "885c7673b3b001d8 K8S-12 spec.template.spec.containers.0.resources.requests.cpu must be set"
      - "585d662042a748a4 K8S-12 spec.template.spec.containers.0.resources.requests.memory must be set"
      - "8a34686a3a152a6f K8S-12 spec.template.spec.containers.0.resources.limits.memory must be set"
  - urn: "urn:pulumi:dev::palisade::aws:cloudwatch/logGroup:LogGroup::jobs"
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    digest: sha256:e5dd31f5b8dbc2b96f85745e00614c23
    findings:
      - "14ac03cf500fd6b3 MON-04 kmsKeyId is not set, so the data is not encrypted with a customer-managed KMS key"
  - id: K8S-10
    policy: add-on-values-must-be-reviewed
    urn: "urn:pulumi:dev::palisade::palisade:index:Environment$palisade:kubernetes:AddOns$kubernetes:helm.sh/v3:Release::add-ons-cilium"
    digest: sha256:7b4982084862fc78c80d3ed19212ca01
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    expires: 2027-03-01
  - id: K8S-10
    policy: kubernetes-objects-must-be-in-the-stack
    urn: "urn:pulumi:dev::palisade::kubernetes:helm.sh/v3:Release::podinfo"
    digest: sha256:d2c192996075b550a0c4426668e13971
    reason: reviewed by the platform team
    owner: platform
    created: 2027-01-05
    expires: 2027-03-01
  - id: INF-15
    policy: way-in-must-be-narrow
    urn: "urn:pulumi:dev::palisade::aws:ec2/securityGroup:SecurityGroup::jump"
    reason: the vendor's appliance is moved in February
    owner: platform
    created: 2027-01-05
    expires: 2027-03-01
