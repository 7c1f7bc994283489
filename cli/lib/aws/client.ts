/** Creates AWS clients for the commands that set up an account. Their calls reject with `AwsError`. */
import { type Client, createClient, PATIENT, type Target } from "../../../operations/aws-client";
import { explain } from "../../../operations/aws-error";

export { collect } from "../../../operations/aws-call";

/**
 * Creates an AWS client that tries each call up to five times, because the setup commands send many calls at once,
 * which AWS may throttle.
 */
export function connect<T extends Client>(Service: new (settings: object) => T, target: Target): T {
  return createClient(Service, target, { ...PATIENT, attempts: 5, explain });
}
