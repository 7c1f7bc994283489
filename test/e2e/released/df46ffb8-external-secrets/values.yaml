# Values for external-secrets 0.16.2 in the namespace "external-secrets".
# Replace the zeros with the image's digest, from your registry or `crane digest IMAGE`.
image: &image
  tag: v0.16.2@sha256:0000000000000000000000000000000000000000000000000000000000000000
webhook: { image: *image }
certController: { image: *image }

# A SecretStore without `auth` uses the controller's IAM role. So teams must not create stores, which the ClusterRole
# `edit` would let them do.
rbac: { aggregateToEdit: false }

# Secrets only come from AWS, and are never written there.
processPushSecret: false
processClusterPushSecret: false
