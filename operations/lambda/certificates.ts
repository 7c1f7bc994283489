/**
 * Contains the handlers of the `talosconfig` and `certificate-monitor` Lambda functions.
 * components/access/talos-access.ts sets their environment variables.
 */
import { isDeepStrictEqual } from "node:util";
import { InvokeCommand, LambdaClient } from "@aws-sdk/client-lambda";
import type { Signer } from "../../pki/client-certificate";
import type { Authorities } from "../../pki/issuer";
import { asked } from "../aws-call";
import { createClient } from "../aws-client";
import { runDailyCheck } from "../certificates/daily-check";
import { provenBy } from "../certificates/identity-proof";
import type { Finding } from "../certificates/inspect";
import { issue } from "../certificates/issue";
import { createKmsSigner } from "../certificates/kms-signer";
import { toStandardOutput as log } from "../log";
import { directly } from "../reach";
import { bundleAt, job, variable } from "./job";

const HEALTH = { request: "health" };

/**
 * Handles an invocation of the `talosconfig` Lambda function, which issues a client certificate or relays a health
 * request.
 */
export function talosconfig(payload: unknown): Promise<unknown> {
  if (isDeepStrictEqual(payload, HEALTH)) return job(relayHealthCheck);
  return job(() =>
    issue(payload, {
      rolePrefix: variable("ROLE_PREFIX"),
      signer: kmsSigner(),
      authorities: knownAuthorities(),
      kubectlRoles: variable("KUBECTL_ROLES").split(","),
      readBundle: () => bundleAt(variable("BUNDLE_ARN")),
      provenBy: (proof, purpose) => provenBy(proof, purpose, variable("AWS_REGION")),
      log,
    }),
  );
}

/**
 * Invokes the reconcile Lambda function's health check and returns its response. The `status` command needs this relay
 * for users who may not invoke the reconcile Lambda function themselves.
 */
async function relayHealthCheck(): Promise<unknown> {
  const command = new InvokeCommand({ FunctionName: variable("RECONCILE_FUNCTION"), Payload: JSON.stringify(HEALTH) });
  const { FunctionError, Payload } = await asked("inspect", undefined, "lambda:InvokeFunction", () =>
    createClient(LambdaClient, {}, { attempts: 1, idleSeconds: 110 }).send(command),
  );
  const answer = JSON.parse(Payload?.transformToString() ?? "{}") as { readonly errorMessage?: string };
  if (FunctionError !== undefined) throw new Error(answer.errorMessage);
  return answer;
}

/** Handles an invocation of the `certificate-monitor` Lambda function, which runs the daily certificate check. */
export function certificateMonitor(): Promise<readonly Finding[]> {
  return job(() =>
    runDailyCheck({
      environment: variable("ENVIRONMENT"),
      region: variable("AWS_REGION"),
      warningDays: Number(variable("WARNING_DAYS")),
      controlPlaneCount: Number(variable("CONTROL_PLANE_COUNT")),
      authorities: knownAuthorities(),
      fingerprints: variable("CA_FINGERPRINTS"),
      signer: kmsSigner(),
      reach: directly,
      log,
    }),
  );
}

function knownAuthorities(): Authorities {
  return JSON.parse(variable("AUTHORITIES")) as Authorities;
}

function kmsSigner(): Signer {
  return createKmsSigner(variable("ISSUER"), variable("SIGNER_ARN"), log);
}
