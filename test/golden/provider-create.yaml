# Written by UPDATE_GOLDEN=1 npm run test:providers -- create
aws:autoscaling/group:Group:
  availabilityZoneDistribution: {}
  capacityRebalance: false
  capacityReservationSpecification: {}
  context: ""
  desiredCapacityType: ""
  forceDeleteWarmPool: false
  ignoreFailedScalingActivities: false
  initialLifecycleHooks: []
  instanceRefresh.preferences.checkpointDelay: ""
  launchConfiguration: ""
  loadBalancers: []
  maxInstanceLifetime: 0
  mixedInstancesPolicy.instancesDistribution.onDemandAllocationStrategy: ""
  mixedInstancesPolicy.instancesDistribution.onDemandBaseCapacity: 0
  mixedInstancesPolicy.instancesDistribution.spotInstancePools: 0
  mixedInstancesPolicy.instancesDistribution.spotMaxPrice: ""
  mixedInstancesPolicy.launchTemplate.overrides.weightedCapacity: ""
  namePrefix: ""
  placementGroup: ""
  predictedCapacity: 0
  protectFromScaleIn: false
  trafficSources: []
  warmPoolSize: 0
aws:autoscaling/lifecycleHook:LifecycleHook:
  notificationMetadata: ""
  notificationTargetArn: ""
  roleArn: ""
aws:cloudtrail/trail:Trail:
  advancedEventSelectors.fieldSelectors.endsWiths: []
  advancedEventSelectors.fieldSelectors.equals: []
  advancedEventSelectors.fieldSelectors.notEndsWiths: []
  advancedEventSelectors.fieldSelectors.notEquals: []
  advancedEventSelectors.fieldSelectors.notStartsWiths: []
  advancedEventSelectors.fieldSelectors.startsWiths: []
  eventSelectors: []
  insightSelectors: []
  isOrganizationTrail: false
  s3KeyPrefix: ""
  snsTopicArn: ""
  snsTopicName: ""
aws:cloudwatch/dashboard:Dashboard: {}
aws:cloudwatch/eventRule:EventRule:
  forceDestroy: false
  namePrefix: ""
  roleArn: ""
  scheduleExpression: ""
aws:cloudwatch/eventTarget:EventTarget:
  forceDestroy: false
  input: ""
  inputPath: ""
  roleArn: ""
  runCommandTargets: []
aws:cloudwatch/logGroup:LogGroup:
  deletionProtectionEnabled: false
  logGroupClass: ""
  namePrefix: ""
  skipDestroy: false
aws:cloudwatch/logMetricFilter:LogMetricFilter:
  applyOnTransformedLogs: false
  metricTransformation.defaultValue: ""
aws:cloudwatch/metricAlarm:MetricAlarm:
  datapointsToAlarm: 0
  evaluateLowSampleCountPercentiles: ""
  evaluationInterval: 0
  extendedStatistic: ""
  metricName: ""
  metricQueries: []
  metricQueries.accountId: ""
  metricQueries.expression: ""
  metricQueries.label: ""
  metricQueries.metric.unit: ""
  metricQueries.returnData: false
  namespace: ""
  period: 0
  statistic: ""
  thresholdMetricId: ""
  unit: ""
aws:dlm/lifecyclePolicy:LifecyclePolicy:
  policyDetails.copyTags: false
  policyDetails.createInterval: 0
  policyDetails.extendDeletion: false
  policyDetails.policyLanguage: ""
  policyDetails.resourceType: ""
  policyDetails.retainInterval: 0
  policyDetails.schedules.createRule.cronExpression: ""
  policyDetails.schedules.createRule.location: ""
  policyDetails.schedules.crossRegionCopyRules.targetRegion: ""
  policyDetails.schedules.retainRule.count: 0
aws:ec2/defaultNetworkAcl:DefaultNetworkAcl: {}
aws:ec2/defaultRouteTable:DefaultRouteTable: {}
aws:ec2/defaultSecurityGroup:DefaultSecurityGroup:
  namePrefix: ""
  revokeRulesOnDelete: false
