/**
 * Tests Palisade in a real AWS account. The only AWS call of the suite itself asks whose credentials it has. Everything
 * else is done by the commands in steps.ts.
 */
import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ExitCode, ExpectedError } from "../../cli/lib/exit";
import { PALISADE_ROOT, toAbsolutePathFromUserCwd } from "../../cli/lib/root";
import { printLines } from "../../cli/lib/terminal";
import { type CallerIdentity, identifyCaller } from "../../operations/aws-identity";
import { PRICE } from "./price";
import { renderReport, renderSummary } from "./report";
import { hasStarted, isUnsuccessful, runSteps, type Shell, type StepResult, type Target } from "./steps";

export interface SandboxOptions {
  readonly folder?: string;
  readonly skip?: readonly string[];
}

/** Runs the suite, writes its report, and returns the exit code. */
export async function testSandboxAccount(account: string, region: string, options: SandboxOptions): Promise<number> {
  printLines(PRICE, "");
  const caller = await identifyCaller({ region });
  requireConsent(account, caller);

  // A name of 12 characters appears unshortened in the names of AWS resources.
  const environment = `sandbox${randomBytes(3).toString("hex").slice(1)}`;
  const target = { environment, account, region };
  const folder = toAbsolutePathFromUserCwd(options.folder ?? join(dirname(PALISADE_ROOT), `palisade-${environment}`));
  if (["package.json", "Pulumi.yaml"].some((name) => existsSync(join(folder, name))))
    throw new ExpectedError(`--folder: must not contain a project, got ${folder}`, { next: "name a new folder" });

  const skipped = Object.fromEntries((options.skip ?? []).map((name) => [name, "--skip"]));
  // The administrator's kubeconfig needs MFA, which only IAM Identity Center provides without a prompt.
  if (!caller.name.startsWith("AWSReservedSSO_"))
    for (const name of ["kubeconfig", "kubectl"]) skipped[name] = "needs IAM Identity Center";
  if (!skipped["kubectl"]) requireKubectl();

  mkdirSync(folder, { recursive: true });
  printLines(
    `Testing ${environment} in account ${account}, ${region}.`,
    "Nothing is created in AWS before the step bootstrap. Ctrl-C ends the test, and",
    "runs destroy. If this process is killed, run destroy yourself:",
    formatDestroyCommand(folder, environment),
  );

  const results = await runSteps(target, createShell(folder), skipped, catchSignals());

  const report = join(folder, "report.md");
  printLines("", describeRemoval(target, folder, results), "", renderSummary(results), "");
  writeFileSync(report, renderReport(target, results, { caller, folder }));
  printLines("Read the report before you attach it to an issue:", `  ${report}`);
  return results.some(isUnsuccessful) ? ExitCode.failed : ExitCode.passed;
}

function requireConsent(account: string, caller: CallerIdentity): void {
  if (caller.account !== account) {
    throw new ExpectedError(`Nothing was created: the credentials are for account ${caller.account}, not ${account}`, {
      next: "set AWS_PROFILE to a profile of your sandbox account",
    });
  }
  // An IAM user is asked for an MFA code by every command, so `destroy` couldn't run unattended.
  if (caller.type !== "assumed-role") {
    throw new ExpectedError(`Nothing was created: the test needs a role's credentials, got ${caller.arn}`, {
      next: "sign in with IAM Identity Center, or assume an administrator's role",
    });
  }
}

/**
 * Throws if kubectl is not on PATH. Otherwise the test would fail only after `up`, when the environment already costs
 * money.
 */
function requireKubectl(): void {
  if (spawnSync("kubectl", ["version", "--client"]).error) {
    throw new ExpectedError("Nothing was created: kubectl is not on PATH", {
      next: "install kubectl, or add --skip kubectl",
    });
  }
}

/** Keeps this process alive after Ctrl-C or a closed terminal, and returns a signal that is then aborted. */
function catchSignals(): AbortSignal {
  const controller = new AbortController();
  controller.signal.addEventListener("abort", () => printLines("", "Stopping. Wait for the cleanup."));
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.removeAllListeners(signal).on(signal, () => controller.abort());
  // Writing to a closed terminal fails.
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners("error").on("error", () => {});
  return controller.signal;
}

function createShell(folder: string): Shell {
  // The variables of `npm run` would point the project's npm at the checkout.
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:npm_|INIT_CWD$)/.test(name));
  const env = { ...Object.fromEntries(inherited), CHECKOUT: PALISADE_ROOT };
  return async ({ name, command }, interruption) => {
    printLines("", `== ${name}: ${command}`);
    // In its own process group, the command gets one Ctrl-C at most. A second would make Pulumi abandon its work.
    const child = spawn("bash", ["-c", command], {
      cwd: folder,
      env,
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
    });
    const interrupt = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, "SIGINT");
      } catch {
        // The command has just ended.
      }
    };
    interruption?.addEventListener("abort", interrupt);
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        output += text;
        process.stdout.write(text);
      });
    }
    const [code] = (await once(child, "close")) as [number | null];
    interruption?.removeEventListener("abort", interrupt);
    return { code, output };
  };
}

/** Says what is left in the account. After a failed `destroy` the state must stay, so its removal is not shown. */
function describeRemoval({ environment, region }: Target, folder: string, results: readonly StepResult[]): string {
  if (!hasStarted(results, "bootstrap")) return "Nothing was created in AWS.";
  if (results.some(({ name, status }) => name === "destroy" && status === "failed")) {
    return [
      `destroy has failed, so ${environment} STILL COSTS MONEY. Do what it says above, run`,
      "it again, and then follow docs/guides/removal.md:",
      formatDestroyCommand(folder, environment),
    ].join("\n");
  }
  return [
    "The rest is yours to remove. Delete any EBS volume that destroy has listed with",
    `aws ec2 delete-volume --region ${region}. Then remove what bootstrap created:`,
    `${formatDestroyCommand(folder, environment)} --remove-bootstrap`,
  ].join("\n");
}

function formatDestroyCommand(folder: string, environment: string): string {
  return `  cd ${JSON.stringify(folder)} && npx palisade destroy ${environment}`;
}
