/** Runs the Pulumi CLI as the deploy role on an environment's stack, for changes that need no program. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ExportedState } from "../../model/state";
import type { LoadedEnvironment } from "../lib/environment";
import { ExpectedError } from "../lib/exit";
import { withProgress } from "../lib/terminal";
import { type DeployRoleProcessOptions, runAsDeployRole } from "../session/role-process";
import type { DeployRoleSession } from "../session/role-session";
import { StateBackend } from "./backend";

/** The Pulumi CLI, for one stack. */
export interface PulumiStack {
  exportState(): Promise<ExportedState>;
  /** Returns the exit code. */
  run(args: readonly string[]): Promise<number>;
}

/** Returns the CLI for the environment's stack. `session` is undefined if the caller is the deploy role. */
export function openPulumiStack(
  loaded: LoadedEnvironment,
  session: DeployRoleSession | undefined,
  options: Pick<DeployRoleProcessOptions, "printsToStderr"> = {},
): PulumiStack {
  const { config } = loaded;
  const { region } = config.account;
  return {
    exportState: async () => {
      const credentials = await session?.renew().catch(() => session.first);
      return await withProgress(new StateBackend(config, credentials).exportState());
    },
    run: (args) => {
      const { stack, variables } = new StateBackend(config);
      const command = ["pulumi", ...args, "--stack", stack] as const;
      return runAsDeployRole({ ...options, command, session, cluster: loaded, region, variables });
    },
  };
}

/** Replaces the stack's state. `outcome` begins the error if that fails. */
export async function importState(stack: PulumiStack, state: ExportedState, outcome: string): Promise<void> {
  // The folder is readable only by its owner, and the state's secrets stay encrypted.
  const folder = mkdtempSync(join(tmpdir(), "palisade-state-"));
  try {
    const file = join(folder, "state.json");
    writeFileSync(file, JSON.stringify(state));
    const code = await stack.run(["stack", "import", "--file", file]);
    if (code !== 0)
      throw new ExpectedError(`${outcome}, because pulumi stack import failed with exit code ${code}`, {
        next: "Pulumi's output above has the cause",
      });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
