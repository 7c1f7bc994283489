/** Keeps commands from concluding that an environment doesn't exist because they look for its state in the wrong place. */
import { IAM } from "@aws-sdk/client-iam";
import { isEmptyState, MISSING_STATE_ADVICE, type StateResource } from "../../model/state";
import { ignoreMissingResource } from "../../operations/aws-error";
import { createRetryingAwsClient } from "../lib/aws/client";
import type { LoadedEnvironment } from "../lib/environment";
import { ExpectedError } from "../lib/exit";
import type { StateBackend } from "./backend";

/** Throws if the state is empty or missing, unless AWS confirms that the environment isn't deployed. */
export async function rejectMissingState(
  loaded: LoadedEnvironment,
  backend: StateBackend,
  resources?: readonly StateResource[],
): Promise<void> {
  const problem = await findMissingState(loaded, backend, resources);
  if (problem !== undefined) throw new ExpectedError(problem, { next: MISSING_STATE_ADVICE });
}

/** Describes the problem if the environment exists in AWS, although its state is empty or missing. */
export async function findMissingState(
  loaded: LoadedEnvironment,
  { location, credentials }: StateBackend,
  resources: readonly StateResource[] = [],
): Promise<string | undefined> {
  if (!isEmptyState(resources)) return undefined;
  const { environment, account } = loaded.config;
  // IAM roles are the first resources that a stack creates, so an existing role shows that the environment is deployed.
  const RoleName = loaded.plan.roles[0]?.name;
  const iam = createRetryingAwsClient(IAM, { region: account.region, credentials });
  if (!(await iam.getRole({ RoleName }).catch(ignoreMissingResource))) return undefined;
  return `${environment} is deployed (the role ${RoleName} exists), but its state is not in ${location.name}`;
}
