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

export const INSTANCE = "aws:ec2/instance:Instance";
export const LAUNCH_TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
export const SCALING_GROUP = "aws:autoscaling/group:Group";
export const FUNCTION = "aws:lambda/function:Function";

export const LOAD_BALANCER = "aws:lb/loadBalancer:LoadBalancer";
export const LISTENER = "aws:lb/listener:Listener";
export const LISTENER_RULE = "aws:lb/listenerRule:ListenerRule";
export const TARGET_GROUP = "aws:lb/targetGroup:TargetGroup";
export const TARGET = "aws:lb/targetGroupAttachment:TargetGroupAttachment";

export const CLIENT_VPN = "aws:ec2clientvpn/endpoint:Endpoint";
export const VPN_ASSOCIATION = "aws:ec2clientvpn/networkAssociation:NetworkAssociation";
export const VPN_AUTHORIZATION = "aws:ec2clientvpn/authorizationRule:AuthorizationRule";

export const ROLE = "aws:iam/role:Role";
export const KEY = "aws:kms/key:Key";
export const KEY_TYPES = [KEY, "aws:kms/replicaKey:ReplicaKey"] as const;
export const KEY_ALIAS = "aws:kms/alias:Alias";
export const BUCKET = "aws:s3/bucket:Bucket";
export const SECRET = "aws:secretsmanager/secret:Secret";
export const SECRET_VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
export const TOPIC = "aws:sns/topic:Topic";
export const QUEUE = "aws:sqs/queue:Queue";
export const LOG_GROUP = "aws:cloudwatch/logGroup:LogGroup";
export const TRAIL = "aws:cloudtrail/trail:Trail";
