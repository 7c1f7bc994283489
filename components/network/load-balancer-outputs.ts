/**
 * The types of load balancers that `deploy()` returns. They are apart from their components, whose declarations import
 * 11 MB of the AWS provider's, which Pulumi's type check would read for every program.
 */
import type * as pulumi from "@pulumi/pulumi";

/** The DNS name, hosted zone ID and ARN of a gateway's load balancer. */
export type GatewayLoadBalancerOutputs = Readonly<Record<"dnsName" | "zoneId" | "arn", pulumi.Output<string>>>;

/** What a program needs to create the load balancer of an entry of `network.loadBalancers`. */
export interface DeclaredLoadBalancer {
  /** ID of the security group. The nodes admit only a load balancer that has it. */
  readonly securityGroupId: pulumi.Output<string>;
  /** IDs of the entry's subnets, one in each zone. */
  readonly subnetIds: pulumi.Output<string>[];
  /** Whether the load balancer must be internal, because the entry has `subnets: endpoints`. */
  readonly internal: boolean;
  /** ARNs of the target groups, by node port. The nodes of the entry's pool register in them. */
  readonly targetGroupArns: Readonly<Record<number, pulumi.Output<string>>>;
}
