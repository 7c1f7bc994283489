/**
 * Signs a user in with their own identity, through an IAM role of `access.talos`. These roles can read no key of the
 * cluster, so a Lambda function issues the user's certificates.
 */
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { IAM } from "@aws-sdk/client-iam";
import { STS } from "@aws-sdk/client-sts";
import { z } from "zod";
import { roleArnOf } from "../../../model/arns";
import { sessionPrefix } from "../../../model/talos-access";
import { listKubectlRoles, TALOS_ROLES, type TalosRole } from "../../../model/talos-roles";
import { type Credentials, createClient } from "../../../operations/aws-client";
import { AwsError } from "../../../operations/aws-error";
import { nameOf } from "../../../operations/aws-failure";
import { type Caller, requireCaller } from "../../../operations/aws-identity";
import { proofOf } from "../../../operations/certificates/identity-proof";
import {
  type Issued,
  type IssueRequest,
  KUBECTL_HOURS,
  purposeOf,
  UNREADABLE,
} from "../../../operations/certificates/issue";
import { attempt } from "../../../pki/attempt";
import type { CertificateAndKey } from "../../../pki/bundle";
import { newClientKey } from "../../../pki/client-certificate";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { connect } from "../../lib/aws/client";
import type { LoadedEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { PRIVATE_FOLDER } from "../../lib/system";
import { withProgress } from "../../lib/terminal";
import { writeNewFile } from "../secrets/private-file";
import { adoptCredentials, askForMfa, convert, type MfaOptions } from "../up/role-session";
import { FunctionFailure, invoke } from "./deployed";
import { locateFile } from "./log";

type Certified = Issued & { readonly client: CertificateAndKey };

/** A user who has assumed a role of `access.talos`, and can request client certificates for it. */
export interface User {
  certifyForTalos(hours: number): Promise<Certified>;
  certifyForKubernetes(): Promise<Certified>;
}

/**
 * Signs the user in for the Kubernetes API. Throws if the role may only use talosctl.
 *
 * @param mfa Undefined for kubectl's credential plugin, which cannot ask for an MFA code.
 */
export async function signInForKubernetes(loaded: LoadedEnvironment, role: TalosRole, mfa?: MfaOptions): Promise<User> {
  if (listKubectlRoles(loaded.config.access.talos).includes(role)) return await signIn(loaded, role, mfa, true);
  throw new ExpectedError(
    `--role: has only talosctl, got "${role}"; set access.talos.kubectl, and run ${spellCommand("up", loaded.config.environment)}`,
  );
}

/**
 * Assumes the IAM role that belongs to a role of `access.talos`, or reuses a saved session of it. Afterwards this
 * process, and the tunnels that it opens, have the role's credentials.
 */
export async function signIn(
  loaded: LoadedEnvironment,
  role: TalosRole,
  mfa: MfaOptions | undefined,
  savesSession = false,
): Promise<User> {
  const { config } = loaded;
  const { publicKey, key } = newClientKey();
  const prove = () => proofOf(createClient(STS, config.account), purposeOf(sessionPrefix(config), publicKey));
  if (config.disabledParts?.includes("talos-access")) {
    throw new ExpectedError("palisade:disabledParts: has talos-access, which issues users' certificates; remove it");
  }
  const caller = await showProgress(mfa, requireCaller(config.account));
  const file = locateFile(config.environment, role, "session");
  const minutesNeeded = mfa ? COMMAND_MINUTES : 1;
  const saved = mfa?.mfaCode === undefined ? readSession(file, caller, minutesNeeded) : undefined;
  const credentials = saved ?? (await assumeRole(loaded, role, caller, mfa, savesSession ? file : undefined));
  const person = await prove();
  adoptCredentials(credentials);
  const certify = async (wanted: Pick<IssueRequest, "api" | "hours">): Promise<Certified> => {
    const request: IssueRequest = { ...wanted, role, publicKey, person, session: await prove() };
    const issued = (await showProgress(mfa, callIssuer(loaded, request))) as Issued;
    return { ...issued, client: { crt: issued.crt, key } };
  };
  return {
    certifyForTalos: (hours) => certify({ hours }),
    certifyForKubernetes: () => certify({ api: "kubernetes", hours: KUBECTL_HOURS }),
  };
}

/**
 * Shows progress while `work` runs, except in kubectl's credential plugin (where `mfa` is undefined), which must not
 * draw on its caller's terminal.
 */
function showProgress<T>(mfa: MfaOptions | undefined, work: Promise<T>): Promise<T> {
  return mfa === undefined ? work : withProgress(work);
}

/** Invokes the Lambda function that issues users' certificates, and returns its response. */
export function callIssuer({ plan }: LoadedEnvironment, request: object): Promise<unknown> {
  const { name } = plan.talosAccess;
  return invoke(plan, name, request).catch((error: unknown) => {
    if (!(error instanceof FunctionFailure && error.message.includes(UNREADABLE))) throw error;
    throw new ExpectedError(`${name} is from another release of Palisade; run ${spellCommand("up", plan.environment)}`);
  });
}

/**
 * Assumes the IAM role for `role`, with an MFA code if needed. A session that needed a code is saved in `file`, if that
 * is given, because a code works only once. The session lasts an hour.
 */
async function assumeRole(
  { config }: LoadedEnvironment,
  role: TalosRole,
  caller: Caller,
  mfa: MfaOptions | undefined,
  file: string | undefined,
): Promise<Credentials> {
  const RoleArn = roleArnOf(config, `talos-${role}`);
  const RoleSessionName = caller.arn.split(/[/:]/).at(-1)?.padEnd(2, "_");
  const assume = (code = {}) =>
    showProgress(mfa, createClient(STS, config.account).assumeRole({ RoleArn, RoleSessionName, ...code })).then(
      (answer) => convert(answer.Credentials),
      (error: unknown) =>
        nameOf(error) === "AccessDenied" ? undefined : Promise.reject(new AwsError("sts:AssumeRole", error)),
    );
  const reject = (fix: string): never => {
    throw new ExpectedError(
      `${caller.arn} may not assume ${RoleArn}; ${fix}ask to be listed in access.talos.${role} (${spellDocs("docs/guides/access.md")})`,
    );
  };
  if (mfa?.mfaCode === undefined) {
    const session = await assume();
    if (session !== undefined) return session;
    if (!TALOS_ROLES[role].needsMfa) return reject("");
    if (caller.type !== "user") return reject("use your own sign-in with MFA, not a role assumed from it, and ");
    if (mfa === undefined)
      return reject(`enter an MFA code in ${spellCommand("kubeconfig", config.environment, "--role", role)}, or `);
    if (process.stdin.isTTY !== true) return reject("give your MFA code with --mfa-code, or ");
  }
  const mfaParameters = await askForMfa(connect(IAM, config.account), caller, mfa);
  const session = (await assume(mfaParameters)) ?? reject("try the next MFA code, or ");
  if (file === undefined) return session;
  mkdirSync(dirname(file), { recursive: true, mode: PRIVATE_FOLDER });
  rmSync(file, { force: true });
  writeNewFile(file, JSON.stringify({ ...session, caller: caller.arn }), { encrypted: false });
  return session;
}

/** How long a saved session must still be valid for a command to use it. This covers the longest `verify`. */
const COMMAND_MINUTES = 15;

const sessionSchema = z.object({
  caller: z.string(),
  accessKeyId: z.string(),
  secretAccessKey: z.string(),
  sessionToken: z.string(),
  expiration: z.coerce.date(),
});

/**
 * Returns the AWS session that is saved in `file`. Returns undefined if the session is missing, is damaged, belongs to
 * another user, or expires within `minutes`.
 */
function readSession(file: string, { arn }: Caller, minutes: number): Credentials | undefined {
  const session = attempt(() => sessionSchema.parse(JSON.parse(readFileSync(file, "utf8"))));
  return session?.caller === arn && session.expiration.getTime() > Date.now() + minutes * 60_000 ? session : undefined;
}
