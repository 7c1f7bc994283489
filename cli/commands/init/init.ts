/**
 * The `init` command creates the files of a team's project, or of another environment in it. It writes either all of
 * the files or none.
 */

import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { ConfigError, formatProblem } from "../../../config/error";
import { environmentProblems } from "../../../config/read/check";
import { readFileText } from "../../../config/read/file-text";
import { readProjectFile } from "../../../config/read/project-file";
import { readPath } from "../../../config/read/schema-walk";
import { environmentsIn, parseStackFile } from "../../../config/read/stack-file";
import { overlaps, parseCidr } from "../../../config/schema/cidr";
import { warnOfUnknownNames } from "../../../model/unknown-names";
import { newIdentity } from "../../../pki/age";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { isProduction } from "../../../policy/stack/environment";
import { findManifest } from "../../evaluate/program-mode";
import { checkedEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { countVcpus } from "../../lib/instances";
import { locateNpmrc } from "../../lib/npmrc";
import { ROOT } from "../../lib/root";
import { codeOf, PRIVATE_FILE } from "../../lib/system";
import { print, WIDTH, withProgress, wrapped } from "../../lib/terminal";
import { canAsk, gatherAnswers } from "./answers";
import { findMarks, pinValues } from "./marks";
import type { InitOptions } from "./options";
import { hoistSdks } from "./pnpm";
import { environmentFiles, type Files, IDENTITIES, packageFile, projectFiles } from "./template";
import { describeWorkflows, listMissingWorkflows } from "./workflows";

/**
 * Runs the `init` command in the user's `folder`, and returns its exit code. It throws `ExpectedError` or `ConfigError`
 * before it writes anything.
 */
export async function init(options: InitOptions, folder: string): Promise<number> {
  const { environment } = options;
  const wrongName = environmentProblems(environment);
  if (wrongName.length > 0) throw new ConfigError("init", wrongName);
  requireVpcOptions(options);
  const name = `Pulumi.${environment}.yaml`;
  if (options.vpc !== undefined && existsSync(join(folder, name))) {
    const { addVpc } = require("./add-vpc") as typeof import("./add-vpc");
    return await addVpc(options, folder);
  }
  if (isProject(folder) && existsSync(join(folder, name))) {
    throw new ExpectedError(
      `init: ${name} exists already, so nothing was written; edit it and run ${spellCommand(`preview ${environment}`)}, or name another environment`,
    );
  }
  const production = options.production === true || isProduction(`::${environment}`);
  const answers = await gatherAnswers({ ...options, production });
  const problems = [...answers.problems];
  if (options.vpc !== undefined && !answers.isSignedIn) {
    throw new ExpectedError(`--vpc: needs AWS credentials, so nothing was written: ${problems.join("; ")}`);
  }
  // The lookups are loaded only when they are needed, because the EC2 client is slow to load.
  const lookups = answers.isSignedIn ? (require("./lookups") as typeof import("./lookups")) : undefined;
  const listTakenRanges = async (): Promise<readonly string[]> => {
    const inAccount = await lookups
      ?.listVpcRanges(answers.region)
      .catch(({ message }: Error) => void problems.push(message));
    return [...listProjectRanges(folder), ...(inAccount ?? [])];
  };
  const vpcCidr = chooseVpcRange(production, options.vpc === undefined ? await listTakenRanges() : []);
  const [snapshots, secrets] = await Promise.all([newIdentity(), newIdentity()]);
  const facts = { ...options, ...answers, production, vpcCidr, identities: { snapshots, secrets } };
  const files = { ...(isProject(folder) ? {} : newProject(folder)), ...environmentFiles(facts) };
  let text = `# yaml-language-server: $schema=${locateSchema(folder)}\n${files[name]}`;
  const project = readProjectFile(folder);
  const check = () => checkedEnvironment(parseStackFile(name, environment, text, project));
  const vpcNotes: string[] = [];
  if (options.vpc !== undefined) {
    const { pinVpc } = require("./vpc") as typeof import("./vpc");
    const account = { id: answers.account, region: answers.region };
    const pinned = await pinVpc({ environment, text, project, account, mayAsk: canAsk(options) }, options);
    text = pinned.text;
    vpcNotes.push(...pinned.notes);
  }
  if (lookups !== undefined) {
    const resolved = await withProgress(lookups.resolveMarks(text, check().config));
    text = pinValues(text, resolved.values);
    problems.push(...resolved.problems);
  }
  const { plan, config } = check();
  write(folder, { ...files, [name]: text });
  const hoisted = hoistSdks(folder);
  const notes = [
    ...(hoisted === undefined ? [] : [hoisted]),
    `${environment}: account ${answers.account}, ${plan.account.zones.join(", ")}, VPC ${config.network.vpcCidr}. It needs an EC2 quota of ${countVcpus(plan)} vCPUs; a new account may have only 5.`,
    ...warnOfUnknownNames(config).map((problem) => `Warning: ${formatProblem(problem)}`),
    ...vpcNotes,
    ...config.account.backupRegions.map((region) => `Backups are copied to ${region} (account.backupRegions).`),
    ...describeMarks(text, problems),
    ...describeWorkflows(folder, Object.keys(files)),
  ];
  process.stdout.write(`${nextSteps(environment, Object.keys(files), notes, hoisted !== undefined)}\n`);
  return ExitCode.passed;
}

/**
 * Returns the notes that list which values of the stack file are still marked as unverified.
 *
 * @param problems The reasons why values could not be looked up.
 */
export function describeMarks(text: string, problems: readonly string[]): readonly string[] {
  const marks = findMarks(text).map(({ key }) => key);
  return [
    marks.length === 0
      ? "Zones, instance types and AMIs were looked up in the account, and pinned."
      : `Marked as unverified, for bootstrap to resolve: ${marks.join(", ")}.`,
    ...[...new Set(problems)].map((problem) => `Reason: ${problem}`),
  ];
}

/**
 * Returns the path of the stack file's JSON schema, relative to `folder`. Parent folders are searched too, because an
 * npm workspace installs its packages there.
 */
function locateSchema(folder: string): string {
  const file = "node_modules/palisade/dist/stack.schema.json";
  const paths = folder.split(sep).map((_, depth) => "../".repeat(depth) + file);
  return paths.find((path) => existsSync(join(folder, path))) ?? file;
}

/**
 * Throws `ExpectedError` if `--vpc` is combined with `--offline`, or if an option that needs `--vpc` is given without
 * it.
 */
export function requireVpcOptions({ vpc, lookUp, subnets, endpointCidr, hostedZone, dnsZone }: InitOptions): void {
  if (vpc !== undefined && lookUp !== true) {
    throw new ExpectedError("--vpc: looks the VPC up in AWS; leave out --offline, or write network.subnets yourself");
  }
  if (vpc === undefined && (subnets ?? endpointCidr ?? hostedZone ?? dnsZone) !== undefined) {
    throw new ExpectedError("init: --subnets, --endpoint-cidr, --hosted-zone and --dns-zone need --vpc; add it");
  }
}

/** Runs `init --workflows`, which adds the missing GitHub workflows to an existing project. Returns the exit code. */
export function addWorkflows(folder: string): number {
  if (!existsSync(join(folder, "Pulumi.yaml"))) {
    throw new ExpectedError(
      `--workflows: there is no Pulumi.yaml here; run ${spellCommand("init <environment>")} first`,
    );
  }
  const files = listMissingWorkflows(folder);
  write(folder, files);
  const names = Object.keys(files);
  print(
    names.length === 0 ? "All workflows exist. To get the current version of one, delete it first." : "Written:",
    ...names.map((name) => `  ${name}`),
    ...describeWorkflows(folder, names).flatMap((note) => wrapped(note, WIDTH)),
  );
  return ExitCode.passed;
}

/**
 * Returns the CIDR blocks within 10.0.0.0/8 that the project's stack files mention: those of their VPCs, and of the
 * networks that the VPCs are connected to.
 */
export function listProjectRanges(folder: string): readonly string[] {
  return environmentsIn(folder).flatMap((environment) => {
    const read = readFileText(join(folder, `Pulumi.${environment}.yaml`));
    return "text" in read ? (read.text.match(/\b10(?:\.\d+){3}\/[1-3]\d/g) ?? []) : [];
  });
}

/**
 * Returns the first /16 from 10.20.0.0 (10.40.0.0 for production) that overlaps none of the `taken` ranges, because
 * overlapping VPCs can never be connected. The search ends before 10.96.0.0, where the default service network begins.
 */
export function chooseVpcRange(production: boolean, taken: readonly string[]): string {
  const blocks = taken.flatMap((range) => parseCidr(range) ?? []);
  for (let second = production ? 40 : 20; second < 96; second++) {
    const range = `10.${second}.0.0/16`;
    const block = parseCidr(range);
    if (block !== undefined && !blocks.some((other) => overlaps(block, other))) return range;
  }
  throw new ExpectedError(
    "init: every /16 up to 10.95.0.0 is in use; run init --offline in an empty folder, and set network.vpcCidr yourself",
  );
}

/**
 * Returns whether `init` has already created a project in the folder. In that case, `init` only adds an environment.
 */
function isProject(folder: string): boolean {
  const pack = join(folder, "policy", "index.js");
  return (
    existsSync(join(folder, "Pulumi.yaml")) &&
    existsSync(pack) &&
    readFileSync(pack, "utf8").includes("palisade/policy")
  );
}

/**
 * Returns the files of a new project. An existing package.json, .gitignore or .npmrc is left out, because `npm install`
 * creates package.json, and the team may have edited these files.
 */
function newProject(folder: string): Files {
  const suppressions = readFileSync(join(ROOT, "policy", "suppressions.yaml"), "utf8").replace(
    /docs\/\S+\.md/,
    spellDocs,
  );
  const isModule = readPath(findManifest(folder)?.json, "type") === "module";
  const { ".gitignore": ignored = "", ".npmrc": npmrc = "", ...files } = projectFiles(suppressions, isModule);
  return {
    ...(existsSync(join(folder, "package.json")) ? {} : { "package.json": packageFile(installedFrom(folder)) }),
    ...(existsSync(join(folder, ".gitignore")) ? {} : { ".gitignore": ignored }),
    // .npmrc is also left out in an npm workspace, where npm ignores it. There, and if the team has its own .npmrc,
    // `preview` asks for the setting.
    ...(existsSync(join(folder, ".npmrc")) || dirname(locateNpmrc(folder)) !== folder ? {} : { ".npmrc": npmrc }),
    ...files,
    ...listMissingWorkflows(folder),
  };
}

/**
 * Returns Palisade's version or address for the dependency in package.json, from npm's record of where it got the
 * package.
 */
function installedFrom(folder: string): string {
  const modules = resolve(ROOT, "..", "..");
  const record = join(modules, ".package-lock.json");
  const { packages } = (existsSync(record) ? JSON.parse(readFileSync(record, "utf8")) : { packages: {} }) as {
    readonly packages: Readonly<Record<string, { readonly version?: string; readonly resolved?: string }>>;
  };
  const { version, resolved } = packages["node_modules/palisade"] ?? {};
  if (version === undefined) {
    throw new ExpectedError(
      "init: there is no package.json; install Palisade in this folder first: npm install <its address>",
    );
  }
  if (resolved === undefined || resolved.startsWith("https://registry.")) return version;
  if (!resolved.startsWith("file:")) return resolved;
  return `file:${relative(folder, resolve(dirname(modules), resolved.slice("file:".length)))}`;
}

/**
 * Writes new files into a folder, either all or none. If some exist already, it throws one error that lists them, and
 * overwrites nothing. If a file can't be written, it removes those that it has written.
 */
export function write(folder: string, files: Files): void {
  const names = Object.keys(files);
  const there = names.filter((name) => lstatSync(join(folder, name), { throwIfNoEntry: false }) !== undefined);
  if (there.length > 0) {
    const subject = there.length === 1 ? "this file exists" : "these files exist";
    const pronoun = there.length === 1 ? "it" : "them";
    const lines = [
      `init: ${subject} already, so nothing was written; move or delete ${pronoun}:`,
      ...there.map((name) => `  ${name}`),
    ];
    if (there.some((name) => name.startsWith(IDENTITIES))) {
      lines.push(`Move the files in ${IDENTITIES} instead of deleting them: only they can decrypt existing backups.`);
    }
    throw new ExpectedError(lines.join("\n"));
  }
  const written: string[] = [];
  try {
    for (const [name, text] of Object.entries(files)) {
      const file = join(folder, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text, { flag: "wx", ...(name.startsWith(IDENTITIES) ? { mode: PRIVATE_FILE } : {}) });
      written.push(file);
    }
  } catch (error) {
    for (const file of written) rmSync(file, { force: true });
    throw new ExpectedError(
      `init: cannot write to the folder (${codeOf(error)}), so no file was created; get permission, or use another folder`,
    );
  }
}

function nextSteps(
  environment: string,
  names: readonly string[],
  notes: readonly string[],
  needsPnpm: boolean,
): string {
  return [
    "Written:",
    ...names.map((name) => `  ${name}`),
    "",
    ...notes.flatMap((note) => wrapped(note, WIDTH)),
    "",
    `Only the files in ${IDENTITIES}${environment} can decrypt backups. Git ignores them:`,
    "move them to a safe place, such as your password manager.",
    "",
    ...(names.includes("package.json") ? ["Next: npm install"] : []),
    ...(needsPnpm ? ["Next: pnpm install"] : []),
    `Next: ${spellCommand("preview", environment)} (works without AWS credentials)`,
    `Next: ${spellCommand("bootstrap", environment)} (as an administrator of the account)`,
  ].join("\n");
}