aws:ec2/eip:Eip:
  associationId: ""
  carrierIp: ""
  customerOwnedIp: ""
  customerOwnedIpv4Pool: ""
  instance: ""
  ipamPoolId: ""
  networkBorderGroup: ""
  networkInterface: ""
  privateDns: ""
  privateIp: ""
  ptrRecord: ""
  publicIpv4Pool: ""
aws:ec2/flowLog:FlowLog:
  deliverCrossAccountRole: ""
aws:ec2/instance:Instance:
  associatePublicIpAddress: false
  disableApiStop: false
  disableApiTermination: false
  ebsBlockDevices: []
  ebsOptimized: false
  ephemeralBlockDevices: []
  forceDestroy: false
  getPasswordData: false
  hibernation: false
  hostId: ""
  instanceLifecycle: ""
  ipv6AddressCount: 0
  ipv6Addresses: []
  keyName: ""
  networkInterfaces: []
  outpostArn: ""
  passwordData: ""
  placementGroup: ""
  placementGroupId: ""
  placementPartitionNumber: 0
  primaryNetworkInterface.deleteOnTermination: false
  publicDns: ""
  publicIp: ""
  secondaryNetworkInterfaces: []
  secondaryPrivateIps: []
  securityGroups: []
  spotInstanceRequestId: ""
  userDataReplaceOnChange: false
aws:ec2/internetGateway:InternetGateway: {}
aws:ec2/launchTemplate:LaunchTemplate:
  blockDeviceMappings.ebs.snapshotId: ""
  blockDeviceMappings.ebs.volumeInitializationRate: 0
  blockDeviceMappings.noDevice: ""
  blockDeviceMappings.virtualName: ""
  description: ""
  disableApiStop: false
  disableApiTermination: false
  iamInstanceProfile.arn: ""
  instanceInitiatedShutdownBehavior: ""
  kernelId: ""
  keyName: ""
  licenseSpecifications: []
  namePrefix: ""
  networkInterfaces.associateCarrierIpAddress: ""
  networkInterfaces.description: ""
  networkInterfaces.interfaceType: ""
  networkInterfaces.ipv4AddressCount: 0
  networkInterfaces.ipv4PrefixCount: 0
  networkInterfaces.ipv6AddressCount: 0
  networkInterfaces.ipv6PrefixCount: 0
  networkInterfaces.networkCardIndex: 0
  networkInterfaces.networkInterfaceId: ""
  networkInterfaces.primaryIpv6: ""
  networkInterfaces.privateIpAddress: ""
  networkInterfaces.subnetId: ""
  ramDiskId: ""
  secondaryInterfaces: []
aws:ec2/natGateway:NatGateway:
  availabilityMode: ""
  availabilityZoneAddresses: []
  regionalNatGatewayAddresses: []
  secondaryAllocationIds: []
  secondaryPrivateIpAddresses: []
aws:ec2/networkAcl:NetworkAcl:
  egress: []
  ingress: []
aws:ec2/networkAclRule:NetworkAclRule:
  fromPort: 0
  ipv6CidrBlock: ""
  toPort: 0
aws:ec2/networkInterface:NetworkInterface:
  attachments: []
  ipv4PrefixCount: 0
  ipv4Prefixes: []
  ipv6AddressCount: 0
  ipv6AddressListEnabled: false
  ipv6AddressLists: []
  ipv6Addresses: []
  ipv6PrefixCount: 0
  ipv6Prefixes: []
  outpostArn: ""
  privateIpListEnabled: false
  privateIpsCount: 0
aws:ec2/route:Route:
  carrierGatewayId: ""
  coreNetworkArn: ""
  destinationIpv6CidrBlock: ""
  destinationPrefixListId: ""
  egressOnlyGatewayId: ""
  gatewayId: ""
  instanceId: ""
  instanceOwnerId: ""
  localGatewayId: ""
  natGatewayId: ""
  networkInterfaceId: ""
  transitGatewayId: ""
  vpcEndpointId: ""
  vpcPeeringConnectionId: ""
aws:ec2/routeTable:RouteTable:
  propagatingVgws: []
  routes: []
aws:ec2/routeTableAssociation:RouteTableAssociation:
  gatewayId: ""
