# The preview prints this entry. Review the findings yourself before you copy it.
suppressions:
  - urn: "urn:pulumi:*::*::kubernetes:helm.sh/v3:Release::external-secrets"
    reason: writes the Secrets of ExternalSecrets in every namespace, and the certificate of its own webhook
    owner: platform team
    created: 2027-01-01
    digest: sha256:c3204b74bde9fbc703c30b4fa98afe0e
    findings:
      - "0d7bb75813120cd7 ACC-09 ClusterRole external-secrets-cert-controller: rules.2 must not give permission to change admission webhooks or admission policies"
      - "d9fc5137159dd468 ACC-09 ClusterRole external-secrets-cert-controller: rules.5 must not give permission to read Secrets across the cluster, where ClusterRoleBinding external-secrets-cert-controller grants it"
      - "0380a19f0b0ed01a ACC-09 ClusterRole external-secrets-cert-controller: rules.5 must not give permission to write Secrets across the cluster, where ClusterRoleBinding external-secrets-cert-controller grants it"
      - "67c7bb3fe04ebffe ACC-09 ClusterRole external-secrets-controller: rules.7 must not give permission to create service account tokens"
      - "27538004fce5cf38 ACC-09 ClusterRole external-secrets-controller: rules.6 must not give permission to read Secrets across the cluster, where ClusterRoleBinding external-secrets-controller grants it"
      - "d826931b6c38241a ACC-09 ClusterRole external-secrets-controller: rules.6 must not give permission to write Secrets across the cluster, where ClusterRoleBinding external-secrets-controller grants it"
