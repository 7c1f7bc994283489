/**
 * Connects this machine to a deployed environment: it invokes the environment's Lambda functions, and opens connections
 * to its nodes.
 */

import { GetFunctionCommand, InvokeCommand, LambdaClient } from "@aws-sdk/client-lambda";
import {
  CLUSTER_TARGET_VARIABLE,
  type ClusterTarget,
  ClusterTargetError,
  parseClusterTarget,
} from "../../model/control-plane/cluster-target";
import type { Plan } from "../../model/plan";
import { createClient } from "../aws-client";
import { retryUntilVisible } from "../aws-error";
import { nameOf } from "../aws-failure";
import { callDeployed, requireAccount } from "../aws-identity";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import type { Log } from "../log";
import type { Reach } from "../reach";
import { AwsCloud } from "../reconcile/aws-cloud";
import { Session } from "../reconcile/session";
import { openReach } from "./reach";
import { API_PORT } from "./routes";

/**
 * Opens a deployed environment for a command that runs on this machine. Call `close` on the result to end its tunnels.
 * Rejects with `ExpectedError` if the environment isn't deployed or the credentials are for another account.
 */
export async function openDeployed(
  loaded: Pick<Deployed, "config" | "plan">,
  log: Log,
  tell: (text: string) => void,
): Promise<Deployed & { close(): Promise<void> }> {
  const { plan } = loaded;
  const target = await deployedTarget(plan);
  if (target.markerBucket !== plan.reconcile.target.markerBucket) {
    throw new ExpectedError(
      `the credentials are not for account ${plan.account.id}; check aws sts get-caller-identity`,
    );
  }
  const { reach, close } = connectToNodes(loaded, log);
  const dependencies = { cloud: new AwsCloud(target), reach, log };
  return {
    ...loaded,
    target,
    dependencies,
    session: () => Session.open(target, dependencies),
    invoke: (name, payload) => invokeFunction(plan, name, payload ?? {}, tell),
    close,
  };
}

/**
 * Returns a `reach` function that finds the endpoint for a node's port, and a `close` function that ends its tunnels.
 * If no route works, `reach` returns the node's own address instead of rejecting, so that the node counts as not
 * answering, because it may be the node that is down. Each distinct reason is logged at most once.
 */
export function connectToNodes(
  loaded: Pick<Deployed, "config" | "plan">,
  log: Log,
): { readonly reach: Reach; close(): Promise<void> } {
  const way = openReach(loaded);
  const told = new Set<string>();
  // A failure is not logged for an address that was reached before, because `revoke` and `rebuild` restart the nodes'
  // APIs.
  const reached = new Set<string>();
  const reach = async (host: string, port: number) => {
    const address = `${host}:${port}`;
    try {
      const server = await (port === API_PORT ? way.api() : way.reach(host, port));
      reached.add(address);
      return server;
    } catch (error) {
      const { message } = error as Error;
      if (!told.has(message) && !reached.has(address)) log({ step: "connect", what: `a node is down, or ${message}` });
      told.add(message);
      return { host, port };
    }
  };
  return { reach, close: way.close };
}

/**
 * Returns the description of the cluster that the last `pulumi up` stored in an environment variable of the reconcile
 * Lambda function.
 */
export async function deployedTarget({ account, reconcile: { name } }: Plan): Promise<ClusterTarget> {
  const lambda = createClient(LambdaClient, account);
  const { Configuration } = await callDeployed(
    account,
    `lambda:GetFunction of ${name}`,
    lambda.send(new GetFunctionCommand({ FunctionName: name })),
  );
  requireAccount(account.id, Configuration?.FunctionArn);
  try {
    return parseClusterTarget(Configuration?.Environment?.Variables?.[CLUSTER_TARGET_VARIABLE]);
  } catch (error) {
    throw error instanceof ClusterTargetError ? new ExpectedError(`${name}: ${error.message}`) : error;
  }
}

const THROTTLED_MILLISECONDS = 60_000;

/** The error for a Lambda function that was invoked successfully, but whose code failed. */
export class FunctionFailure extends ExpectedError {}

/**
 * Invokes a Lambda function synchronously and returns its parsed response. The function runs at most once, because only
 * invocations that Lambda rejected without running them are retried.
 */
export async function invokeFunction(
  { account }: Plan,
  name: string,
  payload: object,
  tell: (text: string) => void,
): Promise<unknown> {
  // Lambda responds only when the function ends, after at most 900 s. The requests "look" and "health" get a shorter
  // timeout, because they only read and take seconds.
  const isQuick = "request" in payload && ["look", "health"].includes(String(payload.request));
  const lambda = createClient(LambdaClient, account, { attempts: 1, idleSeconds: isQuick ? 120 : 930 });
  const command = new InvokeCommand({ FunctionName: name, Payload: JSON.stringify(payload) });
  let isWaiting = false;
  // Lambda rejects invocations, without running them, while it reactivates a function that was idle for weeks, and
  // while the account's concurrency is used up. Throttling is retried only briefly, because with a reserved concurrency
  // of 0 it never ends.
  const start = Date.now();
  const shouldWait = (error: unknown): boolean => {
    if (nameOf(error) === "TooManyRequestsException") return Date.now() - start < THROTTLED_MILLISECONDS;
    if (!["ResourceNotReadyException", "ResourceConflictException"].includes(nameOf(error))) return false;
    if (!isWaiting) tell(`Waiting for Lambda to activate ${name}, which can take minutes.`);
    isWaiting = true;
    return true;
  };
  const { FunctionError, Payload } = await callDeployed(
    account,
    `lambda:InvokeFunction of ${name}`,
    retryUntilVisible(() => lambda.send(command), shouldWait, 600),
  );
  const answer: unknown = JSON.parse(Payload?.transformToString() ?? "null");
  if (FunctionError === undefined) return answer;
  throw new FunctionFailure(`${name}: ${(answer as { readonly errorMessage: string }).errorMessage}`);
}
