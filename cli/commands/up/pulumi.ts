/** Runs the user's Pulumi CLI. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { StackConfig } from "../../../config/schema/schema";
import { AwsError, isFailure, retryUntilVisible } from "../../../operations/aws-error";
import { messageOf } from "../../../operations/step-error";
import { ExpectedError } from "../../lib/exit";
import { requireVisibleSdk } from "../../lib/package-manager";
import { PROJECT_FOLDER } from "../../lib/root";
import { codeOf } from "../../lib/system";
import type { Backend } from "../bootstrap/backend";

/** As `requiredPulumiVersion` in Pulumi.yaml. */
const OLDEST_MINOR = 215;
/** The release that the tests run (dev/tools/pulumi), and whose rules the offline preview follows. */
export const TESTED_MINOR = 280;

const execute = promisify(execFile);

/** Returns the version. Rejects with ExpectedError if the CLI is missing or too old. */
export async function requirePulumi(): Promise<string> {
  requireVisibleSdk(PROJECT_FOLDER);
  const version = await execute("pulumi", ["version"], {
    env: { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" },
  }).then(
    ({ stdout }) => /^v?(\d[\w.+-]*)/.exec(stdout)?.[1] ?? "no version",
    (error: unknown) => (codeOf(error) === "ENOENT" ? "none" : "one that fails"),
  );
  const [major, minor = 0] = version.split(".").map(Number);
  if (major === 3 && minor >= OLDEST_MINOR) return version;
  throw new ExpectedError(
    `pulumi 3.${OLDEST_MINOR} or newer must be on PATH, got ${version}; install it (https://www.pulumi.com/docs/install/)`,
  );
}

/** Returns a warning if the offline preview may differ from what this version of the CLI deploys. */
export function describeUntestedPulumi(version: string): string | undefined {
  if (Number(version.split(".")[1]) <= TESTED_MINOR) return undefined;
  return `pulumi ${version} is newer than the tested 3.${TESTED_MINOR}, and may deploy something else than the preview shows`;
}

/** The environment of a short Pulumi command that uses the backend's credentials. */
export async function buildPulumiVariables(backend: Backend): Promise<NodeJS.ProcessEnv> {
  // The credentials whose account was checked. Go's SDK chooses between a profile and variables in another order.
  const { accessKeyId, secretAccessKey, sessionToken } = await backend.s3.config.credentials();
  return {
    ...process.env,
    ...backend.variables,
    AWS_PROFILE: undefined,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  };
}

/** As the administrator: Pulumi writes the bucket's layout file then, which the deploy role may only read. */
export async function initializeStack({ environment }: StackConfig, backend: Backend, provider: string): Promise<void> {
  const env = await buildPulumiVariables(backend);
  const args = ["stack", "init", environment, "--secrets-provider", provider, "--no-select", "--non-interactive"];
  const isEarly = (error: unknown) => /NotFoundException|NoSuchBucket|AccessDeniedException/.test(messageOf(error));
  await retryUntilVisible(() => execute("pulumi", args, { env }), isEarly, 60).catch((error: unknown) => {
    const message = messageOf(error);
    // How the AWS SDK for Go words its errors.
    const [, service, call, name] =
      /operation error (\w+): (\w+),.*RequestID: .*?, (?:HostID: .*?, )?(?:api error )?(\w+):/.exec(message) ?? [];
    const failure = new AwsError(`${service?.toLowerCase()}:${call}`, { name, message });
    throw isFailure(failure, "credentials", "denied", "throttled") ? failure : error;
  });
}