aws:ec2/securityGroup:SecurityGroup:
  egress: []
  ingress: []
  namePrefix: ""
  revokeRulesOnDelete: false
aws:ec2/subnet:Subnet:
  assignIpv6AddressOnCreation: false
  customerOwnedIpv4Pool: ""
  enableDns64: false
  enableLniAtDeviceIndex: 0
  enableResourceNameDnsARecordOnLaunch: false
  enableResourceNameDnsAaaaRecordOnLaunch: false
  ipv6CidrBlock: ""
  ipv6CidrBlockAssociationId: ""
  ipv6Native: false
  mapCustomerOwnedIpOnLaunch: false
  outpostArn: ""
aws:ec2/vpc:Vpc:
  assignGeneratedIpv6CidrBlock: false
  enableNetworkAddressUsageMetrics: false
  ipv6AssociationId: ""
  ipv6CidrBlock: ""
  ipv6CidrBlockNetworkBorderGroup: ""
  ipv6IpamPoolId: ""
  ipv6NetmaskLength: 0
aws:ec2/vpcEndpoint:VpcEndpoint:
  cidrBlocks: []
  ipAddressType: ""
  privateDnsEnabled: false
  requesterManaged: false
  resourceConfigurationArn: ""
  routeTableIds: []
  securityGroupIds: []
  serviceNetworkArn: ""
  serviceRegion: ""
  subnetIds: []
aws:ec2transitgateway/vpcAttachment:VpcAttachment: {}
aws:guardduty/detector:Detector: {}
aws:iam/instanceProfile:InstanceProfile:
  namePrefix: ""
aws:iam/openIdConnectProvider:OpenIdConnectProvider:
  thumbprintLists: []
aws:iam/role:Role:
  forceDetachPolicies: false
  inlinePolicies: []
  managedPolicyArns: []
  namePrefix: ""
aws:iam/rolePolicy:RolePolicy:
  namePrefix: ""
aws:iam/serviceLinkedRole:ServiceLinkedRole: {}
aws:kms/alias:Alias:
  namePrefix: ""
aws:kms/key:Key:
  bypassPolicyLockoutSafetyCheck: false
  customKeyStoreId: ""
  enableKeyRotation: false
  multiRegion: false
  rotationPeriodInDays: 0
  xksKeyId: ""
aws:lambda/function:Function:
  codeSigningConfigArn: ""
  imageUri: ""
  loggingConfig.applicationLogLevel: ""
  loggingConfig.systemLogLevel: ""
  publish: false
  signingJobArn: ""
  signingProfileVersionArn: ""
  skipDestroy: false
  sourceCodeHash: ""
  sourceKmsKeyArn: ""
  vpcConfig.ipv6AllowedForDualStack: false
aws:lambda/invocation:Invocation: {}
aws:lambda/permission:Permission:
  qualifier: ""
  statementIdPrefix: ""
aws:lb/listener:Listener: {}
aws:lb/loadBalancer:LoadBalancer:
  customerOwnedIpv4Pool: ""
  enableZonalShift: false
  namePrefix: ""
  secondaryIpsAutoAssignedPerSubnet: 0
aws:lb/targetGroup:TargetGroup:
  healthCheck.matcher: ""
  healthCheck.path: ""
  lambdaMultiValueHeadersEnabled: false
  loadBalancerArns: []
  namePrefix: ""
  proxyProtocolV2: false
  slowStart: 0
  targetControlPort: 0
  targetHealthStates.unhealthyDrainingInterval: 0
aws:lb/targetGroupAttachment:TargetGroupAttachment: {}
aws:route53/record:Record:
  failoverRoutingPolicies: []
  geolocationRoutingPolicies: []
  healthCheckId: ""
  latencyRoutingPolicies: []
  multivalueAnswerRoutingPolicy: false
  setIdentifier: ""
  ttl: 0
  weightedRoutingPolicies: []
aws:route53/zone:Zone:
  delegationSetId: ""
  enableAcceleratedRecovery: false
aws:s3/bucket:Bucket:
  accelerationStatus: ""
  bucketPrefix: ""
  corsRules: []
  lifecycleRules: []
  policy: ""
  requestPayer: ""
