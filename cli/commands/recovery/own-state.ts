/** Reads the state of an environment for a recovery. */
import { spawnSync } from "node:child_process";
import { visible } from "../../../config/read/visible-text";
import { ExpectedError } from "../../lib/exit";
import { EXPORT_AGAIN, type ExportedState, ownerOf, parsedExport, readExport } from "../../lib/exported-state";
import { inputName } from "../../lib/input-text";
import { projectName } from "../../lib/project";
import { PROJECT_FOLDER } from "../../lib/root";
import { codeOf } from "../../lib/system";

/** An environment's state has about 2 MB. */
const LARGEST = 256 * 1024 * 1024;
const COMMAND = "pulumi stack export";

/** Reads from the user's own backend, or from `file` ("-" for standard input). Throws ExpectedError if it isn't this environment's state. */
export function readState(environment: string, file: string | undefined): ExportedState {
  const name = file === undefined ? COMMAND : inputName(file);
  const state = file === undefined ? parsedExport(exportedBy(environment), COMMAND) : readExport(file);
  const ours = projectName();
  for (const urn of urnsOf(state)) {
    const { stack, project } = ownerOf(urn) ?? {};
    if (stack === undefined || project === undefined) {
      throw new ExpectedError(`${name}: has a resource without a stack, got ${visible(urn)}; ${EXPORT_AGAIN}`);
    }
    if (project !== ours) {
      throw new ExpectedError(
        `${name}: is the state of another project, got ${visible(project)}; name an export of ${ours}`,
      );
    }
    if (stack !== environment) {
      throw new ExpectedError(`${name}: is the state of another stack, got ${visible(stack)}; name that environment`);
    }
  }
  return state;
}

function exportedBy(environment: string): string {
  const { error, status, stdout } = spawnSync("pulumi", ["stack", "export", "--stack", environment], {
    cwd: PROJECT_FOLDER,
    encoding: "utf8",
    maxBuffer: LARGEST,
    stdio: ["inherit", "pipe", "inherit"],
  });
  if (codeOf(error) === "ENOENT") {
    throw new ExpectedError("pulumi: is not on PATH; install it, or name an export of the state with --state FILE");
  }
  if (error !== undefined || status !== 0) {
    const how = codeOf(error) ?? `exit code ${status}`;
    throw new ExpectedError(`pulumi stack export: failed (${how}); see its message, or use --state FILE`);
  }
  return stdout;
}

/** URNs of all resources, because a state that was merged by hand may have resources of another stack anywhere. */
function urnsOf({ deployment }: ExportedState): readonly string[] {
  const pending = (deployment.pending_operations ?? []).map(({ resource }) => resource);
  return [...(deployment.resources ?? []), ...pending].map(({ urn }) => urn);
}
