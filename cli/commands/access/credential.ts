/** `cluster-access credential`: kubeconfigs run it before each call to the API. */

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

/** client-go gives a request 32 s, and that includes this command. */
const LONGEST_SECONDS = 20;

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
    // If the file can't be written, the caller still gets the refusal, and the next call finds the problem again.
    attempt(() => writeFileSync(file, message, { mode: PRIVATE_FILE }));
    throw error;
  }
}

/** No certificate is cached, so the key never reaches the disk, and `revoke` and a new CA lock nobody out. */
async function openAsUser(loaded: LoadedEnvironment, role: TalosRole, listener: Listener): Promise<Operator> {
  const { signInForKubernetes } = require("./sign-in") as typeof import("./sign-in");
  const { config, plan } = loaded;
  const { authority, client } = await (await signInForKubernetes(loaded, role)).certifyForKubernetes();
  await openLocalPort({ plan, aws: new AwsLookups(config), authority, listener });
  return { plan, authority, client, until: new Date(new X509Certificate(client.crt).validTo) };
}

/** Also if it still trusts a CA that was dropped. client-go sets the variable. */
function isKubeconfigOutdated(authority: string): boolean {
  const data = /"certificate-authority-data":"([^"]+)"/.exec(process.env["KUBERNETES_EXEC_INFO"] ?? "")?.[1];
  const sort = (pem: string): string => splitCertificates(pem).toSorted().join();
  return data !== undefined && sort(Buffer.from(data, "base64").toString()) !== sort(authority);
}

/** Only ever rejects. Its timers don't keep the process alive, and end it if something else still does. */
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
 * How long a refusal is remembered. Without a credential client-go asks again for each of its requests, and kubectl makes six of them. Short enough to
 * be over when somebody has fixed the problem and tries again.
 */
const REMEMBERED_MILLISECONDS = 10_000;

export function forgetRefusal(environment: string, role: TalosRole | undefined): void {
  rmSync(locateFile(environment, role, "refusal"), { force: true });
}

function rememberedRefusal(file: string): string | undefined {
  const written = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - written > REMEMBERED_MILLISECONDS) return undefined;
  return readFileSync(file, "utf8");
}
