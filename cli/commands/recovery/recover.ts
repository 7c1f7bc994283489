/**
 * The `recover` command shows what an interrupted Pulumi run left behind, and how to repair the state. It changes
 * neither the stack nor the cloud.
 */

import { escapeControlCharacters } from "../../../config/read/visible-text";
import { isEmptyState } from "../../../model/state";
import { formatCliCommand } from "../../../policy/spelling";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { rejectExistingFile, writeNewPrivateFile } from "../../lib/private-file";
import { formatJson, printNotice } from "../../lib/terminal";
import { findNamedBackend, readEnvironmentPulumiState } from "./environment-state";
import { parseResourceIdFromLookupOutput } from "./found-ids";
import { listPendingOperations } from "./pending";
import { repairPendingOperationsInState } from "./repair";
import { renderRecoveryReport } from "./report";
import { listRecoverySteps } from "./steps";

/** The command line options of the `recover` command. */
export interface RecoverOptions {
  /** The file with an exported state, or "-" for standard input. By default, the Pulumi CLI exports the state. */
  readonly state?: string;
  readonly json?: boolean;
  /** The new file to which the repaired state is written. */
  readonly out?: string;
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
export async function runRecoverCommand(environment: string, options: RecoverOptions): Promise<number> {
  const { state: file, out, json = false, absent = [] } = options;
  if (out === undefined && (options.found !== undefined || absent.length > 0)) {
    throw new ExpectedError("-o: is missing, but --found and --absent need it", {
      next: "name a file for the repaired state, or leave out --found and --absent",
    });
  }
  if (out !== undefined) rejectExistingFile(out);
  const found = parseFoundOptions(options.found ?? []);
  const backend = findNamedBackend(environment);
  const stack = backend?.stack ?? environment;
  const state = await readEnvironmentPulumiState(environment, file, backend);
  const pending = listPendingOperations(state);
  if (out === undefined) {
    if (pending.length === 0 && isEmptyState(state.deployment.resources ?? []))
      printNotice(`This state is empty. If ${environment} is deployed, its state is in another backend.`, "Warning: ");
    if (backend !== undefined && process.env["PULUMI_BACKEND_URL"] !== backend.location.url)
      printNotice(`Run pulumi in ${formatCliCommand("shell", environment)}, which selects ${backend.location.name}.`);
    const steps = listRecoverySteps(environment, stack, pending);
    process.stdout.write(
      json ? formatJson({ environment, pending, steps }) : renderRecoveryReport(environment, stack, pending, steps),
    );
    return pending.length === 0 ? ExitCode.passed : ExitCode.failed;
  }
  if (pending.length === 0)
    throw new ExpectedError(
      "-o: the state has no pending operations, so there is nothing to repair, and no file was written",
    );
  const repair = repairPendingOperationsInState(state, pending, { found, absent }, parseResourceIdFromLookupOutput);
  // With `encrypted: false`, `writeNewPrivateFile` refuses to write to a disk that stores no file permissions. This
  // matters because a state that was exported with `--show-secrets` has its secrets in plain text.
  writeNewPrivateFile(out, `${JSON.stringify(repair.state, null, 4)}\n`, { encrypted: false });
  const { adopted, cleared } = repair;
  const lines = [
    ...adopted.map((urn) => `adopted  ${escapeControlCharacters(urn)}`),
    ...cleared.map((urn) => `cleared  ${escapeControlCharacters(urn)}`),
  ];
  process.stdout.write(json ? formatJson({ environment, adopted, cleared }) : `${lines.join("\n")}\n`);
  return ExitCode.passed;
}

/**
 * Parses the `--found` options into a map from name to ID. Throws `ExpectedError` if a name is given twice, because the
 * last ID would otherwise silently win.
 */
function parseFoundOptions(texts: readonly string[]): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [name, id] of texts.map(splitNameAndId)) {
    if (found.has(name)) {
      throw new ExpectedError(
        `--found: ${escapeControlCharacters(name)} is given twice, the second time with the id ${escapeControlCharacters(id)}`,
        { next: "leave one of them out" },
      );
    }
    found.set(name, id);
  }
  return found;
}

/** Splits "NAME=ID" at the first "=", because an ID may contain that character and a name may not. */
function splitNameAndId(text: string): readonly [name: string, id: string] {
  const at = text.indexOf("=");
  if (at < 1 || at === text.length - 1) {
    throw new ExpectedError(`--found: must be NAME=ID, got ${escapeControlCharacters(text)}`, {
      next: "run recover without -o to list each pending resource's name and the command that prints its id",
    });
  }
  return [text.slice(0, at), text.slice(at + 1)];
}
