/** Chooses `account.backend` for a new stack file. */
import { PROJECT_FILE_NAME, readProjectFile } from "../../../config/read/project-file";
import { listEnvironmentsInFolder, readStackFile } from "../../../config/read/stack-file";
import { isPulumiCloudUrl, toStackFileBackendUrl } from "../../../config/schema/backend-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { identifyBackend, locateBackend } from "../../../model/backend";
import { tryOrUndefined } from "../../../pki/attempt";
import { usesBackend } from "../../backend/backend-settings";
import { validateAndPlanEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import type { InitOptions } from "./options";

export interface ChosenBackend {
  readonly value: NonNullable<StackConfig["account"]["backend"]>;
  /** Tells the user where the value came from. */
  readonly note: string;
}

/**
 * Returns the backend that the options, Pulumi's settings or all other stack files name, if any.
 *
 * @param inherits Whether the stack file gets a backend in another way, which only `--backend` replaces.
 */
export function chooseBackend(options: InitOptions, folder: string, inherits: boolean): ChosenBackend | undefined {
  const others = listEnvironmentsInFolder(folder).flatMap(
    (name) => tryOrUndefined(() => validateAndPlanEnvironment(readStackFile(folder, name), folder).config) ?? [],
  );
  const implied = inherits ? undefined : findImpliedUrl(folder, others);
  const [source, given] = options.backend === undefined ? (implied ?? []) : ["--backend", options.backend];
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
  // `shell` exports a relative file:// URL as an absolute one, which must not get into a stack file.
  const written = known?.url.startsWith("file:") ? known.url : url;
  return {
    value: { ...known, url: written, ...(organization !== undefined && { organization }) },
    note: `The state will be in ${identifyBackend(written)} (account.backend, from ${source}).${omitted}`,
  };
}

function findImpliedUrl(folder: string, others: readonly StackConfig[]): readonly [string, string?] | undefined {
  const first = others[0] === undefined ? "" : locateBackend(others[0]).url;
  const candidates = Object.entries({
    PULUMI_BACKEND_URL: process.env["PULUMI_BACKEND_URL"] ?? "",
    [`backend.url in ${PROJECT_FILE_NAME}`]: readProjectFile(folder).backendUrl ?? "",
    "the other stack files": others.every((config) => usesBackend(config, first)) ? first : "",
  });
  // The `shell` command sets the variable to its environment's own bucket, which a new environment must not share.
  const withOwnBucket = others.filter(({ account }) => account.backend === undefined);
  return candidates.find(([, url]) => url !== "" && !withOwnBucket.some((config) => usesBackend(config, url)));
}
