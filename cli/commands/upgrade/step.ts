/**
 * Applies edits, such as those of an upgrade step, to the text of the stack file, and validates the result as the gate
 * and `up` do.
 */
import { ConfigError, formatProblem } from "../../../config/error";
import { readProjectFile } from "../../../config/read/project-file";
import { renderBelow } from "../../../config/read/secret-text";
import { parseStackFile } from "../../../config/read/stack-file";
import type { SettingChange } from "../../../config/schema/change";
import { compareConfigurations, listRejections } from "../../../model/change/compare";
import { type Configuration, describeConfiguration } from "../../../model/change/configuration";
import { type Effect, listWords } from "../../../model/change/effect";
import { SKIP_BACKUP } from "../../../model/change/instance-effects";
import type { Versions } from "../../../model/change/next-step";
import { listChanges } from "../../../model/change/settings";
import { checkedEnvironment, type LoadedEnvironment } from "../../lib/environment";
import { PROJECT_FOLDER } from "../../lib/root";
import { applyEdits, type Edit, type Edited, isSameValue, readValue } from "./stack-edits";

/** A loaded environment, together with the name and the text of its stack file. */
export interface StackSource extends LoadedEnvironment {
  readonly name: string;
  readonly text: string;
  /** Whether nothing is deployed yet, in which case every valid change is possible. */
  readonly isNew?: boolean;
}

/** The edited text of a stack file, with the changed settings and their effects on the deployment. */
export interface Step extends Edited {
  readonly changes: readonly SettingChange[];
  readonly effects: readonly Effect[];
  /** The warnings that the stack file has only after the edits. */
  readonly warnings: readonly string[];
}

/** The resource types that launch instances. The deploy role's permissions for these types name AMIs. */
const LAUNCHING_TYPES = ["aws:ec2/instance:Instance", "aws:autoscaling/group:Group"];

function describe({ config, plan }: LoadedEnvironment): Configuration {
  return describeConfiguration(config, plan, { secrets: {}, types: LAUNCHING_TYPES });
}

/** Lists the reasons why `up` would reject a change to these versions, regardless of their AMIs. */
export function checkVersions(source: StackSource, { talos, kubernetes }: Versions): readonly string[] {
  const before = describe(source);
  const settings = { ...before.settings, "talos.version": talos, "kubernetes.version": kubernetes };
  return listRejections(before, { ...before, settings });
}

/**
 * Applies edits to the stack file's text without saving it. Returns the new text with its changes and effects, or the
 * problems if the edits fail, make the file invalid, or would be rejected by `up`.
 */
export function prepareStep(
  source: StackSource,
  edits: readonly Edit[],
): Step | { readonly problems: readonly string[] } {
  const { name, stackFile, plan } = source;
  const project = readProjectFile(PROJECT_FOLDER);
  const edited = applyEdits(source.text, edits, stackFile, project.name);
  let result: LoadedEnvironment;
  try {
    const parsed = parseStackFile(name, stackFile.environment, edited.text, project);
    if (edits.some(({ path, value }) => !isSameValue(readValue(parsed, path) ?? undefined, value))) {
      const values = edits.map(
        ({ path: [section, ...below], value = "nothing" }) =>
          `${renderBelow(section, below)} to ${typeof value === "string" ? value : JSON.stringify(value)}`,
      );
      return {
        problems: [
          `a value is in a form that cannot be edited, such as JSON in a string; set ${listWords(values)} yourself`,
        ],
      };
    }
    result = checkedEnvironment(parsed);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { problems: error.problems.map(formatProblem) };
  }
  const before = describe(source);
  const after = describe(result);
  const problems = listRejections(before, after, process.env[SKIP_BACKUP] === "true" ? ["backups"] : []);
  if (problems.length > 0 && !source.isNew) return { problems };
  return {
    ...edited,
    changes: listChanges(before.settings, after.settings),
    effects: compareConfigurations(before, after).filter(({ kind, text }) => kind !== "rejected" && text !== ""),
    warnings: result.plan.warnings.filter((warning) => !plan.warnings.includes(warning)),
  };
}
