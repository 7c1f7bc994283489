/**
 * Compares the account with the state backend that an environment needs before its first `up`. This changes nothing in
 * AWS, and both `bootstrap` and `doctor` use it.
 */
import { IAM } from "@aws-sdk/client-iam";
import { ignoreMissing } from "../../../operations/aws-error";
import { connect } from "../../lib/aws/client";
import { rejectOtherBackend } from "../../lib/backend-settings";
import type { LoadedEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { initializeStack } from "../up/pulumi";
import type { Backend } from "./backend";
import { planBucket } from "./bucket";
import { Key } from "./key";
import type { StackText } from "./stack-text";
import { planIf, type Step } from "./step";

/** The status of an environment's KMS keys and Pulumi stack, and the steps that would complete its state backend. */
export interface BackendSurvey {
  readonly stateKey: Key;
  readonly configKey: Key;
  readonly secretsProvider: string;
  readonly hasStack: boolean;
  readonly steps: readonly Step[];
}

/**
 * Inspects the state bucket, both KMS keys and the Pulumi stack, and returns the steps that are still needed. Throws
 * `ExpectedError` if a new key or a new stack would take the place of one that is in use.
 */
export async function surveyBackend(
  { config, plan }: LoadedEnvironment,
  backend: Backend,
  file: StackText,
): Promise<BackendSurvey> {
  rejectOtherBackend(config);
  const { environment, account } = config;
  const stateKey = new Key(config, "state");
  const configKey = new Key(config, "config");
  const [keySteps, bucketSteps, state] = await Promise.all([
    configKey.plan(file.findConfigKey()),
    planBucket(config, backend, stateKey),
    backend.findState(),
  ]);
  if (configKey.arn === undefined && file.secrets.encryptedkey !== undefined) {
    throw new ExpectedError(
      `${file.name}: has an encryptedkey, but ${configKey.alias} does not exist; restore the alias, or, if the file was copied from a sample, remove encryptedkey and all secrets`,
    );
  }
  const hasStack = state !== undefined;
  // IAM roles are the first resources that a stack creates, so an existing role shows that the environment is deployed.
  const RoleName = plan.roles[0]?.name;
  if (!hasStack && (await connect(IAM, account).getRole({ RoleName }).catch(ignoreMissing))) {
    throw new ExpectedError(
      `${environment} is deployed (the role ${RoleName} exists), but its state is not in ${backend.bucket.Bucket}; set account.stateBucket to the bucket of your pulumi login, or use another name for a new environment`,
    );
  }
  const secretsProvider =
    file.secrets.secretsprovider ?? `awskms://${configKey.alias}?region=${account.region}&context_stack=${environment}`;
  const stackSteps = await configKey.planLimit(
    planIf(!hasStack, `Initialize the Pulumi stack ${environment}`, () =>
      initializeStack(config, backend, secretsProvider),
    ),
  );
  return { stateKey, configKey, secretsProvider, hasStack, steps: [...keySteps, ...bucketSteps, ...stackSteps] };
}
