/** Records in the primary's stack file that a failover has replaced it. That needs no call to the primary's region. */
import { join } from "node:path";
import { readProjectFile } from "../../../config/read/project-file";
import { listEnvironmentsInFolder, parseStackFile, readStackFile } from "../../../config/read/stack-file";
import type { StackConfig } from "../../../config/schema/schema";
import { REPLACED_PRIMARY_RUNBOOK } from "../../../model/replaced-primary";
import type { IncidentProcedure } from "../../../operations/incidents/procedure";
import { formatCliCommand } from "../../../policy/spelling";
import { ExpectedError } from "../../lib/exit";
import { readTextFile } from "../../lib/input-text";
import { writeOutputFile } from "../../lib/output-files";
import { PROJECT_FOLDER } from "../../lib/root";
import { applyStackFileEdits, readStackFileValue } from "../../stack-file/stack-edits";

export interface ReplacePrimaryOptions {
  readonly replacePrimary?: true;
}

const KEY_PATH = ["protection", "replacedBy"] as const;

/**
 * Adds the step of `--replace-primary` to a failover, or else a warning that the primary is not replaced. The step
 * comes first, so that no failure can leave the standby active without that record.
 */
export function addPrimaryReplacement(
  procedure: IncidentProcedure,
  { environment, standby }: Pick<StackConfig, "environment" | "standby">,
  options: ReplacePrimaryOptions & { readonly dns?: boolean; readonly rehearse?: true },
  folder: string = PROJECT_FOLDER,
): IncidentProcedure {
  if (options.dns === false || options.rehearse) return procedure;
  const primary = listEnvironmentsInFolder(folder).find((name) => name === standby?.of);
  if (primary === undefined) {
    if (!options.replacePrimary) return procedure;
    throw new ExpectedError(
      `--replace-primary: cannot mark the primary as replaced, because palisade:standby.of is not an environment of this project, got ${standby?.of ?? "none"}`,
      {
        next: "leave out --replace-primary, and stop the old cluster yourself",
      },
    );
  }
  const name = `Pulumi.${primary}.yaml`;
  const afterwards = [
    ...procedure.afterwards,
    `Commit ${name} too. As soon as its region answers, stop the workers of ${primary} (${REPLACED_PRIMARY_RUNBOOK}):`,
    `  ${formatCliCommand("up", primary, "--refresh")}`,
  ];
  if (readStackFileValue(readStackFile(folder, primary), KEY_PATH) === environment) return { ...procedure, afterwards };
  if (!options.replacePrimary) {
    const warning = `${primary} IS NOT MARKED AS REPLACED: its up can start its workers and take the DNS records back. Unless both clusters should serve, run this command with --replace-primary.`;
    return {
      ...procedure,
      situation: [...procedure.situation, warning],
      afterwards: [...procedure.afterwards, warning],
    };
  }
  // The edit is tried before the prompt, and repeated after it because the file may change meanwhile.
  renderReplacedStackFile(folder, primary, environment);
  const step = {
    text: `Mark ${primary} as replaced in ${name}: its next up stops its workers`,
    run: async () =>
      writeOutputFile("stack file", join(folder, name), renderReplacedStackFile(folder, primary, environment)),
  };
  return { ...procedure, steps: [step, ...procedure.steps], afterwards };
}

/** Returns the primary's edited stack file. Its other settings aren't validated, because they must not stop a failover. */
function renderReplacedStackFile(folder: string, primary: string, standby: string): string {
  const name = `Pulumi.${primary}.yaml`;
  const project = readProjectFile(folder);
  const parse = (text: string) => parseStackFile(name, primary, text, project);
  const original = readTextFile(join(folder, name));
  const { text } = applyStackFileEdits(original, [{ path: KEY_PATH, value: standby }], parse(original), project.name);
  if (readStackFileValue(parse(text), KEY_PATH) === standby) return text;
  throw new ExpectedError(`${name}: palisade:protection is in a form that cannot be edited, such as JSON in a string`, {
    next: `set replacedBy to ${standby} inside palisade:protection yourself, to record that ${standby} takes over from ${primary}`,
  });
}
