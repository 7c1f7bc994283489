/**
 * One environment on the real Pulumi engine, in a folder of its own with program, state, Pulumi's home and the simulated cloud. It uses none of the user's
 * logins, credentials or cloud accounts.
 */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { isAbsolute, join } from "node:path";
import { LocalWorkspace, type Stack, type UpOptions } from "@pulumi/pulumi/automation";
import { parse, stringify } from "yaml";
import { findEnforcementLevelsFile } from "../../../cli/evaluate/policy-settings";
import { replaceImportedSecretsBundle } from "../../../cli/evaluate/program";
import { ExpectedError } from "../../../cli/lib/exit";
import { readProjectName } from "../../../cli/lib/project";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { PRIVATE_FILE_MODE } from "../../../cli/lib/system";
import { SECRET_PLACEHOLDER } from "../../../config/read/secret-values";
import type { StackFile } from "../../../config/read/stack-file";
import { omitUndefined } from "../../../model/optional-properties";
import type { ExportedState } from "../../../model/state";
import { FORCE_ACCEPT_CHANGES_ENV_VAR } from "../../../operations/skipped-checks";
import { Cloud } from "../mock-cloud/cloud";
import { FAILED_CALL } from "../mock-cloud/failed-call";
import { INTERRUPTION, type Interruption } from "../mock-cloud/interruption";
import { type ProviderChoice, writeRealPlugins } from "../providers/plugins";
import { engineVariables, forgetUsersSettings, KMS_ENDPOINT_FILE, shellVariables } from "./engine-variables";
import { writeMockPlugins } from "./mock-plugins";
import { EngineLog } from "./operations";
import { copyProgram, editSource, type SourceEdit } from "./project";
import type { FoundPulumi } from "./pulumi-command";
import { claimFolder } from "./stack-folder";

export interface EngineRun {
  readonly log: EngineLog;
  /** As the engine reports it. False if it failed, was refused by a policy, or was killed. */
  readonly succeeded: boolean;
  /** The CLI's standard output and standard error. */
  readonly printed: string;
  readonly milliseconds: number;
}

export interface RunOptions {
  readonly flags?: Pick<UpOptions, "parallel" | "refresh" | "replace" | "target">;
  readonly interruption?: Interruption;
  /** The URN of a resource whose creation or update fails halfway. */
  readonly failedCall?: string;
  /** `false` runs no policies, and tells the program to accept that. */
  readonly policies?: boolean;
  /** Folder of the project whose `policy/` is used in place of the checkout's. */
  readonly policiesOf?: string;
  /** For this run only. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Called when a step begins. */
  readonly onStep?: (urn: string) => void;
}

/** A stack's state, as a file backend stores it. */
interface Checkpoint {
  readonly version: number;
  readonly checkpoint: { readonly latest?: ExportedState["deployment"] };
}

type Operation = "preview" | "up" | "refresh" | "destroy";

export class EngineStack {
  readonly folder: string;
  private readonly stack: Stack;
  private readonly variables: Record<string, string>;
  /** Encrypted values by their plain text. */
  private readonly encrypted = new Map<string, unknown>();
  /** The throw-away bundle stays the same, because `up` rejects other keys. */
  private bundle: string | undefined;
  private kms: ChildProcess | undefined;
  private running: { readonly abort: AbortController; readonly ended: Promise<unknown> } | undefined;

  private constructor(folder: string, stack: Stack, variables: Record<string, string>) {
    this.folder = folder;
    this.stack = stack;
    this.variables = variables;
  }

  /** Creates a new stack, and deletes what a former one left in the folder. */
  static async create(
    folder: string,
    pulumi: FoundPulumi,
    stackFile: StackFile,
    providers: ProviderChoice = {},
  ): Promise<EngineStack> {
    rejectWindows();
    forgetUsersSettings();
    claimFolder(folder);
    try {
      return await EngineStack.made(folder, pulumi, stackFile, providers);
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      throw error;
    }
  }

