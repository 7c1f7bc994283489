# yaml-language-server: $schema=node_modules/palisade/dist/stack.schema.json
# prod: a cluster that survives the loss of a zone, and is protected from deletion.
# node_modules/palisade/docs/reference/configuration.md explains every key.
config:
  palisade:account:
    id: "123456789012" # unverified
    region: eu-west-1
    zones: [eu-west-1a, eu-west-1b, eu-west-1c] # unverified
    # Backups are copied there. Check that your data may be stored in that region.
    backupRegions: [eu-central-1]
    # Limits for the IAM roles that the stack creates. bootstrap creates the policies.
    permissionsBoundaryArn: arn:aws:iam::123456789012:policy/palisade-prod-boundary
    podBoundaryArn: arn:aws:iam::123456789012:policy/palisade-prod-pod-boundary
  palisade:requirements:
    # Requirements of later releases only warn until you raise this.
    version: "0.9.0"
    # For your own workloads and log groups, these findings are advice instead of failures.
    advice: [secret-variables, short-log-retention]
  palisade:network:
    # Changing vpcCidr, podCidr or serviceCidr later means rebuilding the cluster. Pods can't reach
    # a network of yours that overlaps one of them. Each node takes a /24 of podCidr.
    vpcCidr: 10.40.0.0/16
    podCidr: 100.96.0.0/16
    serviceCidr: 100.97.0.0/20
    nat: per-zone
    endpoints: all
    # Every namespace but kube-system denies the traffic that no network policy allows.
    defaultDeny: true
    # Private endpoints that only your pods would call: events, sns.
    workloadEndpoints: []
    # Your own ALBs and NLBs in front of Services.
    loadBalancers: []
  palisade:access:
    # Where AWS gets the keys that verify pods' tokens. bootstrap writes the URL here.
    serviceAccountIssuer: cloudfront
    # Users reach the cluster through AWS Session Manager; no port is open to the internet.
    bastion:
      instanceType: t3.micro # unverified
      image:
        owner: "137112412989" # unverified
        name: al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64 # unverified
  palisade:talos:
    version: v1.14.8 # unverified
    image:
      owner: "540036508848"
      name: talos-v1.14.8-eu-west-1-amd64 # unverified
  palisade:kubernetes:
    version: "1.36.8"
    # The lifetime of the certificate from talosctl kubeconfig, which cannot be revoked.
    adminKubeconfigHours: 1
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
    # The audit log has the content of what people write to Kubernetes, but never that of a Secret.
    auditWrites: true
    # A changed admission policy or webhook raises an alarm.
    admissionAlarm: true
    # So do talosctl config new, and a person's ClusterRoleBinding, or exec in kube-system or flux-system.
    privilegeAlarms: true
    # Failed handshakes with the Talos API are logged, and a foreign certificate raises an alarm.
    talosHandshakes: true
    # Alarms for the root user and for sign-ins without MFA read this trail, which records all regions.
    trail: { mode: own, signInAlarms: true }
    retentionDays: 400
    # Each address has to confirm a message from AWS.
    alarmEmails: [ops@example.com]
    # "own" creates the region's GuardDuty detector, "existing" uses the one that is there.
    threatDetection: own # unverified
  palisade:protection:
    # Only the deploy role writes the state. Others' changes of the functions or the issuer raise an alarm.
    namedWriters: true
    # The roles that read the CA keys work only in their own Lambda functions.
    functionBoundRoles: true
    deletionProtection: true
  palisade:backups:
    # init wrote their identities to identities/prod.
    recipients: [age1f7pfqla0qmgmlt0kesmlq7pdka006t5k7ghe3hn7mug90f7c79yq0ersev]
    secretsRecipients: [age14s9v6amj5jqqcqgfws29vx5444sjqdr96rs8wcq0uczuvhq46q7s324pxy]
    # A new AWS account may allow Lambda functions only 512 MiB. Without this key, backups get a whole vCPU.
    memoryMiB: 512
  palisade:tags:
    # Change these to yours.
    owner: platform
    cost-center: none
    data-class: internal
