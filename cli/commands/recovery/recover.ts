/** `npm run recover -- <environment>`: shows what an interrupted run left behind, and how to repair it. It changes neither the stack nor the cloud. */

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

export interface RecoverOptions {
  /** An exported state; "-" for standard input. By default the Pulumi CLI exports it. */
  readonly state?: string;
  readonly json?: boolean;
  /** A new file for the repaired state. */
  readonly output?: string;
  /** "NAME=ID". */
  readonly found?: readonly string[];
  readonly absent?: readonly string[];
}

/** Exit codes: 0 nothing is pending, or the repaired state was written; 1 something is pending; 2 the state could not be read. */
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
  // Secrets may be in plain text, because the state may have been exported with --show-secrets.
  writeNewFile(output, `${JSON.stringify(repair.state, null, 4)}\n`, { encrypted: false });
  const { adopted, cleared } = repair;
  const lines = [
    ...adopted.map((urn) => `adopted  ${visible(urn)}`),
    ...cleared.map((urn) => `cleared  ${visible(urn)}`),
  ];
  process.stdout.write(json ? formatJson({ environment, adopted, cleared }) : `${lines.join("\n")}\n`);
  return ExitCode.passed;
}

/** Throws ExpectedError if a name has two ids. Otherwise the last one would silently win. */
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

/** Splits at the first "=", because ids may contain one and names may not. */
function answer(text: string): readonly [name: string, id: string] {
  const at = text.indexOf("=");
  if (at < 1 || at === text.length - 1) {
    throw new ExpectedError(
      `--found: must be NAME=ID, got ${visible(text)}; take the name from the list, and the id from its command`,
    );
  }
  return [text.slice(0, at), text.slice(at + 1)];
}
