/** `cluster-access credential`: kubeconfigs run it before each call to the API. */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openAsOperator } from "../../../operations/access/operator";
import { type EnvironmentSelection, loadEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { PROJECT_FOLDER } from "../../lib/root";
import { PRIVATE_FILE } from "../../lib/system";
import { createListener } from "./listener";
import { AccessLog, FOLDER, logFile } from "./log";

/** client-go gives a request 32 s, and that includes this command. */
const LONGEST_SECONDS = 20;

export async function credential(selection: EnvironmentSelection): Promise<number> {
  const { environment } = selection;
  const refusal = rememberedRefusal(environment);
  if (refusal !== undefined) throw new ExpectedError(refusal);
  const log = new AccessLog(environment, "credential");
  try {
    const { client, until } = await Promise.race([
      openAsOperator(loadEnvironment(selection), createListener(selection.environment, log)),
      timeout(environment),
    ]);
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
    log.write(message);
    rememberRefusal(environment, message);
    throw error;
  }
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

function fileOf(environment: string): string {
  return join(PROJECT_FOLDER, FOLDER, `${environment}.refusal`);
}

function rememberedRefusal(environment: string): string | undefined {
  const file = fileOf(environment);
  const written = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - written > REMEMBERED_MILLISECONDS) return undefined;
  return readFileSync(file, "utf8");
}

/** If the file can't be written, the next call finds the problem again by itself. */
function rememberRefusal(environment: string, message: string): void {
  try {
    writeFileSync(fileOf(environment), message, { mode: PRIVATE_FILE });
  } catch {
    // Not worth a separate error: the caller gets the refusal.
  }
}
