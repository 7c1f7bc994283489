/** Lists every command that `npm run test:sandbox` runs, and runs them in order. */

export interface Step {
  readonly name: string;
  /** A line for the shell, in the project's folder. */
  readonly command: string;
  /** True if the step changes nothing in AWS, and there is no environment to diagnose yet. */
  readonly isLocal?: true;
  /** True if the test continues after this step has failed, because `backup` and `rebuild` do not depend on it. */
  readonly mayFail?: true;
  /** The step that runs once if this one fails. If it passes, the test continues. */
  readonly retry?: Step;
}

export interface StepResult {
  readonly name: string;
  readonly status: "passed" | "failed" | "interrupted" | "not run";
  readonly seconds?: number;
  /** Why the step has not run. */
  readonly reason?: string;
  /** What a failed or interrupted step printed, and what `diagnose` printed afterwards. */
  readonly output?: string;
  readonly diagnosis?: string;
}

export interface Target {
  readonly environment: string;
  readonly account: string;
  readonly region: string;
}

/** Runs a step's command, and presses Ctrl-C in it when `interruption` is aborted. */
export type Shell = (
  step: Step,
  interruption?: AbortSignal,
) => Promise<{ readonly code: number | null; readonly output: string }>;

/** Returns the steps before `destroy`. Those up to `kubectl` follow docs/guides/getting-started.md. */
export function listSteps({ environment, account, region }: Target): readonly Step[] {
  // npx puts palisade on PATH. A second npx would start it with sh, which on Debian doesn't pass Ctrl-C on.
  const asDeployRole = `npx palisade shell ${environment} -- palisade`;
  const kubeconfig = `.palisade/cluster-access/${environment}.admin.kubeconfig`;
  const identity = `identities/${environment}/snapshots.txt`;
  const up = `npx palisade up ${environment} --yes`;
  return [
    {
      name: "install",
      // Without a repository of its own, `init` would write its workflows into one that contains the folder.
      command:
        'git init --quiet && npm pack --loglevel=warn "$CHECKOUT" && npm install --prefix . --save-exact ./palisade-*.tgz',
      isLocal: true,
    },
    {
      name: "init",
      command: `npx palisade init ${environment} --account ${account} --region ${region} --example --identity-center-requires-mfa`,
      isLocal: true,
    },
    { name: "preview", command: `npx palisade preview ${environment}`, isLocal: true },
    { name: "bootstrap", command: `npx palisade bootstrap ${environment} --yes` },
    { name: "up", command: up, retry: { name: "up-again", command: `${up} --refresh` } },
    { name: "kubeconfig", command: `npx palisade kubeconfig ${environment} --role admin`, mayFail: true },
    {
      name: "kubectl",
      command: `kubectl --kubeconfig ${kubeconfig} --namespace hello rollout status deployment/hello --timeout 5m`,
      mayFail: true,
    },
    { name: "verify", command: `${asDeployRole} verify ${environment}`, mayFail: true },
    { name: "backup", command: `${asDeployRole} backups ${environment} --now --test` },
    {
      name: "rebuild",
      command: `${asDeployRole} rebuild ${environment} --identity ${identity} --replace-running --yes`,
    },
    { name: "second-up", command: `${up} --expect-no-changes` },
  ];
}

/**
 * Runs the steps until one is interrupted, or fails without `mayFail` or a `retry` that passes. Once `up` has started,
 * `destroy` runs whatever happens, and is not interrupted. `skipped` has the reason for each step that must not run.
 */
export async function runSteps(
  target: Target,
  shell: Shell,
  skipped: Readonly<Record<string, string>>,
  interruption?: AbortSignal,
): Promise<readonly StepResult[]> {
  const diagnose = { name: "diagnose", command: `npx palisade diagnose ${target.environment}` };
  const destroy = { name: "destroy", command: `npx palisade destroy ${target.environment} --yes` };
  const run: Shell = (step, signal) => shell(step, signal).catch((error) => ({ code: null, output: String(error) }));

  async function runStep(step: Step, signal?: AbortSignal): Promise<StepResult> {
    const start = performance.now();
    const { code, output } = await run(step, signal);
    const result = { name: step.name, seconds: Math.round((performance.now() - start) / 1000) };
    if (code === 0 && !signal?.aborted) return { ...result, status: "passed" };
    const status = signal?.aborted ? "interrupted" : "failed";
    if (step.isLocal) return { ...result, status, output };
    return { ...result, status, output, diagnosis: (await run(diagnose)).output };
  }

  const results: StepResult[] = [];
  let endReason: string | undefined;
  for (const step of listSteps(target)) {
    const reason = skipped[step.name] ?? endReason;
    if (reason) {
      results.push({ name: step.name, status: "not run", reason });
      continue;
    }
    let result = await runStep(step, interruption);
    // Ctrl-C during `diagnose` leaves the step's status at "failed".
    if (result.status === "failed" && step.retry && !interruption?.aborted) {
      results.push(result);
      result = await runStep(step.retry, interruption);
    }
    results.push(result);
    if (isUnsuccessful(result) && (!step.mayFail || interruption?.aborted)) endReason = `after ${result.name}`;
  }
  results.push(
    hasStarted(results, "up") ? await runStep(destroy) : { name: "destroy", status: "not run", reason: "no up" },
  );
  return results;
}

export function isUnsuccessful({ status }: StepResult): boolean {
  return status === "failed" || status === "interrupted";
}

export function hasStarted(results: readonly StepResult[], step: string): boolean {
  return results.some(({ name, status }) => name === step && status !== "not run");
}
