suppressions:
  - id: K8S-10
    policy: kubernetes-objects-must-be-in-the-stack
    urn: "urn:pulumi:dev::*::pulumi:pulumi:Stack::*"
    reason: the platform team reads every chart
    owner: platform
    created: 2026-12-01
    expires: 2027-03-01
  - id: ACC-12
    urn: "urn:pulumi:dev::palisade::aws:s3/bucket:Bucket::uploads"
    reason: the bucket policy is managed elsewhere
    owner: platform
    created: 2026-12-01
    expires: 2027-03-01
