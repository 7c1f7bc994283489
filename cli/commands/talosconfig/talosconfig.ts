/** The `talosconfig` command creates a key on this machine, and has the environment's Lambda function sign it. */
import { isIPv4 } from "node:net";
import { TALOS_ROLES, type TalosRole } from "../../../model/talos-roles";
import { joinTrusted } from "../../../pki/bundle";
import { clientCertificate } from "../../../pki/client-certificate";
import { renderTalosconfig, type TalosContext } from "../../../pki/talosconfig";
import { type LoadedEnvironment, loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { type ConfigOption, selectionOf } from "../../lib/options";
import { callersPath } from "../../lib/root";
import { shellWord, tell } from "../../lib/terminal";
import { signIn } from "../access/sign-in";
import { readBundleFile } from "../secrets/bundle-file";
import { refuseExisting, writeNewFile } from "../secrets/private-file";
import { runWithTalosctl } from "./exec";
import { keepTalosconfig } from "./file";

export interface TalosconfigOptions extends ConfigOption {
  readonly role: `os:${TalosRole}`;
  readonly hours?: string;
  readonly node: string;
  readonly exec?: string;
  readonly output?: string;
  readonly mfaDevice?: string;
  readonly mfaCode?: string;
  readonly secrets?: string;
  readonly identity?: string;
}

/** The Talos role, lifetime and node address that the user wants credentials for. */
interface Wish {
  readonly role: TalosRole;
  readonly hours: number;
  readonly address: string;
}

type Credentials = Pick<TalosContext, "authority" | "client">;

/**
 * Issues short-lived Talos credentials, and writes them to a file or runs `--exec` with them. Returns the exit code.
 */
export async function talosconfig(environment: string, options: TalosconfigOptions): Promise<number> {
  const loaded = loadForOperation(selectionOf(environment, options));
  const wish = wishOf(loaded, options);
  const { exec, output, secrets } = options;
  if (output !== undefined) refuseExisting(output);
  // The environment is copied before the sign-in, so that the user's command doesn't get the role's AWS credentials.
  const variables = { ...process.env };
  const credentials =
    secrets === undefined
      ? await (await signIn(loaded, wish.role, options)).certifyForTalos(wish.hours)
      : await fromBundle(secrets, wish, options);
  const context = { ...credentials, name: loaded.plan.prefix, address: wish.address };
  if (exec !== undefined) return await runWithTalosctl(loaded, context, exec, variables);
  const text = renderTalosconfig(context);
  if (output !== undefined) writeNewFile(output, text, { encrypted: false });
  const file = output === undefined ? keepTalosconfig(environment, text) : callersPath(output);
  tell(`${options.role} on ${environment} for ${wish.hours} h. To use it:`);
  process.stdout.write(`export TALOSCONFIG=${shellWord(file)}\n`);
  return ExitCode.passed;
}

/** Validates the options, and returns the credentials that they ask for. Throws ExpectedError with every problem. */
function wishOf({ plan }: LoadedEnvironment, options: TalosconfigOptions): Wish {
  const role = options.role.slice("os:".length) as TalosRole;
  const { mostHours } = TALOS_ROLES[role];
  const hours = Number(options.hours ?? TALOS_ROLES[role].hours);
  const nodes = plan.reconcile.target.controlPlanes;
  const address = nodes.find(({ identity }) => identity === options.node)?.address ?? options.node;
  const areHoursValid = hours > 0 && hours <= mostHours;
  const problems = [
    !areHoursValid &&
      `--hours: must be above 0 and at most ${mostHours} for ${options.role}, got ${JSON.stringify(options.hours)}; request new credentials when they expire`,
    !isIPv4(address) &&
      `--node: is not a node, got ${JSON.stringify(address)}; use ${nodes.map(({ identity }) => identity).join(", ")} or an address`,
    (options.mfaDevice === undefined) !== (options.mfaCode === undefined) &&
      "--mfa-device, --mfa-code: only one is given; give both",
    options.identity !== undefined &&
      options.secrets === undefined &&
      "--identity: has nothing to decrypt; add --secrets",
  ].filter((problem) => problem !== false);
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  return { role, hours, address };
}

/** Signs a break-glass client certificate with the Talos CA of a secrets bundle file, without AWS. */
async function fromBundle(file: string, { hours }: Wish, { identity, role }: TalosconfigOptions): Promise<Credentials> {
  const now = new Date();
  const { bundle, warnings } = await readBundleFile(file, identity, now);
  for (const warning of [...warnings, "Signed with the bundle. Nothing records this: note who used it, and why."])
    tell(warning);
  const authority = bundle.certs.os;
  return {
    authority: joinTrusted(bundle, "os"),
    client: await clientCertificate({ authority, commonName: "break-glass", organizations: [role], now, hours }),
  };
}
