/**
 * The IAM actions that AWS can't limit to a resource, with the reason why each is needed. Only these may have Resource
 * "*".
 */
export const UNSCOPED_ACTIONS: Readonly<Record<string, string>> = {
  "autoscaling:DescribeAutoScalingGroups": "the autoscaler finds the sizes of worker groups",
  "autoscaling:DescribeAutoScalingInstances": "the autoscaler finds the group of a node",
  "autoscaling:DescribeInstanceRefreshes": "status shows the rollouts of worker groups",
  "autoscaling:DescribeScalingActivities": "the autoscaler sees why a group doesn't grow",
  "ec2:DescribeAvailabilityZones": "the AWS cloud controller labels nodes with their zone",
  "ec2:DescribeInstanceTypes": "the autoscaler and the EBS driver learn what a node has room for",
  "ec2:DescribeInstances": "the AWS cloud controller, the EBS driver and the function find the instance behind a node",
  "ec2:DescribeInstanceTopology": "the AWS cloud controller labels nodes with their network topology",
  "ec2:DescribeNetworkInterfaces": "Lambda finds the function's network interfaces, and kubectl the API's",
  "ec2:DescribeRegions": "the AWS cloud controller checks its region",
  "ec2:DescribeSnapshots": "the EBS driver finds its snapshots, and status their ages",
  "ec2:DescribeSubnets": "Lambda finds the function's subnets",
  "ec2:DescribeVolumeStatus": "the EBS driver sees when a restored volume is initialized",
  "ec2:DescribeVolumes": "the EBS driver finds its volumes, and the function those that would stay behind",
  "ec2:DescribeVolumesModifications": "the EBS driver sees when a volume has grown",
  "ecr:GetAuthorizationToken": "the kubelet signs in to ECR",
  "elasticloadbalancing:DescribeTargetGroups": "the function and status find the target groups",
  "elasticloadbalancing:DescribeTargetHealth": "the function and status see which nodes get requests",
  "ssm:UpdateInstanceInformation": "the SSM agent registers the bastion",
  "ssmmessages:CreateControlChannel": "the SSM agent waits for sessions",
  "ssmmessages:CreateDataChannel": "the SSM agent carries a session",
  "ssmmessages:OpenControlChannel": "the SSM agent waits for sessions",
  "ssmmessages:OpenDataChannel": "the SSM agent carries a session",
};
