# yaml-language-server: $schema=node_modules/palisade/dist/stack.schema.json
# dev: a small cluster to try things out. Nothing in it is protected from deletion.
# node_modules/palisade/docs/reference/configuration.md explains every key.
config:
  palisade:account:
    id: "111122223333" # unverified
    region: eu-west-1
    zones: [eu-west-1a] # unverified
    # Limits for the IAM roles that the stack creates. bootstrap creates the policies.
    permissionsBoundaryArn: arn:aws:iam::111122223333:policy/palisade-dev-boundary
    podBoundaryArn: arn:aws:iam::111122223333:policy/palisade-dev-pod-boundary
  palisade:requirements:
    # Requirements of later releases only warn until you raise this.
    version: "0.4.0"
  palisade:network:
    # Changing vpcCidr, podCidr or serviceCidr later means rebuilding the cluster. Pods can't reach
    # a network of yours that overlaps one of them. Each node takes a /24 of podCidr.
    vpcCidr: 10.20.0.0/16
    podCidr: 100.96.0.0/16
    serviceCidr: 100.97.0.0/20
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
    recipients: [age19zplf5drfymenwcdwrsukna2ye75cny0a92677jmst38yk2wh5ssa0q243]
    secretsRecipients: [age1dqlc4hkrkpmj4etsf3asj5wdk8nyp7m0tpnenr4wk7fp3xqpg9ksu05l9q]
    # A new AWS account may allow Lambda functions only 512 MiB. Without this key, backups get a whole vCPU.
    memoryMiB: 512
  palisade:tags:
    # Change these to yours.
    owner: platform
    cost-center: none
    data-class: internal
