/**
 * Changes a cluster's only control plane node in place: first a backup, then the machine configuration, and then the
 * EC2 instance. In this order, the instance's tag never has the digest of a configuration that the node doesn't run
 * yet.
 */
import * as ec2 from "@pulumi/aws/ec2";
import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import { listRejections } from "../../model/change/compare";
import { describePlan, type Instance, resolveImage } from "../../model/change/configuration";
import { SKIP_BACKUP } from "../../model/change/instance-effects";
import { type ClusterStatus, parseClusterStatus } from "../../model/control-plane/cluster-target";
import { problemText } from "../../model/control-plane/roll";
import { type NodeReport, nodeReportSchema } from "../../model/control-plane/single-node";
import { defined } from "../../model/defined";
import type { Plan } from "../../model/plan";
import { spellDocs } from "../../policy/spelling";
import { refusal } from "../nodes/imported-secrets";
import { findImage } from "../nodes/instance";
import { configurationDigests } from "../nodes/machine-configs";

/** The environment variable that skips the backup, for a change that repairs a node which can't be backed up. */
export { SKIP_BACKUP };

const PAUSE_MILLISECONDS = 5_000;
/**
 * How long a failing step is retried. This covers the delay until new IAM permissions of the Lambda function apply, and
 * a node that is just starting.
 */
const PATIENCE_MINUTES = 3;
/**
 * How long the run waits for the node to come back from a reboot. EC2 forces a reboot after four minutes, and the node
 * may have to pull images.
 */
const REBOOT_MINUTES = 15;
const UNCHANGED = "the control plane node was not changed";

type Step = "inspect" | "backup" | "apply";

interface Start {
  readonly plan: Plan;
  readonly opts: pulumi.InvokeOptions;
  readonly running: Instance;
  readonly talos: string | undefined;
  readonly ami: string;
  readonly hasNewDigest: boolean;
  readonly skipBackup: boolean;
}

/** Updates a cluster's only control plane node in place, through the `reconcile` Lambda function. */
export class SingleNode {
  private readonly start: Start;

  private constructor(start: Start) {
    this.start = start;
  }

  /**
   * Returns an updater if the cluster has one configured control plane node and the plan keeps one, and otherwise
   * undefined. Throws a RunError for changes that can't be made in place.
   */
  static async open(
    plan: Plan,
    status: ClusterStatus,
    opts: pulumi.InvokeOptions,
    skipBackup = false,
  ): Promise<SingleNode | undefined> {
    const { controlPlane } = plan;
    const [node, ...others] = status.controlPlanes;
    if (controlPlane.nodes.length > 1 || others.length + status.extraMembers.length > 0) return undefined;
    if (node?.instance === undefined) return undefined;
    const [instance, ami] = await Promise.all([
      ec2.getInstance({ instanceId: node.instance }, opts),
      findImage(controlPlane.image, controlPlane.architecture, opts),
    ]);
    const running = {
      name: `control-plane-${node.identity}`,
      place: instance.privateIp,
      image: instance.ami,
      instanceType: instance.instanceType,
      volumeGiB: instance.rootBlockDevices[0]?.volumeSize,
    };
    const hasNewDigest = node.configuration !== configurationDigests(plan.machines)[node.identity];
    const single = new SingleNode({ plan, opts, running, talos: status.talos, ami, hasNewDigest, skipBackup });
    // A failed inspection is tolerated here, because the Lambda function of Palisade 0.1.0 (commit 27369fb) rejects the
    // request. `change` checks again after the Lambda function has been updated.
    const report = await single.ask("inspect");
    single.check(typeof report === "string" ? undefined : report, "nothing was changed");
    // A node in maintenance mode needs no update in place, because it gets the stored configuration from the `rebuild`
    // command.
    return node.state === "waiting" ? undefined : single;
  }

