/** What handlers of scheduled functions share. */
import { GetSecretValueCommand, SecretsManagerClient } from "@aws-sdk/client-secrets-manager";
import type { SecretsBundle } from "../../pki/bundle";
import { readBundle } from "../../pki/bundle-yaml";
import { spellCommand } from "../../policy/spelling";
import { asked } from "../aws-call";
import { createClient } from "../aws-client";
import { StepError } from "../step-error";

/** Lambda logs only the message of an error, so this adds the step and what to do. */
export async function job<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof StepError ? new Error(`${error.step}: ${error.message}; ${error.next}`) : error;
  }
}

export function variable(name: string): string {
  const value = process.env[name] ?? "";
  if (value === "")
    throw new StepError("target", undefined, `the variable ${name} is empty`, `run ${spellCommand("up")}`);
  return value;
}

export async function bundleAt(arn: string): Promise<SecretsBundle> {
  const { SecretString = "" } = await asked("read-configuration", undefined, "secretsmanager:GetSecretValue", () =>
    createClient(SecretsManagerClient).send(new GetSecretValueCommand({ SecretId: arn })),
  );
  const read = readBundle(SecretString, new Date());
  if ("bundle" in read) return read.bundle;
  const problems = read.problems.map(({ path, message }) => `${path} ${message}`).join(", ");
  throw new StepError(
    "read-configuration",
    undefined,
    `${arn}: ${problems}`,
    `run ${spellCommand("up")} to write it again`,
  );
}
