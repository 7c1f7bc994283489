# Production. The encrypted key and the ciphertext below are made up: remove them before bootstrap (docs/guides/getting-started.md).
secretsprovider: awskms://alias/palisade-prod-config?region=eu-central-1&context_stack=prod
encryptedkey: AQICAHhmYWtlLWtleS1mb3ItdGhlLXNhbXBsZS1zdGFjay1maWxlAXBhbGlzYWRlLWV4YW1wbGUtb25seQ==
config:
  palisade:account:
    # An account of its own: nothing in staging can reach a key, a bucket or a role of production.
    id: "444455556666"
    region: eu-central-1
    # Three zones, one etcd member in each: the loss of a zone leaves a majority.
    zones: [eu-central-1a, eu-central-1b, eu-central-1c]
    # Copies of backups outlive the region.
    backupRegions: [eu-west-1]
  palisade:requirements:
    version: "0.10.0"
  palisade:network:
    vpcCidr: 10.40.0.0/16
    # A NAT gateway for each zone: no zone depends on another for egress.
    nat: per-zone
    dnsZone: prod.palisade.internal
  palisade:access:
    # Users connect by Client VPN, with a certificate and single sign-on. No company network reaches production.
    clientVpn:
      clientCidr: 10.60.0.0/22
      serverCertificateArn: arn:aws:acm:eu-central-1:444455556666:certificate/0f1e2d3c-4b5a-4978-8765-43210fedcba9
      clientCaCertificateArn: arn:aws:acm:eu-central-1:444455556666:certificate/9abcdef0-1234-4567-89ab-cdef01234567
      samlProviderArn: arn:aws:iam::444455556666:saml-provider/palisade-vpn
      accessGroupId: palisade-operators
      sessionHours: 8
    # The pipeline comes by the bastion, which has no inbound port: pulumi up needs the Kubernetes API for the add-ons.
    bastion:
      image:
        owner: "137112412989"
        name: al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64
    # Users get short-lived certificates in their own name. The deploy role is for the pipeline and for emergencies.
    talos:
      admin: [arn:aws:iam::444455556666:user/alice, arn:aws:iam::444455556666:user/bob]
      operator: [arn:aws:iam::444455556666:user/sre/*]
      reader: [arn:aws:iam::444455556666:role/security-audit]
      kubectl: true
    # Application teams need no AWS identity.
    singleSignOn:
      issuerUrl: https://login.example.com/realms/example
      clientId: palisade-prod
      # Only tokens that prove MFA are accepted. Check which claim your provider sets: docs/guides/access.md.
      requiredClaim: { name: amr, values: [mfa] }
      # These groups read in every namespace. Give an application team only its own, as examples/shop/index.ts does.
      groups: { developers: [platform-team] }
  palisade:applications:
    exposure: internet
    pool: ingress
    domain: apps.example.com
    hostedZoneId: Z0123456789ABCDEFGHIJ
    # Pods of applications run only images from here.
    images: [ghcr.io/example/]
  palisade:talos:
    # What staging has run for a while.
    version: v1.14.8
    image:
      # By id: the very image that staging ran, whatever happens to its name.
      id: ami-0f1e2d3c4b5a69788
    # Nodes check that Sidero Labs signed the kubelet's image. Add rules for your own images before "*".
    imageVerification:
      - image: ghcr.io/siderolabs/*
        verify: keyless
        issuer: https://accounts.google.com
        subjectRegex: '^(.+@siderolabs\.com|releasemgr-svc@talos-production\.iam\.gserviceaccount\.com)$'
      - { image: "*", verify: skip }
  palisade:kubernetes:
    version: "1.36.8"
  palisade:controlPlane:
    count: 3
    instanceType: m7i.large
    # Written out, so that a fourth zone would move none of them.
    placement: [eu-central-1a, eu-central-1b, eu-central-1c]
    volume:
      sizeGiB: 200
      iops: 3000
      throughputMiBps: 125
  palisade:workers:
    - name: general
      instanceType: m7i.2xlarge
      size: 6
      min: 3
      max: 12
    # Ingress has nodes of its own, so that a busy workload cannot starve the gateway.
    - name: ingress
      instanceType: c7i.large
      size: 3
      min: 3
      max: 6
      labels:
        example.com/dedicated: ingress
      taints:
        - key: example.com/dedicated
          value: ingress
          effect: NoSchedule
  palisade:backups:
    # Nobody has the identities of these two. Create your own with age-keygen: docs/guides/backups.md.
    recipients: [age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9]
    secretsRecipients: [age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf]
  palisade:logs:
    # Over a year: last year's audit can still be answered when this year's asks.
    retentionDays: 400
    siem:
      endpoint: tls://collector.siem.example.com:6514
      cidrs: [198.51.100.0/28]
    alarmEmails: [platform-alarms@example.com, security-alarms@example.com]
  palisade:encryption:
    # Pod traffic crosses zones: it is encrypted between nodes.
    wireGuard: true
  palisade:protection:
    deletionProtection: true
  palisade:alarmWebhook:
    secure: v1:dGhpc0lzTm90QVNlY3I=:c2FtcGxlIGNpcGhlcnRleHQsIG1hZGUgdXAgZm9yIHRoZSBleGFtcGxlIHN0YWNrIGZpbGU=
  palisade:tags:
    owner: platform
    cost-center: "0815"
    data-class: confidential
