/** The Pulumi type tokens of the AWS resources that several policies evaluate. */
export const AWS_PROVIDER = "pulumi:providers:aws";

export const VPC = "aws:ec2/vpc:Vpc";
export const SUBNET = "aws:ec2/subnet:Subnet";
export const VPC_ENDPOINT = "aws:ec2/vpcEndpoint:VpcEndpoint";
export const NETWORK_INTERFACE = "aws:ec2/networkInterface:NetworkInterface";
export const SECURITY_GROUP = "aws:ec2/securityGroup:SecurityGroup";
export const DEFAULT_SECURITY_GROUP = "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup";
export const SECURITY_GROUP_TYPES = [SECURITY_GROUP, DEFAULT_SECURITY_GROUP] as const;
export const PREFIX_LIST = "aws:ec2/managedPrefixList:ManagedPrefixList";

export const EC2_INSTANCE = "aws:ec2/instance:Instance";
export const LAUNCH_TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
export const AUTO_SCALING_GROUP = "aws:autoscaling/group:Group";
export const LAMBDA_FUNCTION = "aws:lambda/function:Function";

export const LOAD_BALANCER = "aws:lb/loadBalancer:LoadBalancer";
export const LISTENER = "aws:lb/listener:Listener";
export const LISTENER_RULE = "aws:lb/listenerRule:ListenerRule";
export const TARGET_GROUP = "aws:lb/targetGroup:TargetGroup";
export const TARGET_GROUP_ATTACHMENT = "aws:lb/targetGroupAttachment:TargetGroupAttachment";

export const CLIENT_VPN_ENDPOINT = "aws:ec2clientvpn/endpoint:Endpoint";
export const VPN_ASSOCIATION = "aws:ec2clientvpn/networkAssociation:NetworkAssociation";
export const VPN_AUTHORIZATION = "aws:ec2clientvpn/authorizationRule:AuthorizationRule";

export const IAM_ROLE = "aws:iam/role:Role";
export const KMS_KEY = "aws:kms/key:Key";
export const KMS_KEY_TYPES = [KMS_KEY, "aws:kms/replicaKey:ReplicaKey"] as const;
export const KMS_KEY_ALIAS = "aws:kms/alias:Alias";
export const S3_BUCKET = "aws:s3/bucket:Bucket";
export const SECRETS_MANAGER_SECRET = "aws:secretsmanager/secret:Secret";
export const SECRET_VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
export const SSM_PARAMETER = "aws:ssm/parameter:Parameter";
export const SNS_TOPIC = "aws:sns/topic:Topic";
export const SQS_QUEUE = "aws:sqs/queue:Queue";
export const LOG_GROUP = "aws:cloudwatch/logGroup:LogGroup";
export const CLOUDTRAIL_TRAIL = "aws:cloudtrail/trail:Trail";
