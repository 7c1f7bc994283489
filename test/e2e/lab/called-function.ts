/** Calls the function reconcile as Lambda does, with real nodes. The lab answers for AWS, except where a test changes the answer. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  CLUSTER_TARGET_ENV_VARIABLE,
  type ClusterStatus,
  type ClusterTarget,
  parseClusterStatus,
} from "../../../model/control-plane/cluster-target";
import { buildLambdaBundle } from "../../../operations/bundle";
import { answerFrom } from "../../rigs/aws-api/answers";
import { AwsApi } from "../../rigs/aws-api/aws-api";
import type { CloudFacts, InstanceFacts } from "../../rigs/aws-api/cloud-facts";
import { type FunctionResult, runFunction } from "../../rigs/aws-api/function-run";
import type { LabCluster } from "../../rigs/lab/lab-cluster";

const MINUTE = 60_000;

export class CalledFunction {
  readonly cluster: LabCluster;
  /** Console outputs that replace the nodes' own, by control plane. */
  readonly consoles = new Map<string, string>();
  /** Instances that their group may terminate. */
  readonly released: string[] = [];
  readonly leaving: string[] = [];
  /** Other changes in Auto Scaling. */
  readonly scaling: string[] = [];
  /** The `surge` of the pool of the leaving instances, whose group has eight nodes. */
  surge: number | undefined;
  rollout: ReturnType<Required<CloudFacts>["rollout"]>;
  /** How much older the instances appear. */
  minutesOlder = 0;
  /** Identities of the planned control planes. */
  planned: string;
  readonly #bundle: string;
  readonly #socket: string;
  #aws: AwsApi | undefined;

  private constructor(cluster: LabCluster, planned: string) {
    this.cluster = cluster;
    this.planned = planned;
    this.#bundle = join(cluster.lab.folder, "reconcile.js");
    this.#socket = join(cluster.lab.folder, "aws");
  }

  static async of(cluster: LabCluster, planned: string): Promise<CalledFunction> {
    const called = new CalledFunction(cluster, planned);
    writeFileSync(called.#bundle, buildLambdaBundle());
    called.#aws = await AwsApi.start(answerFrom(called.#facts()), called.#socket);
    return called;
  }

  async stop(): Promise<void> {
    await this.#aws?.stop();
  }

  get target(): ClusterTarget {
    const { target } = this.cluster.planned;
    const controlPlanes = target.controlPlanes.filter(({ identity }) => this.planned.includes(identity));
    const batches = this.surge === undefined ? {} : { surgeByPool: { general: this.surge } };
    return { ...target, controlPlanes, autoHeal: true, ...batches };
  }

  /** `killAt`: kills the process when its log has this step of a control plane, such as "configure begins". */
  async run(payload: object, killAt?: string): Promise<FunctionResult> {
    return await runFunction({
      bundle: this.#bundle,
      payload,
      variables: { [CLUSTER_TARGET_ENV_VARIABLE]: JSON.stringify(this.target) },
      aws: this.#socket,
      timeout: 60,
      inside: (program, args) => this.cluster.lab.inside(program, args),
      onLog: (line, kill) => {
        const { step, what } = JSON.parse(line) as { readonly step: string; readonly what: string };
        if (`${step} ${what}` === killAt) kill();
      },
    });
  }

  async answer(payload: object): Promise<ClusterStatus> {
    const { answer, error } = await this.run(payload);
    if (error !== undefined) throw new Error(`${error.type}: ${error.message}`);
    return parseClusterStatus(JSON.stringify(answer));
  }

  /** Calls it until `isDone`, as `pulumi up` does. */
  async until(isDone: (status: ClusterStatus) => boolean, seconds = 10): Promise<ClusterStatus> {
    const end = Date.now() + 8 * MINUTE;
    for (;;) {
      const status = await this.answer({ request: "reconcile", seconds, scaleDown: true });
      if (isDone(status)) return status;
      if (Date.now() > end) throw new Error(`the cluster did not get there: ${JSON.stringify(status)}`);
    }
  }

  /** Deletes the records, so that the environment is like a new one. */
  forget(): void {
    rmSync(join(this.cluster.lab.folder, "objects"), { recursive: true, force: true });
  }

  #facts(): CloudFacts {
    const { cluster } = this;
    const nameOf = (id: string) =>
      cluster.instances().find((instance) => instance.id === id)?.tags["palisade:identity"];
    return {
      instances: () => cluster.instances().map((instance) => this.#aged(instance)),
      console: (id) => this.consoles.get(nameOf(id) ?? "") ?? cluster.console(id),
      leaving: this.leaving,
      pool: { name: "general", zone: "eu-central-1a", size: 8 },
      rollout: () => this.rollout,
      onScaling: (action, id) =>
        void (action === "CompleteLifecycleAction" ? this.released.push(id) : this.scaling.push(action)),
      secret: (arn) => cluster.secret(arn),
      object: (path) => cluster.object(path),
      putObject: (path, text) => cluster.putObject(path, text),
    };
  }

  #aged(instance: InstanceFacts): InstanceFacts {
    // An outdated worker was launched before its successors, whatever the order in the lab was.
    const isOutdated = this.rollout !== undefined && this.leaving.includes(instance.id);
    const minutes = this.minutesOlder + (isOutdated ? 24 * 60 : 0);
    return { ...instance, launched: new Date(instance.launched.getTime() - minutes * MINUTE) };
  }
}

export function isHealthyStatus({ cluster }: ClusterStatus): boolean {
  return cluster === "whole";
}

export function isReady({ cluster, apiReady }: ClusterStatus): boolean {
  return cluster === "whole" && apiReady;
}
