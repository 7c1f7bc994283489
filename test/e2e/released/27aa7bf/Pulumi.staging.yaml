# Staging: where a change is seen first. Smaller and cheaper than production, and one Talos minor ahead of it, so that both contracts stay alive.
config:
  palisade:account:
    id: "111122223333"
    region: eu-central-1
    # Two zones: enough to see what crossing a zone does. Production has three, so that etcd survives the loss of one.
    zones: [eu-central-1a, eu-central-1b]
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
        name: al2023-ami-2023.9.20260914.0-kernel-6.12-x86_64
    adminCidrs: [10.200.10.0/24]
    transitGatewayId: tgw-0a1b2c3d4e5f60718
  palisade:talos:
    # The next minor release is tried here before production takes it.
    version: v1.14.1
    image:
      owner: "540036508848"
      name: talos-v1.14.1-eu-central-1-amd64
    schematic: 3f6a1c0b9e8d7f5a4b2c6d1e0f9a8b7c6d5e4f3a2b1c0d9e8f7a6b5c4d3e2f1a
  palisade:kubernetes:
    version: "1.37.0"
  palisade:controlPlane:
    count: 3
    instanceType: m7i.large
  palisade:workers:
    - name: general
      instanceType: m7i.large
      size: 2
      min: 2
      max: 4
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
