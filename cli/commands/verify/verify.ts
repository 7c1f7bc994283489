/** `npm run verify`: the policies judge what is planned, and this asks the cluster itself. */
import { visible } from "../../../config/read/visible-text";
import { verifyCluster } from "../../../operations/verify/verify";
import { loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { type ConfigOption, selectionOf } from "../../lib/options";
import { cleanUpOnSignal } from "../../lib/run-command";
import { table, tell, withProgress } from "../../lib/terminal";
import { withDeployed } from "../access/deployed";

export interface VerifyOptions extends ConfigOption {
  readonly image?: string;
  readonly seconds: number;
  readonly json?: true;
}

const COLUMNS = [
  { title: "ID", width: 8 },
  { title: "CHECK", width: 29 },
  { title: "RESULT", width: 8 },
  { title: "SEEN", width: 35, grows: true },
] as const;

export async function verify(environment: string, options: VerifyOptions): Promise<number> {
  const loaded = loadEnvironment(selectionOf(environment, options));
  tell(`Checking ${environment}, which takes about a minute`);
  const rows = await withDeployed(
    loaded,
    ({ what }) => tell(what),
    (deployed) => withProgress(verifyCluster(deployed, { ...options, tell, cleanUpOnSignal })),
  );
  const cells = rows.map(({ id, check, result, seen }) => [id, check, result, visible(seen)]);
  process.stdout.write(`${options.json ? JSON.stringify(rows, null, 2) : table(COLUMNS, cells)}\n`);
  if (rows.some(({ result }) => result === "FAIL")) return ExitCode.failed;
  return rows.every(({ result }) => result === "pass") ? ExitCode.passed : ExitCode.notJudged;
}
