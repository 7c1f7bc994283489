# Staging of the tests: the sample stack files may change without them.
config:
  palisade:account:
    id: "111122223333"
    region: eu-central-1
    # Two zones: enough to see what crossing a zone does. Production has three, so that etcd survives the loss of one.
    zones: [eu-central-1a, eu-central-1b]
    backupRegions: [eu-north-1]
  palisade:requirements:
    version: "0.10.0"
  palisade:network:
    vpcCidr: 10.20.0.0/16
    # One NAT gateway: staging may lose its way out together with a zone.
    nat: single
    dnsZone: staging.palisade.internal
  palisade:access:
    # No VPN of its own: people come over the company network or through Session Manager.
    bastion:
      image:
        owner: "137112412989"
        name: al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64
    adminCidrs: [10.200.10.0/24]
    transitGatewayId: tgw-0a1b2c3d4e5f60718
  palisade:talos:
    # A new release is tried here before production takes it.
    version: v1.14.1
    image:
      owner: "540036508848"
      name: talos-v1.14.1-eu-central-1-amd64
  palisade:kubernetes:
    version: "1.36.2"
  palisade:controlPlane:
    count: 3
    instanceType: m7i.large
  palisade:workers:
    - name: general
      instanceType: m7i.large
      size: 2
      min: 2
      max: 4
  palisade:backups:
    # Nobody has the identities of these two. Create your own with age-keygen: docs/guides/backups.md.
    recipients: [age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9]
    secretsRecipients: [age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf]
  palisade:logs:
    retentionDays: 90
    alarmEmails: [platform-staging@example.com]
  palisade:protection:
    # Rebuilt often, by drills too: nothing stands against a destroy but Pulumi's own protection of keys, buckets and log groups.
    deletionProtection: false
  palisade:tags:
    owner: platform
    cost-center: "4711"
    data-class: internal
