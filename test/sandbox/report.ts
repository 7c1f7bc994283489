/** Renders the report of `npm run test:sandbox`, which people attach to public issues. */
import { spawnSync } from "node:child_process";
import { homedir } from "node:os";
import { readPalisadeVersion } from "../../cli/lib/project";
import { redactSecrets } from "../../cli/lib/redact";
import { PALISADE_ROOT } from "../../cli/lib/root";
import type { CallerIdentity } from "../../operations/aws-identity";
import type { StepResult, Target } from "./steps";

/** Who ran the suite, and where. */
interface Tester {
  readonly caller: CallerIdentity;
  readonly folder: string;
}

const OUTPUT_LINES = 200;

const IDENTIFIERS = [
  // The ID of any AWS account.
  /(?<!\d)\d{12}(?!\d)/g,
  // The IDs of access keys, users and roles, and those of an organization.
  /\b(?:AKIA|ASIA|AIDA|AROA)[A-Z0-9]{12,}|\bo-[a-z0-9]{10,32}\b/g,
  // The names of IAM users and of sessions, in ARNs.
  /(?<=:(?:user|federated-user|assumed-role\/[\w+=,.@-]{1,64})\/)[\w+=,.@/-]+/g,
  // Email addresses, and the user@host of Pulumi's locks, but not an image's digest or a package's version.
  /[\w.+[\]-]{1,64}@(?!sha256:|v?\d+\.\d)[\w.-]+/g,
  // The name of IAM Identity Center's sign-in portal.
  /[\w-]{1,64}(?=\.awsapps\.com)/g,
  // The names of other home folders, such as that of Windows in WSL.
  /(?<=\/(?:home|Users)\/)[^/\n]+/g,
  // IPv4 addresses, except those of the environment and of the machine itself.
  /(?<![\d.])(?!10\.|127\.|169\.254\.|0\.)\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)/g,
];

export function renderSummary(results: readonly StepResult[]): string {
  return results
    .map(({ name, status, seconds, reason }) => `${name.padEnd(12)}${status.padEnd(13)}${reason ?? `${seconds} s`}`)
    .join("\n");
}

export function renderReport({ environment, region }: Target, results: readonly StepResult[], tester: Tester): string {
  const { stdout: commit } = spawnSync("git", ["rev-parse", "--short", "HEAD"], {
    cwd: PALISADE_ROOT,
    encoding: "utf8",
  });
  const toBlock = (lines: readonly string[]): string => lines.map((line) => `    ${line}`.trimEnd()).join("\n");
  // The output is cut after its redaction, because a part of a secret may not be recognized.
  const clean = (text: string): string[] => redact(text, tester).trimEnd().split("\n");
  const sections = results.flatMap(({ name, output, diagnosis }) => [
    ...(output === undefined ? [] : [`## The last lines of ${name}`, toBlock(clean(output).slice(-OUTPUT_LINES))]),
    ...(diagnosis === undefined ? [] : [`## diagnose, after ${name}`, toBlock(clean(diagnosis))]),
  ]);
  return `${[
    `# Sandbox test of Palisade ${readPalisadeVersion()} (${commit?.trim() || "no commit"})`,
    `${environment} in ${region}, with Node ${process.version} on ${process.platform}, ${new Date().toISOString()}.`,
    ...(process.env["AWS_ENDPOINT_URL"] ? ["AWS_ENDPOINT_URL was set, so this is no result of AWS itself."] : []),
    toBlock(renderSummary(results).split("\n")),
    ...sections,
  ].join("\n\n")}\n`;
}

/** Removes secrets, and whatever identifies the tester or the account. */
function redact(text: string, { caller, folder }: Tester): string {
  const [, ...roleAndSession] = caller.arn.split("/");
  const known = [folder, PALISADE_ROOT, homedir(), caller.account, ...roleAndSession, process.env["AWS_PROFILE"] ?? ""];
  // A table may break a value at any character. The longest values come first, because they may contain the others.
  const patterns = known
    .filter((value) => value.length > 1)
    .sort((one, other) => other.length - one.length)
    .map((value) => [...value].map((character) => character.replace(/[^\w]/, "\\$&")).join("(?:\\n *)?"))
    .map((pattern) => new RegExp(`(?<![a-z])${pattern}(?![a-z])`, "gi"));
  return [...patterns, ...IDENTIFIERS].reduce((rest, one) => rest.replace(one, "[hidden]"), redactSecrets(text));
}
