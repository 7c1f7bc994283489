/**
 * The cluster of an environment in the lab. Each command is a process of its own, so everything that commands need is in files in the lab's folder. The lab
 * also stands in for AWS: its nodes are the instances, and a folder is the bucket.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Plan } from "../../../model/plan";
import type { SecretsBundle } from "../../../pki/bundle";
import type { CloudFacts, InstanceFacts } from "../aws-api/cloud-facts";
import type { Captured, CaptureOptions } from "./capture";
import { kubeconfig, talosconfig } from "./credentials";
import { Lab, type LabOptions } from "./lab";
import { labConfig } from "./lab-config";
import { type PlannedCluster, plannedCluster } from "./planned-cluster";
import { builtProgram, usesPreviousMinor } from "./programs";

export type Administered = "kubectl" | "talosctl";

export class LabCluster implements CloudFacts {
  readonly lab: Lab;
  readonly planned: PlannedCluster;

  private constructor(lab: Lab, planned: PlannedCluster) {
    this.lab = lab;
    this.planned = planned;
  }

  /** Starts the network and writes the files. No node runs yet. */
  static async start(name: string, plan: Plan, secrets: SecretsBundle, options: LabOptions = {}): Promise<LabCluster> {
    const planned = plannedCluster(plan, secrets);
    const lab = await Lab.start(name, planned.network, { previousMinor: usesPreviousMinor(plan.versions), ...options });
    writeFileSync(join(lab.folder, "planned.json"), JSON.stringify(planned), { mode: 0o600 });
    const cluster = new LabCluster(lab, planned);
    await cluster.writeCredentials(secrets);
    return cluster;
  }

  /** A cluster that another process has started; undefined if none is running. */
  static running(name: string): LabCluster | undefined {
    const lab = Lab.running(name);
    if (lab === undefined) return undefined;
    return new LabCluster(lab, JSON.parse(readFileSync(join(lab.folder, "planned.json"), "utf8")) as PlannedCluster);
  }

  /** Starts a new instance for a planned node, and replaces the current one. */
  async launch(name: string): Promise<void> {
    const node = this.planned.nodes.find((candidate) => candidate.name === name);
    if (node === undefined) throw new Error(`the cluster has no node ${name}`);
    if (name in this.lab.nodes) await this.lab.terminate(name);
    await this.lab.startNode(node);
  }

  async writeCredentials(secrets: SecretsBundle): Promise<void> {
    const files = {
      kubeconfig: await kubeconfig(secrets, this.planned.target.endpoint),
      talosconfig: await talosconfig(secrets, this.planned.network.api.targets),
    };
    for (const [file, text] of Object.entries(files)) writeFileSync(join(this.lab.folder, file), text, { mode: 0o600 });
  }

  /** Arguments that make the caller of kubectl or talosctl an administrator. */
  credentials(program: Administered): readonly string[] {
    return program === "kubectl"
      ? ["--kubeconfig", join(this.lab.folder, "kubeconfig")]
      : ["--talosconfig", join(this.lab.folder, "talosconfig")];
  }

  /** Runs kubectl as an administrator, and waits for its end. */
  kubectl(args: readonly string[], options?: CaptureOptions): Promise<Captured> {
    return this.lab.run(builtProgram("kubectl"), [...this.credentials("kubectl"), ...args], options);
  }

  /** Starts replacements for the add-ons that nodes can't work without. They stop with the lab. */
  startAddOns(): void {
    this.lab.startAddOnMocks(join(this.lab.folder, "kubeconfig"));
  }

  instances(): readonly InstanceFacts[] {
    const { environment, controlPlanes } = this.planned.target;
    return Object.entries(this.lab.nodes).map(([name, { address, instance, launched }]) => {
      const identity = controlPlanes.find((node) => node.name === name)?.identity;
      return {
        id: instance,
        state: "running",
        launched: new Date(launched),
        address: address.split("/")[0] ?? "",
        tags: {
          Name: name,
          "palisade:environment": environment,
          ...(identity === undefined
            ? { "palisade:role": "worker", "aws:autoscaling:groupName": "workers" }
            : { "palisade:role": "control-plane", "palisade:identity": identity }),
        },
      };
    });
  }

  console(instanceId: string): string | undefined {
    const [name] = Object.entries(this.lab.nodes).find(([, { instance }]) => instance === instanceId) ?? [];
    return name === undefined ? undefined : this.lab.console(name);
  }

  secret(arn: string): string | undefined {
    const config = this.planned.configs[arn];
    return config === undefined ? undefined : labConfig(config);
  }

  object(path: string): string | undefined {
    try {
      return readFileSync(join(this.lab.folder, "objects", path), "utf8");
    } catch {
      return undefined;
    }
  }

  putObject(path: string, text: string): void {
    const file = join(this.lab.folder, "objects", path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}
