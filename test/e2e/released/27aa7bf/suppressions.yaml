# Findings that somebody answers for, until a day: docs/policies.md. An entry that is malformed, expired or finds nothing any more fails the gate.
suppressions:
  # Rules about Kubernetes objects, of which the stacks have none before the add-ons.
  - id: INF-20
    policy: namespaces-must-deny-traffic-by-default
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: ACC-09
    policy: kubernetes-roles-must-not-lead-to-more-rights
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: ACC-10
    policy: service-account-tokens-must-be-bound-and-short-lived
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-09
    policy: namespaces-must-have-pod-security-labels
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-10
    policy: workloads-must-meet-the-restricted-standard
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-10
    policy: root-file-systems-must-be-read-only
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-10
    policy: kubernetes-objects-must-be-in-the-stack
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-11
    policy: images-must-be-pinned-and-from-listed-registries
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-12
    policy: containers-must-have-requests-and-limits
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-12
    policy: namespaces-must-have-a-quota
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-13
    policy: secrets-must-not-be-in-the-environment
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: K8S-14
    policy: objects-must-not-be-in-the-default-namespace
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, so the stack has no Kubernetes object to judge
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: MON-08
    policy: runtime-sensor-must-be-on-every-node
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, the runtime sensor and the forwarder of the audit log among them
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: MON-05
    policy: audit-log-must-leave-the-node-over-tls
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the add-ons are not built yet, the runtime sensor and the forwarder of the audit log among them
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: BCK-04
    policy: secrets-bundle-must-be-copied-to-another-region
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: replicas of the secrets bundle come with the backup functions, which are not built yet
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: BCK-05
    policy: backups-must-be-locked-and-kept-by-generation
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the default retention comes with the backup functions, which are not built yet, since a wrong one cannot be taken back
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: CRT-07
    policy: authority-must-be-watched-before-its-end
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that watches certificates is not built yet
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: CRT-08
    policy: authority-must-be-pinned
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that watches certificates is not built yet
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: ACC-02
    policy: talosconfig-of-backups-must-be-for-backups-alone
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that saves etcd is not built yet, nor its role and its recipients
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: MON-06
    policy: certificates-must-be-watched-daily
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that watches certificates is not built yet
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: BCK-01
    policy: etcd-must-be-saved-on-a-schedule
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that saves etcd is not built yet, nor its role and its recipients
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: BCK-02
    policy: snapshots-must-be-encrypted
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that saves etcd is not built yet, nor its role and its recipients
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: BCK-06
    policy: role-of-backups-must-not-delete
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that saves etcd is not built yet, nor its role and its recipients
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
  - id: BCK-07
    policy: restores-must-be-tested-on-a-schedule
    urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment"
    reason: the function that tests a restore is not built yet
    owner: platform team
    created: 2026-12-17
    expires: 2027-05-31
