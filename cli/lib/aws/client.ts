/** Creates AWS clients for CLI commands such as `bootstrap`, `doctor` and `up`. Their calls reject with `AwsError`. */
import {
  type AwsRegionAndCredentials,
  type AwsSdkClient,
  createClient,
  SLOW_CALL_OPTIONS,
} from "../../../operations/aws-client";
import { toAwsError } from "../../../operations/aws-error";

export { collectPageItems } from "../../../operations/aws-call";

/**
 * Creates an AWS client that tries each call up to five times, because the setup commands send many calls at once,
 * which AWS may throttle.
 */
export function createRetryingAwsClient<T extends AwsSdkClient>(
  Service: new (settings: object) => T,
  target: AwsRegionAndCredentials,
): T {
  return createClient(Service, target, { ...SLOW_CALL_OPTIONS, attempts: 5, explain: toAwsError });
}
