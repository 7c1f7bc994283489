/**
 * Applies edits, such as those of an upgrade step, to the text of the stack file, and validates the result as the gate
 * and `up` do.
 */

import { ConfigError, formatProblem } from "../../config/error";
import { readProjectFile } from "../../config/read/project-file";
import { formatNestedConfigKeyPath } from "../../config/read/redacted-text";
import { parseStackFile } from "../../config/read/stack-file";
import type { SettingChange } from "../../config/schema/change-conditions";
import { compareConfigurations, listRejectedChanges } from "../../model/change/compare";
import { buildConfigSnapshot, type ConfigSnapshot } from "../../model/change/config-snapshot";
import { type ChangeEffect, joinWithAnd } from "../../model/change/effect";
import { listSettingChanges } from "../../model/change/settings";
import type { TalosAndKubernetesVersions } from "../../model/change/upgrade-step";
import { isCheckSkipped } from "../../operations/skipped-checks";
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../lib/environment";
import { ExitCode, ExpectedError } from "../lib/exit";
import { readTextFile } from "../lib/input-text";
import { writeOutputFile } from "../lib/output-files";
import { PROJECT_FOLDER } from "../lib/root";
import { handlePendingSignals } from "../lib/run-command";
import { renderTitledList } from "./render";
import {
  applyStackFileEdits,
  type EditedStackText,
  isSameJsonValue,
  readStackFileValue,
  type StackFileEdit,
} from "./stack-edits";

/** A loaded environment, together with the name and the text of its stack file. */
export interface StackFileWithText extends LoadedEnvironment {
  readonly name: string;
  readonly text: string;
  /**
   * Whether the environment hasn't been deployed yet. Changes that `up` would reject for a running cluster are then
   * allowed.
   */
  readonly isNew?: boolean;
}

/** The edited text of a stack file, with the changed settings and their effects on the deployment. */
export interface PreparedStackEdit extends EditedStackText {
  readonly changes: readonly SettingChange[];
  readonly effects: readonly ChangeEffect[];
  /** The warnings that the stack file has only after the edits. */
  readonly warnings: readonly string[];
}

/**
 * The resource types that launch EC2 instances. The deploy role's IAM permissions for these types list the allowed
 * AMIs. The types are included when the configurations before and after an edit are compared, so that the comparison
 * shows that a new AMI changes the role's permissions.
 */
const INSTANCE_LAUNCHING_TYPES = ["aws:ec2/instance:Instance", "aws:autoscaling/group:Group"];

export function toComparableConfiguration({ config, plan }: LoadedEnvironment): ConfigSnapshot {
  return buildConfigSnapshot(config, plan, { secrets: {}, types: INSTANCE_LAUNCHING_TYPES });
}

/** Lists the reasons why `up` would reject a change to these Talos and Kubernetes versions. AMIs aren't considered. */
export function listVersionChangeBlockers(
  source: StackFileWithText,
  { talos, kubernetes }: TalosAndKubernetesVersions,
): readonly string[] {
  const before = toComparableConfiguration(source);
  const settings = { ...before.settings, "talos.version": talos, "kubernetes.version": kubernetes };
  return listRejectedChanges(before, { ...before, settings });
}

/**
 * Applies edits to the stack file's text without saving it. Returns the new text with its changes and effects, or the
 * problems if the edits fail, make the file invalid, or would be rejected by `up`.
 */
export function prepareStackEdit(
  source: StackFileWithText,
  edits: readonly StackFileEdit[],
): PreparedStackEdit | { readonly problems: readonly string[] } {
  const { name, stackFile, plan } = source;
  const project = readProjectFile(PROJECT_FOLDER);
  const edited = applyStackFileEdits(source.text, edits, stackFile, project.name);
  let result: LoadedEnvironment;
  try {
    const parsed = parseStackFile(name, stackFile.environment, edited.text, project);
    if (edits.some(({ path, value }) => !isSameJsonValue(readStackFileValue(parsed, path) ?? undefined, value))) {
      const values = edits.map(
        ({ path: [section, ...below], value = "nothing" }) =>
          `${formatNestedConfigKeyPath(section, below)} to ${typeof value === "string" ? value : JSON.stringify(value)}`,
      );
      return {
        problems: [
          `a value is in a form that cannot be edited, such as JSON in a string; set ${joinWithAnd(values)} yourself`,
        ],
      };
    }
    result = validateAndPlanEnvironment(parsed);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { problems: error.problems.map(formatProblem) };
  }
  const before = toComparableConfiguration(source);
  const after = toComparableConfiguration(result);
  const problems = listRejectedChanges(before, after, isCheckSkipped("backup") ? ["backups"] : []);
  if (problems.length > 0 && !source.isNew) return { problems };
  return {
    ...edited,
    changes: listSettingChanges(before.settings, after.settings),
    effects: compareConfigurations(before, after).filter(({ kind, text }) => kind !== "rejected" && text !== ""),
    warnings: result.plan.warnings.filter((warning) => !plan.warnings.includes(warning)),
  };
}

/** Writes new text to the stack file. Throws `ExpectedError` if the file has changed since it was read. */
export async function saveStackFile(
  file: string,
  { name, text: original }: StackFileWithText,
  text: string,
): Promise<void> {
  await handlePendingSignals();
  if (readTextFile(file) !== original) {
    throw new ExpectedError(`${name}: was edited while this command ran, so nothing was written`, {
      next: "run the command again",
    });
  }
  writeOutputFile("stack file", file, text);
}

/** Prints the problems that prevented an edit of the stack file, and returns the exit code for a failure. */
export function reportRejectedStackFileEdit({ name }: StackFileWithText, problems: readonly string[]): number {
  process.stderr.write(`${renderTitledList(`Nothing was written to ${name}`, problems).join("\n")}\n`);
  return ExitCode.failed;
}
