/** Chooses `account.backend` for a new stack file. */
import { PROJECT_FILE_NAME, readProjectFile } from "../../../config/read/project-file";
import { listEnvironmentsInFolder, readStackFile } from "../../../config/read/stack-file";
import { isPulumiCloudUrl, toStackFileBackendUrl } from "../../../config/schema/backend-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { identifyBackend, locateBackend } from "../../../model/backend";
import { tryOrUndefined } from "../../../pki/attempt";
import { usesBackend } from "../../backend/backend-settings";
import { readPulumiLoginUrl } from "../../backend/pulumi";
import { validateAndPlanEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import type { InitOptions } from "./options";

export interface ChosenBackend {
  readonly value: NonNullable<StackConfig["account"]["backend"]>;
  /** Tells the user where the value came from. */
  readonly note: string;
}

const REMOVE_PROVIDER = "remove secretsprovider, encryptedkey, encryptionsalt and all secrets from the stack file";

/**
 * Returns the backend that the options, Pulumi's settings or all other stack files name, if any.
 *
 * @param inherits Whether the stack file gets a backend in another way, which only `--backend` replaces.
 * @param isNeeded Whether the stack file has a secrets provider that Palisade's bucket can't use. The stack then stays
 * in the backend of `pulumi login`, where Pulumi has created it.
 */
export function chooseBackend(
  options: InitOptions,
  folder: string,
  inherits: boolean,
  isNeeded = false,
): ChosenBackend | undefined {
  const others = listEnvironmentsInFolder(folder).flatMap(
    (name) => tryOrUndefined(() => validateAndPlanEnvironment(readStackFile(folder, name), folder).config) ?? [],
  );
  const implied = inherits ? undefined : findImpliedUrl(folder, others);
  const named = options.backend === undefined ? implied : ["--backend", options.backend];
  const usesLogin = named === undefined && isNeeded && !inherits;
  const [source, given] = usesLogin ? ["pulumi login", requireLoginUrl(options, folder, others)] : (named ?? []);
  if (given === undefined) {
    if (options.organization === undefined) return undefined;
    throw new ExpectedError("--organization: needs --backend", { next: "add --backend https://api.pulumi.com" });
  }
  const url = toStackFileBackendUrl(given);
  const known = others.find((config) => usesBackend(config, url))?.account.backend;
  const organization = options.organization ?? known?.organization;
  if (isPulumiCloudUrl(url) && organization === undefined) {
    throw new ExpectedError(
      `init: ${source} selects Pulumi Cloud, which needs an organization, so nothing was written`,
      {
        next: "add --organization NAME",
      },
    );
  }
  const omitted = url === given ? "" : " Its credentials were left out.";
  const local = url.startsWith("file:") ? " Only this machine has that folder." : "";
  const alternative = usesLogin
    ? `${local} To use a bucket of Palisade's own instead, remove account.backend, and ${REMOVE_PROVIDER}.`
    : "";
  // `shell` exports a relative file:// URL as an absolute one, which must not get into a stack file.
  const written = known?.url.startsWith("file:") ? known.url : url;
  return {
    value: { ...known, url: written, ...(organization !== undefined && { organization }) },
    note: `The state will be in ${identifyBackend(written)} (account.backend, from ${source}).${omitted}${alternative}`,
  };
}

function findImpliedUrl(folder: string, others: readonly StackConfig[]): readonly [string, string?] | undefined {
  const first = others[0] === undefined ? "" : locateBackend(others[0]).url;
  const candidates = Object.entries({
    PULUMI_BACKEND_URL: process.env["PULUMI_BACKEND_URL"] ?? "",
    [`backend.url in ${PROJECT_FILE_NAME}`]: readProjectFile(folder).backendUrl ?? "",
    "the other stack files": others.every((config) => usesBackend(config, first)) ? first : "",
  });
  return candidates.find(([, url]) => isShareable(url, others));
}

function requireLoginUrl(options: InitOptions, folder: string, others: readonly StackConfig[]): string {
  // Pulumi opens the backend, which may be in AWS.
  const url = options.lookUp === true ? readPulumiLoginUrl(folder) : undefined;
  // Nobody may find out by losing a laptop that production's state was only there.
  const isTooLocal = options.production === true && url?.startsWith("file:");
  if (url !== undefined && !isTooLocal && isShareable(url, others)) return url;
  throw new ExpectedError(
    `init: Pulumi.${options.environment}.yaml has secrets or a secrets provider that work only with a backend of your own, so nothing was written`,
    {
      next: `add --backend with the URL that pulumi whoami --verbose prints${isTooLocal ? `, if production's state may be only in ${url}` : ""}. For a bucket of Palisade's own, ${REMOVE_PROVIDER} instead`,
    },
  );
}

/** The `shell` command selects its environment's own bucket, which a new environment must not share. */
function isShareable(url: string, others: readonly StackConfig[]): boolean {
  return url !== "" && !others.some((config) => config.account.backend === undefined && usesBackend(config, url));
}
