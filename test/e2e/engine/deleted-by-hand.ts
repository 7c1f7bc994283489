/** One resource of each AWS type in `prod`, for the sweep in interruption.engine.ts. A label is the end of a URN. */

interface Deletion {
  readonly part: string;
  readonly labels: readonly string[];
  /** The commands that the messages name, until `up` succeeds. */
  readonly cures?: readonly string[];
}

const labelAll = (name: string, types: string): readonly string[] =>
  types.split(" ").map((type) => `:${type}::${name}`);

export const DELETED_BY_HAND: readonly Deletion[] = [
  {
    part: "a key and an alias",
    labels: [":Key::keys-logs", ":Alias::keys-secrets"],
    cures: ["aws kms cancel-key-deletion", "aws kms enable-key", "pulumi import"],
  },
  {
    part: "the path to the API",
    labels: [
      ":TargetGroupAttachment::api-load-balancer-internal-a",
      ...labelAll("api-load-balancer-internal", "Listener TargetGroup LoadBalancer"),
      ":Record::dns-api",
      ":Zone::dns",
      ":SecurityGroupIngressRule::security-groups-control-plane-ingress-api-load-balancer-to-control-plane-kubernetes-api",
    ],
    cures: ["pulumi refresh", "up"],
  },
  { part: "a control plane node", labels: labelAll("control-plane-b", "Instance NetworkInterface"), cures: [] },
  {
    part: "the network",
    labels: [
      ...labelAll("network-nat-a", "NatGateway Eip"),
      ...labelAll("network", "FlowLog InternetGateway"),
      ":Route::network-public-0-0-0-0-0",
      ":RouteTable::network-control-plane-c",
      ":RouteTableAssociation::network-control-plane-a",
      ":NetworkAcl::network-acls-public",
      ":NetworkAclRule::network-acls-control-plane-egress-path-mtu",
      ":VpcEndpoint::interface-endpoints-ec2",
      ":Subnet::network-public-b",
      ":SecurityGroup::security-groups-endpoint",
      ":SecurityGroupEgressRule::security-groups-admin-egress-admin-to-control-plane-talos-api",
      ":AuthorizationRule::client-vpn-worker",
      ":NetworkAssociation::client-vpn-a",
      ":Endpoint::client-vpn",
    ],
    cures: [],
  },
  {
    part: "storage",
    labels: [
      ...labelAll(
        "storage-backups",
        "Bucket BucketLifecycleConfiguration BucketObjectLockConfiguration BucketOwnershipControls BucketPolicy BucketPublicAccessBlock BucketReplicationConfig BucketServerSideEncryptionConfiguration BucketVersioning",
      ),
      ":BucketObjectv2::token-issuer-keys",
      ...labelAll("node-secrets-bundle", "Secret SecretPolicy SecretVersion"),
      ":LogGroup::log-groups-kubernetes-audit",
      ":LogStream::client-vpn",
      ":LifecyclePolicy::backups-volumes",
    ],
    cures: [],
  },
  {
    part: "roles, functions, workers and monitoring",
    labels: [
      ":InstanceProfile::roles-worker",
      ":OpenIdConnectProvider::token-issuer",
      ":Role::roles-control-plane",
      ":RolePolicy::roles-certificate-monitor-sign",
      ":ServiceLinkedRole::roles-autoscaling",
      ":Function::reconcile",
      ":Permission::backups-etcd",
      ":LaunchTemplate::workers-general-a",
      ":Group::workers-general-b",
      ":LifecycleHook::workers-general-c",
      ":Trail::trail",
      ":Dashboard::dashboard",
      ":EventRule::alarms-bundle-read",
      ":EventTarget::alarms-key-change",
      ":LogMetricFilter::sign-in-alarms-alert-root-use",
      ":MetricAlarm::backup-alarms-alert-restore-test-dropped",
      ...labelAll("alarms", "Topic TopicPolicy"),
      ":TopicSubscription::alarms-webhook",
    ],
    cures: [],
  },
];

/** The other types, with the reason. */
export const NEVER_DELETED_ALONE: Readonly<Record<string, string>> = {
  "aws:ec2/vpc:Vpc": "AWS deletes it only after all nodes, which is a lost quorum",
  "aws:ec2/defaultNetworkAcl:DefaultNetworkAcl": "AWS deletes it only with the VPC",
  "aws:ec2/defaultRouteTable:DefaultRouteTable": "AWS deletes it only with the VPC",
  "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup": "AWS deletes it only with the VPC",
  "aws:lambda/invocation:Invocation": "it exists only in the state",
};
