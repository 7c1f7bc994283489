# The preview prints this entry. The operator creates the pods of Prometheus, so it can act as the scraper, and so can
# whoever may write its custom resources. Let only administrators change the namespace monitoring.
suppressions:
  - urn: "urn:pulumi:dev::palisade::kubernetes:helm.sh/v3:Release::monitoring"
    reason: the operator runs Prometheus, and only administrators can change its namespace
    owner: platform team
    created: 2027-01-02
    digest: sha256:a7a45dee75c288fb80adea58941ff23b
    findings:
      - "3606c3f2316dff15 ACC-08 RoleBinding monitoring/operator: subjects.0 must not be bound to the role operator, which lets it act as the service account of applications.scraper"
