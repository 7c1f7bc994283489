/**
 * For `npm run preview --json`, npm doesn't pass on --json, and sets npm_config_json instead. The command would then
 * silently do something else: `npm run docs --check` would write files.
 */
import { spawnSync } from "node:child_process";
import type { Command } from "commander";
import { ExpectedError } from "../cli/lib/exit";

/** Whoever types these expects that nothing changes, also from a command that only passes them on or lacks them. */
const HARMLESS_RUN = ["--dry-run", "--preview-only"];

/** Throws ExpectedError if npm kept an option of the command. */
export function refuseKeptOptions(program: Command, args: readonly string[], env: NodeJS.ProcessEnv): void {
  const [script] = args;
  // The variables may also be inherited from another `npm run`.
  if (script === undefined || env["npm_lifecycle_event"] !== script) return;
  const command = args.reduce(
    (above, word) => above.commands.find((below) => [below.name(), ...below.aliases()].includes(word)) ?? above,
    program,
  );
  const names = new Set([
    ...command.options.flatMap(({ short, long }) => [short ?? [], long ?? []].flat()),
    ...HARMLESS_RUN,
  ]);
  const kept = [...names].filter((name) => !args.some((arg) => arg.split("=")[0] === name) && isKept(name, env));
  if (kept.length === 0) return;
  // CI jobs and `npx --yes` set this variable for npm itself. Without the option, a command only asks first.
  if (kept.join() === "--yes") {
    process.stderr.write(`note: npm_config_yes doesn't reach this command; use npm run ${script} -- --yes\n`);
    return;
  }
  throw new ExpectedError(
    `npm kept ${kept.join(" and ")} for itself; put -- before the options: npm run ${script} -- ...\n` +
      `If an npm_config_ variable of yours has that name, unset it, or use node cli/start.mjs ${script}.`,
  );
}

/** npm also sets the variable for a setting in an .npmrc, which is no mistake. */
function isKept(option: string, env: NodeJS.ProcessEnv): boolean {
  const key = option.replace(/^--?/, "");
  const { [`npm_config_${key.replaceAll("-", "_")}`]: value, ...others } = env;
  if (!value) return false;
  const asked = [env["npm_execpath"] ?? "", "config", "get", key];
  const setting = spawnSync(process.execPath, asked, { env: others, encoding: "utf8" }).stdout.trim();
  return ["", "undefined", "null", "false"].includes(setting);
}
