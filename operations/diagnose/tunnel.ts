/** Connects this machine to the Kubernetes API by the same route as `up`, and explains why if that fails. */
import { joinTrusted } from "../../pki/bundle";
import { AwsLookups } from "../access/aws-lookups";
import { answerOf } from "../access/handshake";
import { signOperator } from "../access/operator";
import type { Upstream } from "../access/relay";
import { findRoute, upstreamOf } from "../access/routes";
import { AwsError } from "../aws-error";
import { NOT_DEPLOYED } from "../aws-identity";
import { ExpectedError } from "../expected-error";
import type { KubernetesApi } from "../kubernetes/api";
import { explainDenials, isDenied } from "./denials";
import type { Finding, Findings } from "./finding";
import type { Subject } from "./subject";

const HANDSHAKE_MILLISECONDS = 10_000;

/** The result of an attempt to connect to the Kubernetes API. */
export interface Connection {
  readonly findings: Findings;
  /** The connection to the API. It is absent if the API could not be reached. */
  readonly api?: KubernetesApi;
}

/** The connection to the Kubernetes API that the diagnosis checks share. It is opened on first use. */
export class Tunnel {
  readonly #subject: Subject;
  #connection: Promise<Connection> | undefined;
  #upstream: Upstream | undefined;

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  open(): Promise<Connection> {
    this.#connection ??= this.#connect();
    return this.#connection;
  }

  async close(): Promise<void> {
    // The connection attempt is awaited first, because a session may still open after its check has timed out. The wait
    // is bounded, because every step of the attempt has its own timeout.
    await Promise.allSettled([this.#connection]);
    await this.#upstream?.close();
  }

  async #connect(): Promise<Connection> {
    const { config, plan } = this.#subject;
    const aws = new AwsLookups(config);
    try {
      const bundle = await aws.bundle();
      const authority = joinTrusted(bundle, "k8s");
      const route = await findRoute(plan, aws, authority);
      this.#upstream = upstreamOf(route, () => {});
      const server = await this.#upstream.place();
      const { serverName } = plan.access.kubernetes;
      const answer = await answerOf({ ...server, serverName, authority }, HANDSHAKE_MILLISECONDS);
      const how = "direct" in route ? "directly" : "through the bastion";
      if (answer !== "api") {
        const detail = typeof answer === "string" ? answer : answer.other;
        throw new ExpectedError(
          `the API does not answer ${how} (${detail}); check the load balancer's targets with aws elbv2 describe-target-health`,
        );
      }
      const target = { server, name: serverName, authority };
      return {
        findings: [{ status: "pass", summary: `this machine reaches the API ${how}` }],
        api: { ...target, client: await signOperator(bundle, target, new Date()) },
      };
    } catch (error) {
      if (!(error instanceof ExpectedError) || error instanceof AwsError) throw error;
      return { findings: await this.#explain(error.message) };
    }
  }

  async #explain(message: string): Promise<Findings> {
    const subject = this.#subject;
    if (message.includes(NOT_DEPLOYED)) return [{ status: "pending", summary: "the cluster has no secrets yet" }];
    if (message.startsWith("aws ssm start-session")) {
      return isDenied(message) ? explainDenials(subject.config, [message]) : [await this.#explainSession(message)];
    }
    // The reconcile Lambda function is asked whether the API is ready, because without an API server a working route
    // can't be distinguished from a broken one.
    const status = await subject.look().catch(() => undefined);
    const [summary = "", ...next] = message.split("; ");
    const isApiReady = status !== undefined && "apiReady" in status && status.apiReady;
    return [
      isApiReady
        ? { status: "fail", summary, next: next.join("; ") }
        : { status: "unknown", summary: "needs an API server that is ready" },
    ];
  }

  async #explainSession(message: string): Promise<Finding> {
    const subject = this.#subject;
    const [bastion] = await subject.listInstances("bastion");
    const isOffline = message.includes("TargetNotConnected");
    const { evidence = [] } = isOffline && bastion?.InstanceId ? await subject.readConsole(bastion.InstanceId) : {};
    return {
      status: isOffline && subject.isStarting(bastion?.LaunchTime) ? "pending" : "fail",
      summary: `the tunnel does not open${isOffline ? ": the bastion is not connected to Systems Manager" : ""}`,
      evidence: [{ title: "Error", lines: [message] }, ...evidence],
      next: isOffline
        ? "A new bastion needs a few minutes. Otherwise check the VPC endpoints ssm and ssmmessages, and that access.bastion.image is a current Amazon Linux AMI."
        : "Update the AWS CLI and the Session Manager plugin, and check that this machine reaches the region's ssmmessages endpoint.",
    };
  }
}
