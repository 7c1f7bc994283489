/** Reads the Pulumi state for the `recover` command, and checks that it belongs to the environment. */
import { visible } from "../../../config/read/visible-text";
import { type ExportedState, ownerOf } from "../../../model/state";
import { EXPORT_AGAIN, EXPORT_COMMAND, type ExportError, exportState } from "../../../operations/state";
import { ExpectedError } from "../../lib/exit";
import { readExport } from "../../lib/exported-state";
import { inputName } from "../../lib/input-text";
import { projectName } from "../../lib/project";
import { PROJECT_FOLDER } from "../../lib/root";

/**
 * Reads the state from the user's own backend, or from `file` ("-" for standard input). Throws `ExpectedError` if the
 * state belongs to another project or stack.
 */
export async function readState(environment: string, file: string | undefined): Promise<ExportedState> {
  const name = file === undefined ? EXPORT_COMMAND : inputName(file);
  const state = file === undefined ? await exportedBy(environment) : readExport(file);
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

function exportedBy(stack: string): Promise<ExportedState> {
  return exportState({ stack, cwd: PROJECT_FOLDER, isInteractive: true }).catch(({ reason }: ExportError) => {
    throw new ExpectedError(
      reason === undefined
        ? "pulumi: is not on PATH; install it, or name an export of the state with --state FILE"
        : `${EXPORT_COMMAND}: failed (${reason}); see its message, or use --state FILE`,
    );
  });
}

/**
 * Lists the URNs of all resources, including pending ones. All are checked, because a state that was merged by hand may
 * have resources of another stack anywhere.
 */
function urnsOf({ deployment }: ExportedState): readonly string[] {
  const pending = (deployment.pending_operations ?? []).map(({ resource }) => resource);
  return [...(deployment.resources ?? []), ...pending].map(({ urn }) => urn);
}
