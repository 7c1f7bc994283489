# yaml-language-server: $schema=node_modules/palisade/dist/stack.schema.json
# prod: a cluster that survives the loss of a zone, and is protected from deletion.
# node_modules/palisade/docs/reference/configuration.md explains every key.
config:
  palisade:account:
    id: "111122223333" # unverified
    region: eu-west-1
    zones: [eu-west-1a, eu-west-1b, eu-west-1c] # unverified
    # Backups are copied there. Check that your data may be stored in that region.
    backupRegions: [eu-central-1]
    # Limits for the IAM roles that the stack creates. bootstrap creates the policies.
    permissionsBoundaryArn: arn:aws:iam::111122223333:policy/palisade-prod-boundary
    podBoundaryArn: arn:aws:iam::111122223333:policy/palisade-prod-pod-boundary
  palisade:requirements:
    # Requirements of later releases only warn until you raise this.
    version: "0.4.0"
  palisade:network:
    # Changing vpcCidr, podCidr or serviceCidr later means rebuilding the cluster. Pods can't reach
    # a network of yours that overlaps one of them. Each node takes a /24 of podCidr.
    vpcCidr: 10.40.0.0/16
    podCidr: 100.96.0.0/16
    serviceCidr: 100.97.0.0/20
    nat: per-zone
    endpoints: all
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
    count: 3
    instanceType: m7i.large # unverified
    volume: { sizeGiB: 100, iops: 3000, throughputMiBps: 125 }
  palisade:workers:
    - name: general
      instanceType: m7i.large # unverified
      size: 3
      min: 3
      max: 9
  palisade:encryption:
    # Encrypts pod traffic between nodes.
    wireGuard: true
  palisade:logs:
    retentionDays: 400
    # Each address has to confirm a message from AWS.
    alarmEmails: [ops@example.com]
    # "own" creates the region's GuardDuty detector, "existing" uses the one that is there.
    threatDetection: own # unverified
  palisade:protection:
    deletionProtection: true
  palisade:backups:
    # init wrote their identities to identities/prod.
    recipients: [age1k0sj28mlcqnl4dlp56q9rf6dj3nspe7ml0mqk3x907su90k6eafqr9m7ah]
    secretsRecipients: [age1s4ujn33rdkt7e5m09qf62l4nrsaqh3tx5dm4ya2f4xj2c57qd9zsjpuvys]
    # A new AWS account may allow Lambda functions only 512 MiB. Without this key, backups get a whole vCPU.
    memoryMiB: 512
  palisade:tags:
    # Change these to yours.
    owner: platform
    cost-center: none
    data-class: internal