  private static async made(
    folder: string,
    pulumi: FoundPulumi,
    stackFile: StackFile,
    providers: ProviderChoice,
  ): Promise<EngineStack> {
    const project = join(folder, "project");
    copyProgram(project);
    writeMockPlugins(join(folder, "bin"), pulumi.command.command);
    writeRealPlugins(join(folder, "bin"), providers);
    // The program calls the CLI for the stack's state.
    if (isAbsolute(pulumi.command.command)) symlinkSync(pulumi.command.command, join(folder, "bin", "pulumi"));
    writeFileSync(join(folder, "passphrase"), randomBytes(16).toString("hex"), { mode: PRIVATE_FILE_MODE });
    const kms = providers.awsEndpoint === undefined ? await startKmsMock(folder) : undefined;
    writeFileSync(join(folder, KMS_ENDPOINT_FILE), kms?.url ?? providers.awsEndpoint ?? "");
    const variables = engineVariables(folder);
    writeFileSync(join(folder, "env.sh"), shellVariables(variables, pulumi.command.command));
    for (const name of ["home", "backend", "cloud"]) mkdirSync(join(folder, name));
    const workspace = await LocalWorkspace.create({
      workDir: project,
      pulumiHome: join(folder, "home"),
      pulumiCommand: pulumi.command,
      secretsProvider: "passphrase",
      envVars: variables,
    });
    const made = new EngineStack(
      folder,
      await workspaceStack(workspace, stackFile.environment),
      workspace.envVars as Record<string, string>,
    );
    made.kms = kms?.child;
    await made.configure(stackFile);
    return made;
  }

  get name(): string {
    return this.stack.name;
  }

  /** Replaces the stack's whole configuration. */
  async configure(stackFile: StackFile): Promise<void> {
    // The stack file's secrets can't be decrypted without its key, so throw-away values replace them.
    const isKept = this.bundle !== undefined && stackFile.values[BUNDLE] === SECRET_PLACEHOLDER;
    const { values, secretKeys } = await replaceImportedSecretsBundle(stackFile);
    const readable = Object.entries(values).map(([key, text]) => [
      key,
      text === SECRET_PLACEHOLDER ? THROW_AWAY : text,
    ]);
    if (!isKept) this.bundle = values[BUNDLE];
    await this.writeConfig(
      { ...Object.fromEntries(readable), ...omitUndefined({ [BUNDLE]: this.bundle }) },
      secretKeys,
    );
  }

  /** The same with exactly these values. Each call of the CLI takes half a second, so it only encrypts new secrets. */
  async writeConfig(values: StackFile["values"], secretKeys: readonly string[] = []): Promise<void> {
    const file = join(this.folder, "project", `Pulumi.${this.stack.name}.yaml`);
    const read = (): { readonly config?: Readonly<Record<string, unknown>> } => parse(readFileSync(file, "utf8"));
    const config: Record<string, unknown> = {};
    for (const [key, value] of Object.entries(values)) {
      if (secretKeys.includes(key) && !this.encrypted.has(value)) {
        await this.stack.setAllConfig({ [key]: { value, secret: true } });
        this.encrypted.set(value, read().config?.[key]);
      }
      config[key] = secretKeys.includes(key) ? this.encrypted.get(value) : value;
    }
    writeFileSync(file, stringify({ ...read(), config }, { aliasDuplicateObjects: false, version: "1.1" }));
  }

  edit(edit: SourceEdit): void {
    editSource(join(this.folder, "project"), edit);
  }

  preview(options: RunOptions = {}): Promise<EngineRun> {
    return this.run("preview", options);
  }

  up(options: RunOptions = {}): Promise<EngineRun> {
    return this.run("up", options);
  }

  refresh(options: RunOptions = {}): Promise<EngineRun> {
    return this.run("refresh", options);
  }

  destroy(options: RunOptions = {}): Promise<EngineRun> {
    return this.run("destroy", options);
  }

  /** Runs a line that begins with `pulumi` as a user's shell does, and answers its prompts with yes. */
  async runPulumi(line: string): Promise<Pick<EngineRun, "succeeded" | "printed">> {
    const own = {
      PULUMI_HOME: join(this.folder, "home"),
      PULUMI_STACK: this.stack.name,
      PULUMI_SKIP_CONFIRMATIONS: "true",
    };
    const options = {
      cwd: join(this.folder, "project"),
      env: { ...process.env, ...this.variables, ...own },
      maxBuffer: 2 ** 28,
    };
    return await new Promise((resolve) => {
      execFile("sh", ["-c", `${line} --non-interactive --color never`], options, (error, stdout, stderr) =>
        resolve({ succeeded: error === null, printed: stdout + stderr }),
      );
    });
  }

  /** Removes the lock of an update that no longer runs. */
  async cancel(): Promise<void> {
    await this.stack.cancel();
  }

  /** Like `pulumi stack export`: secrets stay encrypted. The Automation API's own export decrypts them. */
  exported(): ExportedState {
    const file = join(this.folder, "backend", ".pulumi", "stacks", readProjectName(), `${this.stack.name}.json`);
    const { version, checkpoint } = JSON.parse(readFileSync(file, "utf8")) as Checkpoint;
    return { version, deployment: checkpoint.latest ?? {} };
  }

  /** Like `pulumi stack export --show-secrets`. */
  async exportedInClear(): Promise<ExportedState> {
    return (await this.stack.exportStack()) as ExportedState;
  }

