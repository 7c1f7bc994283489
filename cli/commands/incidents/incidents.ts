/**
 * The `isolate` and `revoke` commands run their procedures from operations/incidents, with the stack file, local files
 * and the terminal.
 */

import { join } from "node:path";
import { parseRotation } from "../../../config/schema/keys-schema";
import { AwsLookups } from "../../../operations/access/aws-lookups";
import { type IsolateOptions as IsolateChoices, planIsolation } from "../../../operations/incidents/isolate";
import { planRevocation } from "../../../operations/incidents/revoke";
import { formatGeneration } from "../../../pki/authority-text";
import { formatJoinTokens } from "../../../pki/join-tokens";
import { loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { selectionOf } from "../../lib/options";
import { PROJECT_FOLDER } from "../../lib/root";
import { keepTalosconfig, talosconfigFile } from "../talosconfig/file";
import { type IncidentOptions, runProcedure } from "./procedure";

export type IsolateOptions = IncidentOptions & IsolateChoices;

export interface RevokeOptions extends IncidentOptions {
  readonly printAuthority?: true;
}

/** Isolates a suspect node, and keeps its disks as evidence. Returns the exit code. */
export function isolate(environment: string, name: string, options: IsolateOptions): Promise<number> {
  return runProcedure("isolate", environment, options, (deployed) =>
    planIsolation(deployed, name, options, join(PROJECT_FOLDER, ".palisade", "evidence")),
  );
}

/** Revokes all client certificates and bootstrap tokens, or only prints the Talos CA. Returns the exit code. */
export function revoke(environment: string, options: RevokeOptions): Promise<number> {
  if (options.printAuthority) return printAuthority(environment, options);
  return runProcedure("revoke", environment, options, async (deployed) =>
    planRevocation(deployed, await new AwsLookups(deployed.config).storedBundle(), {
      path: talosconfigFile(environment),
      write: (text) => keepTalosconfig(deployed.config.environment, text),
    }),
  );
}

/** Prints the Talos CA with its key, and the join tokens, as the value of `palisade:talosAuthority`. */
async function printAuthority(environment: string, options: RevokeOptions): Promise<number> {
  if (process.stdout.isTTY) {
    throw new ExpectedError(
      "--print-authority: would show a key on the screen; pipe it into pulumi config set --secret palisade:talosAuthority",
    );
  }
  const { config } = loadForOperation(selectionOf(environment, options));
  const bundle = await new AwsLookups(config).bundle();
  const generation = formatGeneration(parseRotation(config.keys?.rotation).issuing);
  process.stdout.write(
    `${bundle.certs.os.crt}${bundle.certs.os.key.trimEnd()}\n${generation}${formatJoinTokens(bundle)}`,
  );
  return ExitCode.passed;
}
