/** Applies a step to the text of the stack file, and evaluates the result as the gate and `up` do. */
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

export interface StackSource extends LoadedEnvironment {
  readonly name: string;
  readonly text: string;
  /** Nothing is deployed, so every valid change is possible. */
  readonly isNew?: boolean;
}

export interface Step extends Edited {
  readonly changes: readonly SettingChange[];
  readonly effects: readonly Effect[];
  /** Those that the stack file didn't have before. */
  readonly warnings: readonly string[];
}

/** The deploy role's permissions for these types name AMIs. */
const LAUNCHING_TYPES = ["aws:ec2/instance:Instance", "aws:autoscaling/group:Group"];

function describe({ config, plan }: LoadedEnvironment): Configuration {
  return describeConfiguration(config, plan, { secrets: {}, types: LAUNCHING_TYPES });
}

/** Why `up` would reject the versions, whatever their AMIs are. */
export function checkVersions(source: StackSource, { talos, kubernetes }: Versions): readonly string[] {
  const before = describe(source);
  const settings = { ...before.settings, "talos.version": talos, "kubernetes.version": kubernetes };
  return listRejections(before, { ...before, settings });
}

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
  const [before, after] = [describe(source), describe(result)];
  const problems = listRejections(before, after, process.env[SKIP_BACKUP] === "true" ? ["backups"] : []);
  if (problems.length > 0 && !source.isNew) return { problems };
  return {
    ...edited,
    changes: listChanges(before.settings, after.settings),
    effects: compareConfigurations(before, after).filter(({ kind, text }) => kind !== "rejected" && text !== ""),
    warnings: result.plan.warnings.filter((warning) => !plan.warnings.includes(warning)),
  };
}
