# dev: a small cluster to try things out. Nothing in it is protected from deletion.
# docs/reference/configuration.md explains every key.
config:
  palisade:account:
    id: "111122223333" # unverified
    region: eu-west-1
    zones: [eu-west-1a] # unverified
    # Limits for the IAM roles that the stack creates. bootstrap creates the policies.
    permissionsBoundaryArn: arn:aws:iam::111122223333:policy/palisade-dev-boundary
    podBoundaryArn: arn:aws:iam::111122223333:policy/palisade-dev-pod-boundary
  palisade:network:
    # Changing it later means rebuilding the cluster.
    vpcCidr: 10.20.0.0/16
    nat: single
    # Calls to AWS go through the NAT gateway. "all" adds private endpoints, for 105 USD a month.
    endpoints: s3
  palisade:access:
    # Users reach the cluster through AWS Session Manager; no port is open to the internet.
    bastion:
      instanceType: t3.micro # unverified
      image:
        owner: "137112412989" # unverified
        name: al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64 # unverified
  palisade:talos:
    version: v1.14.1
    image:
      owner: "540036508848"
      name: talos-v1.14.1-eu-west-1-amd64 # unverified
  palisade:kubernetes:
    version: "1.36.2"
  palisade:controlPlane:
    count: 1
    instanceType: t3.medium # unverified
    volume: { sizeGiB: 20, iops: 3000, throughputMiBps: 125 }
  palisade:workers:
    - name: general
      instanceType: t3.medium # unverified
      size: 1
      min: 1
      max: 3
      volume: { sizeGiB: 30, iops: 3000, throughputMiBps: 125 }
  palisade:logs:
    retentionDays: 30
  palisade:protection:
    # Allows one control plane node and one zone. For a permanent cluster use init --production.
    disposable: true
    deletionProtection: false
  palisade:backups:
    # init wrote their identities to identities/dev.
    recipients: [age1zknvvcn9y3qg7txck8ffvrc0mmqr99gn3cjdwqxm9uwmt0rp6dwsss4ggn]
    secretsRecipients: [age1fqt7xxldqdv5z9n20ed4wvhsqwlcstggjh9yvrznahrwgzhcrgtsccgk02]
    # A new AWS account may allow Lambda functions only 512 MiB. Without this key, backups get a whole vCPU.
    memoryMiB: 512
  palisade:tags:
    # Change these to yours.
    owner: platform
    cost-center: none
    data-class: internal
