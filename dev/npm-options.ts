/**
 * Finds options that npm took for itself. For `npm run preview --json`, npm doesn't pass on --json, and sets npm_config_json instead. The command would then
 * silently do something else: `npm run docs --check` would write files.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command, Option } from "commander";
import { withoutIdentities } from "../cli/commands/secrets/identity-text";
import { ExpectedError } from "../cli/lib/exit";
import { PROJECT_FOLDER } from "../cli/lib/root";
import { visible } from "../config/read/visible-text";

/** An option that npm may have kept. */
interface Spelled {
  readonly option: Option;
  /** As the user wrote it: "--output" or "-o". */
  readonly name: string;
  /** Its name among npm's settings: "plain-text". */
  readonly key: string;
  /** The variable that npm sets for it. */
  readonly variable: string;
}

/**
 * Throws ExpectedError if npm kept an option of this command. A setting with the same name in an .npmrc or in the environment looks the same, but is no
 * mistake. npm knows the settings in .npmrc files, and Linux knows the environment that npm was started with. Other systems don't, so there this only prints
 * a note.
 */
export function refuseKeptOptions(program: Command, args: readonly string[], env: NodeJS.ProcessEnv): void {
  if (!isScriptOfNpm(args, env)) return;
  const command = commandOf(program, args);
  const set = command.options
    .flatMap(spellings)
    .filter(({ variable, option }) => env[variable] && !isGiven(option, args));
  if (set.length === 0) return;
  const settings = environmentOfNpm();
  const kept = withoutSettings(
    set.filter(({ variable }) => settings?.has(variable) !== true),
    env,
  );
  if (kept.length === 0) return;
  const names = kept.map(({ name }) => name).join(" and ");
  const message = `npm kept ${names} for itself; put -- before: ${rightLine(command, args, kept)}`;
  if (settings !== undefined) throw new ExpectedError(message);
  const variables = kept.map(({ variable }) => variable).join(" and ");
  process.stderr.write(`note: unless you have set ${variables}: ${message}\n`);
}

/** Whether npm runs this command itself. It may also have inherited the variables of another `npm run`. */
function isScriptOfNpm([name]: readonly string[], env: NodeJS.ProcessEnv): boolean {
  const ours = env["npm_package_json"] === join(PROJECT_FOLDER, "package.json") && env["npm_lifecycle_event"] === name;
  return ours && env["npm_config_user_agent"]?.startsWith("npm/") === true && env["npm_execpath"] !== undefined;
}

/** Finds the command by the names of commands, which npm passes on like all words that aren't options. */
function commandOf(program: Command, [name, ...rest]: readonly string[]): Command {
  const below = program.commands.find((command) => command.name() === name);
  return below === undefined ? program : commandOf(below, rest);
}

function spellings(option: Option): readonly Spelled[] {
  return [option.long, option.short].flatMap((name) => {
    if (typeof name !== "string") return [];
    const key = name.replace(/^--?/, "");
    return [{ option, name, key, variable: `npm_config_${key.replaceAll("-", "_")}` }];
  });
}

function isGiven({ long, short }: Option, args: readonly string[]): boolean {
  return args.some((arg) => arg === long || arg === short || arg.startsWith(`${long}=`));
}

/** Names of the variables that the nearest npm above this process was started with. Undefined if the system doesn't show them. */
function environmentOfNpm(): ReadonlySet<string> | undefined {
  const FURTHEST = 6;
  try {
    let pid = process.ppid;
    for (let steps = 0; steps < FURTHEST; steps++) {
      // npm gives itself the title "npm run preview".
      if (readFileSync(`/proc/${pid}/cmdline`, "utf8").startsWith("npm ")) {
        const variables = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
        return new Set(variables.map((variable) => variable.split("=", 1)[0] ?? ""));
      }
      // The process's name is in parentheses, and can have any character. State and parent follow it.
      const [, parent] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ") ?? [];
      pid = Number(parent);
    }
  } catch {
    // Not Linux, or the process is another user's.
  }
  return undefined;
}

/** Removes the options that an .npmrc sets. npm needs a third of a second for that, so it is only asked if there are any. */
function withoutSettings(spelled: readonly Spelled[], env: NodeJS.ProcessEnv): readonly Spelled[] {
  if (spelled.length === 0) return spelled;
  const rest = Object.entries(env).filter(([name]) => !spelled.some(({ variable }) => variable === name));
  // npm prints "name=value" only if it is asked for several names.
  const asked = [env["npm_execpath"] ?? "", "config", "get", "registry", ...spelled.map(({ key }) => key)];
  const { stdout, status } = spawnSync(process.execPath, asked, {
    cwd: PROJECT_FOLDER,
    env: Object.fromEntries(rest),
    encoding: "utf8",
  });
  if (status !== 0) return [];
  const lines = stdout.split("\n");
  return spelled.filter(({ key }) => ["undefined", "false"].some((value) => lines.includes(`${key}=${value}`)));
}

/** The right command. It repeats the user's words only if none of them can be the value of an option. */
function rightLine(command: Command, args: readonly string[], kept: readonly Spelled[]): string {
  const [script = "", ...words] = args;
  const below = command.name() === script ? [] : [command.name()];
  const required = command.registeredArguments.filter((argument) => argument.required);
  const given = kept.some(({ option }) => option.required)
    ? [...below, ...required.map((argument) => `<${argument.name()}>`)]
    : words.map((word) => visible(withoutIdentities(word)));
  // "-o <file>" of "-o, --output <file>".
  const options = kept.map(({ option, name }) => [name, ...(/<.*>/.exec(option.flags) ?? [])].join(" "));
  return ["npm run", script, "--", ...given, ...options].join(" ");
}