aws:s3/bucketLifecycleConfiguration:BucketLifecycleConfiguration:
  expectedBucketOwner: ""
  rules.expiration.days: 0
  rules.expiration.expiredObjectDeleteMarker: false
  rules.noncurrentVersionTransitions: []
  rules.prefix: ""
  rules.transitions: []
aws:s3/bucketObjectLockConfiguration:BucketObjectLockConfiguration:
  expectedBucketOwner: ""
  rule.defaultRetention.years: 0
aws:s3/bucketObjectv2:BucketObjectv2:
  bucketKeyEnabled: false
  cacheControl: ""
  checksumCrc32: ""
  checksumCrc32c: ""
  checksumCrc64nvme: ""
  checksumSha1: ""
  checksumSha256: ""
  contentDisposition: ""
  contentEncoding: ""
  contentLanguage: ""
  forceDestroy: false
  objectLockLegalHoldStatus: ""
  objectLockMode: ""
  objectLockRetainUntilDate: ""
  websiteRedirect: ""
aws:s3/bucketOwnershipControls:BucketOwnershipControls: {}
aws:s3/bucketPolicy:BucketPolicy: {}
aws:s3/bucketPublicAccessBlock:BucketPublicAccessBlock: {}
aws:s3/bucketReplicationConfig:BucketReplicationConfig:
  rules.destination.account: ""
  rules.destination.storageClass: ""
  rules.prefix: ""
aws:s3/bucketServerSideEncryptionConfiguration:BucketServerSideEncryptionConfiguration:
  expectedBucketOwner: ""
  rules.applyServerSideEncryptionByDefault.kmsMasterKeyId: ""
  rules.blockedEncryptionTypes: []
aws:s3/bucketVersioning:BucketVersioning:
  expectedBucketOwner: ""
  versioningConfiguration.mfaDelete: ""
aws:secretsmanager/secret:Secret:
  forceOverwriteReplicaSecret: false
  policy: ""
  replicas: []
aws:secretsmanager/secretPolicy:SecretPolicy: {}
aws:secretsmanager/secretVersion:SecretVersion: {}
aws:sns/topic:Topic:
  applicationFailureFeedbackRoleArn: ""
  applicationSuccessFeedbackRoleArn: ""
  applicationSuccessFeedbackSampleRate: 0
  archivePolicy: ""
  beginningArchiveTime: ""
  contentBasedDeduplication: false
  deliveryPolicy: ""
  displayName: ""
  fifoThroughputScope: ""
  fifoTopic: false
  firehoseFailureFeedbackRoleArn: ""
  firehoseSuccessFeedbackRoleArn: ""
  firehoseSuccessFeedbackSampleRate: 0
  httpFailureFeedbackRoleArn: ""
  httpSuccessFeedbackRoleArn: ""
  httpSuccessFeedbackSampleRate: 0
  lambdaFailureFeedbackRoleArn: ""
  lambdaSuccessFeedbackRoleArn: ""
  lambdaSuccessFeedbackSampleRate: 0
  namePrefix: ""
  signatureVersion: 0
  sqsFailureFeedbackRoleArn: ""
  sqsSuccessFeedbackRoleArn: ""
  sqsSuccessFeedbackSampleRate: 0
  tracingConfig: ""
aws:sns/topicPolicy:TopicPolicy: {}
aws:sns/topicSubscription:TopicSubscription:
  deliveryPolicy: ""
  endpointAutoConfirms: false
  filterPolicy: ""
  filterPolicyScope: ""
  pendingConfirmation: false
  rawMessageDelivery: false
  redrivePolicy: ""
  replayPolicy: ""
  subscriptionRoleArn: ""
aws:ssm/document:Document:
  attachmentsSources: []
  targetType: ""
  versionName: ""
aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule: {}
aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule: {}
random:index/randomBytes:RandomBytes: {}
random:index/randomPassword:RandomPassword:
  minLower: 0
  minNumeric: 0
  minSpecial: 0
  minUpper: 0
tls:index/privateKey:PrivateKey: {}
tls:index/selfSignedCert:SelfSignedCert:
  earlyRenewalHours: 0
  readyForRenewal: false
  setAuthorityKeyId: false
