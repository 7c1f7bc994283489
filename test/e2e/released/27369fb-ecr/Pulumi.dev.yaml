config:
  palisade:account:
    id: "111122223333"
    region: eu-west-1
    zones:
      - eu-west-1a
  palisade:network:
    vpcCidr: 10.20.0.0/16
    nat: single
    endpoints: s3
  palisade:access:
    bastion:
      image:
        owner: "137112412989"
        name: al2023-ami-2023.9.20260914.0-kernel-6.12-x86_64
  palisade:talos:
    version: v1.14.1
    image:
      id: ami-0123456789abcdef0
    schematic: 376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba
  palisade:kubernetes:
    version: 1.36.2
  palisade:controlPlane:
    count: 1
    instanceType: t3a.medium
    volume:
      sizeGiB: 20
      iops: 3000
      throughputMiBps: 125
  palisade:workers:
    - name: general
      instanceType: t3a.medium
      size: 1
      min: 1
      max: 3
      volume:
        sizeGiB: 30
        iops: 3000
        throughputMiBps: 125
  palisade:backups:
    recipients:
      - age1wrnk6v0hrp8ed4w6f9sx6l8xp7yqvdqm4637wc9n3gdlktwgyaaqds82zk
    secretsRecipients:
      - age1nyf4xhp0tskyx0gguq2aq00fl9tfygrzn8ewpl6a8jtnkesfjgsswcw6j3
  palisade:logs:
    retentionDays: 30
  palisade:protection:
    disposable: true
    deletionProtection: false
  palisade:tags:
    owner: platform
    cost-center: none
    data-class: internal
  palisade:applications:
    images:
      - 111122223333.dkr.ecr.eu-west-1.amazonaws.com/shop/
