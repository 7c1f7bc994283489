/** Checks that this machine can reach the Kubernetes API, and waits until the API is ready. */

import { request } from "node:https";
import { setTimeout as pause } from "node:timers/promises";
import type { StackConfig } from "../../config/schema/schema";
import type { Plan } from "../../model/plan";
import { joinTrusted } from "../../pki/bundle";
import { ExpectedError } from "../expected-error";
import { AwsLookups } from "./aws-lookups";
import type { Operator } from "./operator";
import { findRoute, waysBesidesBastion } from "./routes";
import { missingTools } from "./session";

/**
 * Rejects with `ExpectedError` if this machine has no access method that could ever reach the Kubernetes API. If access
 * depends on the network that this machine is in, it prints the possible methods instead.
 */
export async function checkAccess(config: StackConfig, plan: Plan, tell: (text: string) => void): Promise<void> {
  const hasBastion = plan.access.bastion !== undefined;
  const missing = missingTools();
  if (hasBastion && missing.length === 0) return;
  const install = `install ${missing.join(" and ")}`;
  const others = waysBesidesBastion(plan);
  const hasVpn = plan.access.clientVpn !== undefined;
  if ((hasBastion || hasVpn) && others.length === 0 && !(await isInside(config, plan))) {
    const fix = hasBastion ? install : "set access.bastion, since a pipeline cannot use the Client VPN";
    throw new ExpectedError(
      `this machine will not reach the Kubernetes API, which it needs to install the add-ons; ${fix}`,
    );
  }
  // The other access methods are only printed, because they can't be tested before the network exists.
  if (others.length > 0) {
    const ways = [...others, ...(hasBastion ? [install] : [])].join(", or ");
    tell(`This machine must reach the Kubernetes API to install the add-ons: ${ways}.`);
  }
}

/**
 * Returns whether this machine reaches the Kubernetes API directly, as a CI runner inside the VPC does. Such a machine
 * needs no tunnel tools.
 */
async function isInside(config: StackConfig, plan: Plan): Promise<boolean> {
  const aws = new AwsLookups(config);
  try {
    return "direct" in (await findRoute(plan, aws, joinTrusted(await aws.bundle(), "k8s")));
  } catch (error) {
    if (error instanceof ExpectedError) return false;
    throw error;
  }
}

const PAUSE_MILLISECONDS = 5_000;

/**
 * Waits until the Kubernetes API reports that it is ready, and prints the reason for the wait each time it changes.
 * Rejects with `ExpectedError` after `minutes`.
 */
export async function waitForApi(
  open: () => Promise<Operator>,
  minutes: number,
  tell: (text: string) => void,
): Promise<void> {
  const end = Date.now() + minutes * 60_000;
  let told = "";
  for (;;) {
    const problem = await problemOf(open);
    if (problem === undefined) return;
    if (Date.now() > end) throw new ExpectedError(`${problem} (waited ${minutes} minutes)`);
    if (problem !== told) tell(`Waiting for the Kubernetes API: ${problem}`);
    told = problem;
    await pause(PAUSE_MILLISECONDS);
  }
}

/** Returns the reason why the Kubernetes API isn't reachable or ready, or undefined if it is ready. */
async function problemOf(open: () => Promise<Operator>): Promise<string | undefined> {
  try {
    const status = await readiness(await open());
    return status === 200 ? undefined : `/readyz returned ${status}; check the control plane nodes`;
  } catch (error) {
    if (error instanceof ExpectedError) return error.message;
    throw error;
  }
}

/** Requests `/readyz` through the local port, and returns the HTTP status. */
function readiness({ plan, authority, client }: Operator): Promise<number | undefined> {
  const { localPort, serverName } = plan.access.kubernetes;
  return new Promise((resolve, reject) => {
    const asked = request({
      host: "127.0.0.1",
      port: localPort,
      path: "/readyz",
      servername: serverName,
      ca: authority,
      cert: client.crt,
      key: client.key,
      agent: false,
      timeout: PAUSE_MILLISECONDS,
    });
    asked.once("response", (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    asked.once("timeout", () => asked.destroy(new Error("no answer in time")));
    asked.once("error", ({ message }) =>
      reject(new ExpectedError(`the connection to the API failed: ${message}; the API may still be starting`)),
    );
    asked.end();
  });
}
