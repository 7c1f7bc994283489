/** Checks that this machine can reach the Kubernetes API, and waits until the API is ready. */

import { request } from "node:https";
import { setTimeout as pause } from "node:timers/promises";
import type { StackConfig } from "../../config/schema/schema";
import type { Plan } from "../../model/plan";
import { joinTrustedCaCertificates } from "../../pki/bundle";
import { ExpectedError } from "../expected-error";
import { ClusterAccessLookups } from "./aws-lookups";
import type { OperatorCredentials } from "./operator";
import { findDirectOrTunnelRouteToApi, listNonBastionAccessMethods } from "./routes";
import { listMissingTunnelTools } from "./session";

/**
 * Checks that this machine will be able to reach the Kubernetes API. Rejects with `ExpectedError` if it has no direct
 * route and can't use the configured bastion or Client VPN, for example because the tunnel tools are missing. If the
 * Client VPN or an allowed network might give access, it prints these options instead of rejecting.
 */
export async function requireApiAccessMethod(
  config: StackConfig,
  plan: Plan,
  notify: (text: string) => void,
): Promise<void> {
  const hasBastion = plan.access.bastion !== undefined;
  const missing = listMissingTunnelTools();
  if (hasBastion && missing.length === 0) return;
  const install = `install ${missing.join(" and ")}`;
  const otherMethods = listNonBastionAccessMethods(plan);
  const hasVpn = plan.access.clientVpn !== undefined;
  if ((hasBastion || hasVpn) && otherMethods.length === 0 && !(await hasDirectRoute(config, plan))) {
    const fix = hasBastion ? install : "set access.bastion, since a pipeline cannot use the Client VPN";
    const cause = hasBastion ? "a tool for the bastion tunnel is not installed" : "the stack has no bastion";
    throw new ExpectedError(
      `this machine will not reach the Kubernetes API, which it needs to install the add-ons: ${cause}`,
      { next: fix },
    );
  }
  // Access from the Client VPN or from an allowed network isn't checked, because it can't be tested before the VPC
  // exists. The user only gets a notice about it.
  if (otherMethods.length > 0) {
    const methods = [...otherMethods, ...(hasBastion ? [install] : [])].join(", or ");
    notify(`This machine must reach the Kubernetes API to install the add-ons: ${methods}.`);
  }
}

/**
 * Returns whether this machine reaches the Kubernetes API directly, as a CI runner inside the VPC does. Such a machine
 * needs no tunnel tools.
 */
async function hasDirectRoute(config: StackConfig, plan: Plan): Promise<boolean> {
  const aws = new ClusterAccessLookups(config);
  try {
    return (
      "direct" in (await findDirectOrTunnelRouteToApi(plan, aws, joinTrustedCaCertificates(await aws.bundle(), "k8s")))
    );
  } catch (error) {
    if (error instanceof ExpectedError) return false;
    throw error;
  }
}

const PAUSE_MILLISECONDS = 5_000;

/**
 * Waits until the Kubernetes API is reachable from this machine and reports that it is ready. Prints the reason for the
 * wait each time it changes. Rejects with `ExpectedError` after `minutes`.
 */
export async function waitUntilApiReady(
  open: () => Promise<OperatorCredentials>,
  minutes: number,
  notify: (text: string) => void,
): Promise<void> {
  const end = Date.now() + minutes * 60_000;
  let lastProblem = "";
  for (;;) {
    const problem = await findApiProblem(open);
    if (problem === undefined) return;
    if (Date.now() > end)
      throw new ExpectedError(`gave up waiting for the Kubernetes API: ${problem} (waited ${minutes} minutes)`);
    if (problem !== lastProblem) notify(`Waiting for the Kubernetes API: ${problem}`);
    lastProblem = problem;
    await pause(PAUSE_MILLISECONDS);
  }
}

/** Returns the reason why the Kubernetes API isn't reachable or ready, or undefined if it is ready. */
async function findApiProblem(open: () => Promise<OperatorCredentials>): Promise<string | undefined> {
  try {
    const status = await requestReadyz(await open());
    return status === 200 ? undefined : `/readyz returned ${status}; check the control plane nodes`;
  } catch (error) {
    if (error instanceof ExpectedError) return error.message;
    throw error;
  }
}

/** Requests `/readyz` through the local port, and returns the HTTP status. */
function requestReadyz({ plan, authority, client }: OperatorCredentials): Promise<number | undefined> {
  const { localPort, serverName } = plan.access.kubernetes;
  return new Promise((resolve, reject) => {
    const readyzRequest = request({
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
    readyzRequest.once("response", (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    readyzRequest.once("timeout", () => readyzRequest.destroy(new Error("the request timed out")));
    readyzRequest.once("error", ({ message }) =>
      reject(new ExpectedError(`the connection failed (${message}); if this lasts, check the control plane nodes`)),
    );
    readyzRequest.end();
  });
}
