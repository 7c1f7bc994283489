/**
 * The providers' errors that Palisade recognizes, as their source words them: the waiters and internal/retry of
 * terraform-provider-aws 6.66.0, which is in @pulumi/aws 7.48.0, and provider/pkg/provider of pulumi-kubernetes 4.34.2.
 */

/** `waitLoadBalancerActive` counts `failed` as pending, so it ends only with its timeout. */
export function formatLoadBalancerTimeout(lastState: "failed" | "provisioning"): string {
  return `waiting for ELBv2 Load Balancer (arn) create: timeout while waiting for state to become 'active' (last state: '${lastState}', timeout: 10m0s)`;
}

export const FAILED_LOAD_BALANCER_ERROR = formatLoadBalancerTimeout("failed");

export const FAILED_NAT_GATEWAY_ERROR =
  "waiting for EC2 NAT Gateway (nat-1) create: unexpected state 'failed', wanted target 'available'";

export const SLOW_NAT_GATEWAY_ERROR =
  "waiting for EC2 NAT Gateway (nat-1) create: timeout while waiting for state to become 'available' (last state: 'pending', timeout: 10m0s)";

export function formatFailedFunctionError(name: string): string {
  return `waiting for Lambda Function (${name}) create: unexpected state 'Failed', wanted target 'Active, ActiveNonInvocable'`;
}

export const UNREACHABLE_CLUSTER_ERROR =
  'failed to read resource state due to unreachable cluster. If the cluster was deleted, you can remove this resource from Pulumi state by rerunning the operation with the PULUMI_K8S_DELETE_UNREACHABLE environment variable set to "true"';

export function formatRejectedCreation(urn: string, apiError: string): string {
  return `resource "${urn}" was not successfully created by the Kubernetes API server: ${apiError}`;
}
