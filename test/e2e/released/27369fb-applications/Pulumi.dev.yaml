config:
  palisade:account:
    id: "111122223333"
    region: eu-west-1
    zones: [eu-west-1a]
    deployRoleArns:
      - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/deploy-a
      - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/deploy-b
      - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/deploy-c
  palisade:network:
    vpcCidr: 10.20.0.0/16
    nat: single
    endpoints: s3
  palisade:access:
    talos:
      admin:
        - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/admin-a
        - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/admin-b
        - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/admin-c
        - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/admin-d
        - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/admin-e
        - arn:aws:iam::111122223333:role/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/business-unit-platform-engineering/admin-f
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
    version: "1.33.5"
  palisade:controlPlane:
    count: 1
    instanceType: t3a.medium
    volume: { sizeGiB: 20, iops: 3000, throughputMiBps: 125 }
  palisade:workers:
    - name: general
      instanceType: t3a.medium
      size: 1
      min: 0
      max: 3
      volume: { sizeGiB: 30, iops: 3000, throughputMiBps: 125 }
  palisade:backups:
    recipients: [age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9]
    secretsRecipients: [age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf]
  palisade:logs:
    retentionDays: 30
  palisade:protection:
    disposable: true
    deletionProtection: false
  palisade:tags:
    owner: platform
    cost-center: none
    data-class: internal
    team: a
    project: b
    application: c
    business-unit: d
    repo: e
    contact: f
  palisade:applications:
    exposure: internet
    pool: general
    domain: apps.example.com
    images: [111122223333.dkr.ecr.eu-west-1.amazonaws.com/shop/]
