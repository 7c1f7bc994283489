/**
 * The `recover` command shows what an interrupted Pulumi run left behind, and how to repair the state. It changes
 * neither the stack nor the cloud.
 */

import { visible } from "../../../config/read/visible-text";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { formatJson } from "../../lib/terminal";
import { refuseExisting, writeNewFile } from "../secrets/private-file";
import { printedId } from "./id-forms";
import { readState } from "./own-state";
import { pendingOperations } from "./pending";
import { repaired } from "./repair";
import { renderReport } from "./report";
import { recoverySteps } from "./steps";

/** The command line options of the `recover` command. */
export interface RecoverOptions {
  /** The file with an exported state, or "-" for standard input. By default, the Pulumi CLI exports the state. */
  readonly state?: string;
  readonly json?: boolean;
  /** The new file to which the repaired state is written. */
  readonly output?: string;
  /** The pending resources that exist, each as "NAME=ID". */
  readonly found?: readonly string[];
  /** The names of the pending resources that don't exist. */
  readonly absent?: readonly string[];
}

/**
 * Prints the pending operations and the steps to repair them, or with `-o` writes the repaired state. Returns the exit
 * code: 0 if nothing is pending or the repaired state was written, and 1 if something is pending. It throws if the
 * state cannot be read, which gives exit code 2.
 */
export async function recover(environment: string, options: RecoverOptions): Promise<number> {
  const { state: file, output, json = false, absent = [] } = options;
  if (output === undefined && (options.found !== undefined || absent.length > 0)) {
    throw new ExpectedError("-o: is missing; name a file for the repaired state, or leave out --found and --absent");
  }
  if (output !== undefined) refuseExisting(output);
  const found = answers(options.found ?? []);
  const state = await readState(environment, file);
  const pending = pendingOperations(state);
  if (output === undefined) {
    const steps = recoverySteps(environment, pending);
    process.stdout.write(
      json ? formatJson({ environment, pending, steps }) : renderReport(environment, pending, steps),
    );
    return pending.length === 0 ? ExitCode.passed : ExitCode.failed;
  }
  if (pending.length === 0) throw new ExpectedError("-o: nothing is pending, so there is nothing to repair");
  const repair = repaired(state, pending, { found, absent }, printedId);
  // The repaired state counts as unencrypted, because an export with `--show-secrets` has its secrets in plain text.
  writeNewFile(output, `${JSON.stringify(repair.state, null, 4)}\n`, { encrypted: false });
  const { adopted, cleared } = repair;
  const lines = [
    ...adopted.map((urn) => `adopted  ${visible(urn)}`),
    ...cleared.map((urn) => `cleared  ${visible(urn)}`),
  ];
  process.stdout.write(json ? formatJson({ environment, adopted, cleared }) : `${lines.join("\n")}\n`);
  return ExitCode.passed;
}

/**
 * Parses the `--found` options into a map from name to ID. Throws `ExpectedError` if a name is given twice, because the
 * last ID would otherwise silently win.
 */
function answers(texts: readonly string[]): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [name, id] of texts.map(answer)) {
    if (found.has(name)) {
      throw new ExpectedError(
        `--found: ${visible(name)} is given twice, also with ${visible(id)}; leave one of them out`,
      );
    }
    found.set(name, id);
  }
  return found;
}

/** Splits "NAME=ID" at the first "=", because an ID may contain that character and a name may not. */
function answer(text: string): readonly [name: string, id: string] {
  const at = text.indexOf("=");
  if (at < 1 || at === text.length - 1) {
    throw new ExpectedError(
      `--found: must be NAME=ID, got ${visible(text)}; take the name from the list, and the id from its command`,
    );
  }
  return [text.slice(0, at), text.slice(at + 1)];
}