  /** Like `pulumi stack import`. Rejects if the engine refuses the state. */
  async import(state: ExportedState): Promise<void> {
    await this.stack.importStack(state);
  }

  /** The simulated cloud in its current state. */
  cloud(): Cloud {
    return new Cloud(join(this.folder, "cloud"));
  }

  /** Interrupts the current run as Ctrl-C does, and waits until the engine has ended. */
  async stop(): Promise<void> {
    this.running?.abort.abort();
    await this.running?.ended;
  }

  remove(): void {
    this.kms?.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Writing the whole state after every operation takes half the time of an `up`. It is only needed if the engine will be killed between two of them. */
  private async run(operation: Operation, options: RunOptions): Promise<EngineRun> {
    const log = new EngineLog();
    const printed: string[] = [];
    const abort = new AbortController();
    const shared = {
      ...options.flags,
      signal: abort.signal,
      onEvent: (event: Parameters<EngineLog["add"]>[0]) => {
        log.add(event);
        const urn = event.resourcePreEvent?.metadata.urn;
        if (urn !== undefined) options.onStep?.(urn);
      },
      onOutput: (text: string) => printed.push(text),
      onError: (text: string) => printed.push(text),
      color: "never" as const,
      suppressProgress: true,
    };
    const policed = { ...shared, ...(options.policies === false ? {} : this.policies(options.policiesOf)) };
    // The Automation API's `up` skips the preview.
    const accepted = options.policies === false ? "policies" : operation === "up" && "skip-preview";
    const ofThisRun = {
      ...options.variables,
      ...(accepted && {
        [FORCE_ACCEPT_CHANGES_ENV_VAR]: `${accepted},${options.variables?.[FORCE_ACCEPT_CHANGES_ENV_VAR] ?? ""}`,
      }),
      ...omitUndefined({ [FAILED_CALL]: options.failedCall }),
      ...(options.interruption === undefined
        ? { PULUMI_SKIP_CHECKPOINTS: "true" }
        : { [INTERRUPTION]: JSON.stringify(options.interruption) }),
    };
    Object.assign(this.variables, ofThisRun);
    const start = performance.now();
    const ended = this.call(operation, shared, policed).then(
      () => true,
      () => false,
    );
    this.running = { abort, ended };
    const succeeded = await ended;
    this.running = undefined;
    for (const name of Object.keys(ofThisRun)) delete this.variables[name];
    return { log, succeeded, printed: printed.join(""), milliseconds: performance.now() - start };
  }

  private policies(project?: string): { readonly policyPacks: string[]; readonly policyPackConfigs?: string[] } {
    const levels = findEnforcementLevelsFile(this.stack.name, project);
    return {
      policyPacks: [join(project ?? PALISADE_ROOT, "policy")],
      ...(levels === undefined ? {} : { policyPackConfigs: [levels] }),
    };
  }

  private async call(operation: Operation, shared: object, policed: object): Promise<unknown> {
    switch (operation) {
      case "preview":
        return await this.stack.preview(policed);
      case "up":
        return await this.stack.up(policed);
      case "refresh":
        return await this.stack.refresh(shared);
      case "destroy":
        return await this.stack.destroy(shared);
    }
  }
}

/** The mock doesn't keep this process alive, and ends with it. */
async function startKmsMock(folder: string): Promise<{ readonly child: ChildProcess; readonly url: string }> {
  const script = [join(PALISADE_ROOT, "cli/loader.cjs"), join(PALISADE_ROOT, "test/rigs/mock-cloud/kms-process.ts")];
  const child = spawn(process.execPath, ["--require", ...script, join(folder, "cloud")], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const [url] = await once(child.stdout, "data");
  (child.stdout as Socket).unref();
  child.unref();
  return { child, url: String(url) };
}

async function workspaceStack(workspace: LocalWorkspace, name: string): Promise<Stack> {
  const { Stack: Stacks } = require("@pulumi/pulumi/automation") as typeof import("@pulumi/pulumi/automation");
  return await Stacks.create(name, workspace);
}

/** On Windows the engine wouldn't find the stand-ins, which are scripts, and would use real providers instead. */
function rejectWindows(): void {
  if (process.platform === "win32") {
    throw new ExpectedError("the simulated providers do not run on Windows; use the Windows Subsystem for Linux");
  }
}

const BUNDLE = "palisade:secretsBundle";
/** The only secret besides a bundle and its identity is the webhook for alarms. */
const THROW_AWAY = "https://alarms.example.com/rehearsal";

/** The error for a run that failed: the engine's errors, or the CLI's whole output if the engine reported none. */
export function engineFailure({ log, printed }: Pick<EngineRun, "log" | "printed">): ExpectedError {
  return new ExpectedError(`the engine failed:\n${log.errors.join("\n") || printed.trim()}`);
}