  /**
   * Backs up etcd and applies the new machine configuration, where the change needs them, and returns the resource that
   * the instance must depend on. `configs` are the resources that store the new machine configuration.
   */
  async change(reconcile: pulumi.Resource, configs: readonly pulumi.Resource[]): Promise<pulumi.Resource> {
    await Promise.all([reconcile, ...configs].map(({ urn }) => new Promise((resolve) => urn.apply(resolve))));
    const { hasNewDigest } = this.start;
    const report = await this.repeat("inspect", UNCHANGED, PATIENCE_MINUTES, ({ configuration }) =>
      hasNewDigest && configuration === "unknown"
        ? "Talos does not answer; start the instance, or change only controlPlane.instanceType"
        : undefined,
    );
    this.check(report, UNCHANGED);
    if (this.needsBackup(report)) {
      await pulumi.log.info("backing up etcd before the only control plane node restarts");
      await this.repeat(
        "backup",
        `${UNCHANGED}, because the backup failed (${SKIP_BACKUP}=true skips it)`,
        PATIENCE_MINUTES,
      );
    }
    if (!hasNewDigest && report.configuration !== "outdated") return reconcile;
    await pulumi.log.info("applying the machine configuration; the Kubernetes API is down while the node reboots");
    await this.repeat("apply", "the machine configuration was not applied", PATIENCE_MINUTES);
    await this.repeat(
      "inspect",
      `the control plane node did not come back (${spellDocs("docs/guides/upgrades.md#a-single-node")})`,
      REBOOT_MINUTES,
      describeWait,
    );
    return reconcile;
  }

  private needsBackup(report: NodeReport | undefined): boolean {
    const { hasNewDigest, plan, running } = this.start;
    const hasNewType = running.instanceType !== plan.controlPlane.instanceType;
    return (hasNewDigest || hasNewType || report?.configuration === "outdated") && !this.start.skipBackup;
  }

  private check(report: NodeReport | undefined, outcome: string): void {
    const { ami, hasNewDigest, plan, running, skipBackup, talos } = this.start;
    const settings = defined({
      ...report?.fixed,
      "talos.version": talos,
      "talos.image": running.image,
      "controlPlane.volume.sizeGiB": running.volumeGiB,
    });
    const configuration = hasNewDigest || report?.configuration === "outdated" ? "outdated" : undefined;
    const deployed = { settings, controlPlane: [{ ...running, configuration }] };
    const planned = resolveImage(describePlan(plan, false), ami);
    const problems = listRejections(deployed, planned, skipBackup ? ["backups"] : []);
    if (problems.length > 0) throw refusal([`${outcome}:`, ...problems].join("\n  "));
  }

  /**
   * Repeats a step until it succeeds and `findProblem` finds no problem. After `minutes`, throws an error that starts
   * with `outcome`.
   */
  private async repeat(
    step: Step,
    outcome: string,
    minutes: number,
    findProblem?: (report: NodeReport) => string | undefined,
  ): Promise<NodeReport> {
    const end = Date.now() + minutes * 60_000;
    for (;;) {
      const answer = await this.ask(step);
      const problem = typeof answer === "string" ? answer : findProblem?.(answer);
      if (typeof answer !== "string" && problem === undefined) return answer;
      if (Date.now() >= end) throw refusal(`${outcome}: ${problem}`);
      await pulumi.log.info(`waiting for the control plane node: ${problem}`, undefined, undefined, true);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLISECONDS));
    }
  }

  /**
   * Runs one step in the `reconcile` Lambda function. Returns its report on the node, or a string with the reason for a
   * failure.
   */
  private async ask(step: Step): Promise<NodeReport | string> {
    const { plan, opts } = this.start;
    const input = JSON.stringify({ request: "single-node", step });
    try {
      const { result } = await lambda.getInvocation({ functionName: plan.reconcile.name, input }, opts);
      const report = nodeReportSchema.safeParse(JSON.parse(result));
      if (report.success) return report.data;
      const { problem } = parseClusterStatus(result);
      return problem === undefined ? "the function did not report on the node" : problemText(problem);
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (message.includes("Resource monitor is terminating")) throw error;
      return message;
    }
  }
}

function describeWait({ configuration, apiReady }: NodeReport): string | undefined {
  if (configuration === "unknown") return "Talos does not answer";
  if (configuration === "outdated") return "it has not rebooted";
  return apiReady ? undefined : "its API server is not ready";
}
