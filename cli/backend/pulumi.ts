/** Checks the version of the user's Pulumi CLI, reads its login, and creates stacks with it. */
import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import { getMinorVersion } from "../../config/minor-version";
import { PULUMI_CLI_MINOR_VERSION, PULUMI_INSTALL_PAGE } from "../../model/pulumi-version";
import { AwsError, isAwsErrorOfKind, retryUntilConsistent } from "../../operations/aws-error";
import { formatErrorMessage } from "../../operations/step-error";
import { tryOrUndefined } from "../../pki/attempt";
import { ExpectedError } from "../lib/exit";
import { requireHoistedPulumiSdk } from "../lib/package-manager";
import { PROJECT_FOLDER } from "../lib/root";
import { getSystemErrorCode } from "../lib/system";
import type { StateBackend } from "./backend";

/**
 * The first minor version of Pulumi 3 with the option `replacementTrigger`. The program stops for newer versions too,
 * up to the supported one, but a recovery can accept those.
 */
const OLDEST_USABLE_MINOR_VERSION = 215;

const execute = promisify(execFile);

/** Returns the backend that the Pulumi CLI uses in a project's folder, or undefined if the CLI doesn't tell. */
export function readPulumiLoginUrl(folder: string): string | undefined {
  const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
  const args = ["whoami", "--json", "--non-interactive"];
  const { stdout } = spawnSync("pulumi", args, { cwd: folder, env, encoding: "utf8" });
  return tryOrUndefined(() => (JSON.parse(stdout) as { readonly url?: string }).url);
}

/** Returns the version of the Pulumi CLI on PATH, or else words for what is there, such as "none". */
function readPulumiVersion(): Promise<string> {
  return execute("pulumi", ["version"], {
    env: { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" },
  }).then(
    ({ stdout }) => /^v?(\d[\w.+-]*)/.exec(stdout)?.[1] ?? "no version",
    (error: unknown) => (getSystemErrorCode(error) === "ENOENT" ? "none" : "one that fails"),
  );
}

/** Returns the version of the Pulumi CLI on PATH. Throws `ExpectedError` if the CLI is missing or too old. */
export async function requirePulumiCli(oldestMinor = OLDEST_USABLE_MINOR_VERSION): Promise<string> {
  requireHoistedPulumiSdk(PROJECT_FOLDER);
  const version = await readPulumiVersion();
  const [major, minor = 0] = version.split(".").map(Number);
  if (major === 3 && minor >= oldestMinor) return version;
  throw new ExpectedError(`pulumi 3.${PULUMI_CLI_MINOR_VERSION} or newer must be on PATH, got ${version}`, {
    next: `install it (${PULUMI_INSTALL_PAGE})`,
  });
}

/**
 * Returns a warning if the Pulumi CLI is newer than the tested version, because the offline preview may then differ
 * from what the CLI deploys.
 */
export function describeUntestedPulumiVersion(version: string): string | undefined {
  if (getMinorVersion(version) <= PULUMI_CLI_MINOR_VERSION) return undefined;
  return `pulumi ${version} is newer than the tested 3.${PULUMI_CLI_MINOR_VERSION}, and may deploy something else than the preview shows`;
}

/**
 * Creates the environment's stack with `pulumi stack init`. This needs an administrator's credentials, because Pulumi
 * also writes the file that records the state bucket's layout, which the deploy role may only read.
 */
export async function createPulumiStack(backend: StateBackend, provider: string): Promise<void> {
  const env = await backend.buildEnv();
  const args = ["stack", "init", backend.stack, "--secrets-provider", provider, "--no-select", "--non-interactive"];
  const isPropagationDelay = (error: unknown) =>
    /NotFoundException|NoSuchBucket|AccessDeniedException/.test(formatErrorMessage(error));
  await retryUntilConsistent(() => execute("pulumi", args, { cwd: PROJECT_FOLDER, env }), isPropagationDelay, 60).catch(
    (error: unknown) => {
      const message = formatErrorMessage(error);
      // This pattern extracts the service, the operation and the error code from an error message of the AWS SDK for Go.
      const [, service, call, name] =
        /operation error (\w+): (\w+),.*RequestID: .*?, (?:HostID: .*?, )?(?:api error )?(\w+):/.exec(message) ?? [];
      const failure = new AwsError(`${service?.toLowerCase()}:${call}`, { name, message });
      throw isAwsErrorOfKind(failure, "credentials", "denied", "throttled") ? failure : error;
    },
  );
}
