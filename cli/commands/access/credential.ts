/**
 * The `cluster-access credential` command is the credential plugin that a kubeconfig runs before each call to the
 * Kubernetes API.
 */

import { X509Certificate } from "node:crypto";
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import type { TalosRole } from "../../../model/talos-roles";
import { AwsLookups } from "../../../operations/access/aws-lookups";
import { type Listener, openLocalPort } from "../../../operations/access/local-port";
import { type Operator, openAsOperator } from "../../../operations/access/operator";
import { attempt } from "../../../pki/attempt";
import { splitCertificates } from "../../../pki/issuer";
import { spellCommand } from "../../../policy/spelling";
import { type EnvironmentSelection, type LoadedEnvironment, loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { PRIVATE_FILE } from "../../lib/system";
import { tell } from "../../lib/terminal";
import { createListener } from "./listener";
import { locateFile, logFile } from "./log";

/** The time limit for connecting to the API. client-go gives a request 32 s, and that includes this command. */
const LONGEST_SECONDS = 20;

/**
 * Opens the local port to the Kubernetes API, and prints an ExecCredential with a client certificate. Returns the exit
 * code. A failure is cached for a few seconds, during which further calls fail at once.
 */
export async function credential(selection: EnvironmentSelection, role?: TalosRole): Promise<number> {
  const { environment } = selection;
  const file = locateFile(environment, role, "refusal");
  const refusal = rememberedRefusal(file);
  if (refusal !== undefined) throw new ExpectedError(refusal);
  const listener = createListener(environment);
  try {
    const loaded = loadForOperation(selection);
    const { authority, client, until } = await Promise.race([
      role === undefined ? openAsOperator(loaded, listener) : openAsUser(loaded, role, listener),
      timeout(environment),
    ]);
    if (isKubeconfigOutdated(authority)) {
      const command = spellCommand("kubeconfig", environment, ...(role ? ["--role", role] : []));
      tell(`The CAs of ${environment} have changed; write this kubeconfig again with ${command}`);
    }
    process.stdout.write(
      `${JSON.stringify({
        apiVersion: "client.authentication.k8s.io/v1",
        kind: "ExecCredential",
        status: {
          expirationTimestamp: until.toISOString(),
          clientCertificateData: client.crt,
          clientKeyData: client.key,
        },
      })}\n`,
    );
    return ExitCode.passed;
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    listener.log(message);
    // Caching the failure is optional. If the file can't be written, the caller still gets the error, and the next call
    // runs into the problem again.
    attempt(() => writeFileSync(file, message, { mode: PRIVATE_FILE }));
    throw error;
  }
}

/**
 * Gets a client certificate with the user's own identity, and opens the local port to the Kubernetes API. No
 * certificate is cached, so the key never reaches the disk, and neither `revoke` nor a new CA locks anybody out.
 */
async function openAsUser(loaded: LoadedEnvironment, role: TalosRole, listener: Listener): Promise<Operator> {
  const { signInForKubernetes } = require("./sign-in") as typeof import("./sign-in");
  const { config, plan } = loaded;
  const { authority, client } = await (await signInForKubernetes(loaded, role)).certifyForKubernetes();
  await openLocalPort({ plan, aws: new AwsLookups(config), authority, listener });
  return { plan, authority, client, until: new Date(new X509Certificate(client.crt).validTo) };
}

/**
 * Returns whether the calling kubeconfig trusts other CAs than the cluster's current ones, which includes a CA that was
 * dropped. client-go passes the kubeconfig's CAs in `KUBERNETES_EXEC_INFO`.
 */
function isKubeconfigOutdated(authority: string): boolean {
  const data = /"certificate-authority-data":"([^"]+)"/.exec(process.env["KUBERNETES_EXEC_INFO"] ?? "")?.[1];
  if (data === undefined) return false;
  const normalize = (pem: string): string => splitCertificates(pem).toSorted().join();
  return normalize(Buffer.from(data, "base64").toString()) !== normalize(authority);
}

/**
 * Returns a promise that rejects when the time limit for connecting is over. The timers don't keep the process alive,
 * and they end the process if something else still keeps it alive.
 */
function timeout(environment: string): Promise<never> {
  return new Promise((_, reject) => {
    setTimeout(() => {
      const what = `could not connect to the Kubernetes API within ${LONGEST_SECONDS} s`;
      reject(new ExpectedError(`${what}; read ${logFile(environment)}, and try again`));
      setTimeout(() => process.exit(), 100).unref();
    }, LONGEST_SECONDS * 1000).unref();
  });
}

/**
 * How long a failure to get a credential is cached. Without a credential, client-go runs the plugin again for each
 * request, and kubectl sends six requests. The time is short enough to be over when the user has fixed the problem and
 * tries again.
 */
const REMEMBERED_MILLISECONDS = 10_000;

/** Deletes the credential plugin's cached failure, so that its next call tries to connect again. */
export function forgetRefusal(environment: string, role: TalosRole | undefined): void {
  rmSync(locateFile(environment, role, "refusal"), { force: true });
}

/** Returns the message of the credential plugin's last failure, or undefined if there is no recent failure. */
function rememberedRefusal(file: string): string | undefined {
  const written = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - written > REMEMBERED_MILLISECONDS) return undefined;
  return readFileSync(file, "utf8");
}
