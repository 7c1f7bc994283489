# dev: a small cluster to try things out. Nothing in it is protected from deletion.
# Palisade's docs/configuration.md explains every key.
config:
  palisade:account:
    id: "111122223333"
    region: eu-west-1
    zones: [eu-west-1a]
  palisade:network:
    # Changing it later means rebuilding the cluster.
    vpcCidr: 10.20.0.0/16
    nat: single
    # Calls to AWS go through the NAT gateway. "all" adds private endpoints, for 105 USD a month.
    endpoints: s3
  palisade:access:
    # People reach the cluster through AWS Session Manager; no port is open to the internet.
    # Amazon publishes a new image every few weeks. To see the current name:
    #   aws ec2 describe-images --region eu-west-1 --owners 137112412989 \
    #     --filters 'Name=name,Values=al2023-ami-2023.*-x86_64' --query 'Images[].Name'
    bastion:
      image:
        owner: "137112412989"
        name: al2023-ami-2023.9.20260914.0-kernel-6.12-x86_64
  palisade:talos:
    version: v1.14.1
    image:
      owner: "540036508848"
      name: talos-v1.14.1-eu-west-1-amd64
    # Talos without system extensions. To add some: https://factory.talos.dev
    schematic: 376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba
  palisade:kubernetes:
    version: "1.36.2"
  palisade:controlPlane:
    count: 1
    instanceType: t3a.medium
    volume: { sizeGiB: 20, iops: 3000, throughputMiBps: 125 }
  palisade:workers:
    - name: general
      instanceType: t3a.medium
      size: 1
      min: 1
      max: 3
      volume: { sizeGiB: 30, iops: 3000, throughputMiBps: 125 }
  palisade:backups:
    # init wrote their identities to identities/dev.
    recipients: [age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9]
    secretsRecipients: [age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf]
  palisade:logs:
    retentionDays: 30
  palisade:protection:
    # Allows one control plane and one zone. For a permanent cluster see Palisade's docs/getting-started.md.
    disposable: true
    deletionProtection: false
  palisade:tags:
    # Change these to yours.
    owner: platform
    cost-center: none
    data-class: internal
