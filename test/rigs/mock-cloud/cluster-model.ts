/**
 * Stands in for the function `reconcile` and its cluster. Instances of the simulated cloud are members of etcd. Nodes answer and join at once,
 * unless `ClusterStart` delays that. One rule is real: when half of the members are gone, the cluster is lost, and no call brings it back.
 */

import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterStatus, ClusterTarget } from "../../../model/control-plane/cluster-target";
import {
  compareReleaseVersions,
  ISOLATED_NODE_TAG,
  MACHINE_CONFIG_DIGEST_TAG,
} from "../../../model/control-plane/cluster-target";
import { omitUndefined } from "../../../model/optional-properties";
import { parseEtcdMemberGuardRequest } from "../../../operations/reconcile/request";
import { computeSecretDigests } from "../../../pki/key-digests";
import type { FunctionRunner } from "./aws-model";
import type { CloudResource } from "./cloud";
import { ClusterStart } from "./cluster-start";

/** Instances by the control plane's identity. */
type Members = Readonly<Record<string, string>>;

type Resource = Pick<CloudResource, "type" | "id" | "inputs">;

/** A file in the cloud's folder that maps AMIs to their Talos versions. Nodes of other AMIs report none. */
export const TALOS_VERSIONS = "talos-versions.json";
/** A node of this AMI never answers. */
export const UNBOOTABLE_AMI = "ami-00000000000000bad";
/**
 * A file in the cloud's folder. While it exists, IAM gives the function's requests no source function ARN. Its number is
 * how many more calls are denied after the role's Deny statement is gone.
 */
export const DENIED_CALLS = "denied-calls";
/**
 * A file in the cloud's folder. While it exists, no node runs etcd, although each has its instance and its data. A request
 * to remove a member succeeds all the same, so that a test sees it.
 */
export const CLUSTER_DOWN = "cluster-down";
/** By instance, from the machine configuration that it has applied. */
const KUBERNETES_VERSIONS = "kubernetes-versions.json";

export class ClusterModel implements FunctionRunner {
  private readonly folder: string;
  private readonly file: string;
  private readonly resources: () => readonly Resource[];

  /** `folder`: keeps the cluster when the engine ends. */
  constructor(folder: string, resources: () => readonly Resource[]) {
    this.folder = folder;
    this.file = join(folder, "etcd-members.json");
    this.resources = resources;
  }

  run(variables: Readonly<Record<string, string>>, payload: string): string {
    const target = JSON.parse(variables["PALISADE_CLUSTER"] ?? "") as ClusterTarget;
    const { request, step } = JSON.parse(payload) as { readonly request: string; readonly step?: string };
    // The mock groups launch no worker.
    if (request === "rollout") return JSON.stringify({ departing: 0, unready: [] });
    const instances = this.instances();
    const unreadable = this.isDenied() ? "AWS denied secretsmanager:GetSecretValue" : this.findMissingSecret(target);
    if (unreadable !== undefined) {
      const problem = { step: "read-configuration", message: unreadable, next: "" };
      if (request === "member") throw new Error(problem.message);
      const status = { version: 1, cluster: "degraded", settled: false, apiReady: false };
      return JSON.stringify({ ...status, controlPlanes: [], extraMembers: [], problem });
    }
    // A mock node takes its configuration at once.
    if (step === "apply") this.applyConfigurations(instances, target);
    if (request === "single-node") return JSON.stringify({ configuration: "current", apiReady: true, fixed: {} });
    const before = this.members();
    const member = parseEtcdMemberGuardRequest(JSON.parse(payload));
    if (member !== undefined) {
      if (member.tf.action === "delete")
        writeFileSync(this.file, JSON.stringify(removeMember(before, instances, member.identity)));
      return "null";
    }
    if (existsSync(join(this.folder, CLUSTER_DOWN))) return JSON.stringify(this.describeOutage(instances, target));
    const start = new ClusterStart(this.folder);
    const starting = start.advance(request, instances, target);
    if (starting !== undefined) return JSON.stringify(starting);
    const isSilent = (instance: string | undefined): boolean =>
      this.resources().some(({ id, inputs }) => id === instance && inputs["ami"] === UNBOOTABLE_AMI);
    const booted = Object.fromEntries(Object.entries(instances).filter(([, instance]) => !isSilent(instance)));
    const after = request === "reconcile" ? changed(before, booted, target) : before;
    if (after !== before) writeFileSync(this.file, JSON.stringify(after));
    const configured = readMap(join(this.folder, KUBERNETES_VERSIONS));
    const joined = Object.entries(after).filter(([, instance]) => !(instance in configured));
    if (joined.length > 0) this.applyConfigurations(Object.fromEntries(joined), target);
    const status = clusterStatusOf(after, instances, target);
    const controlPlanes = status.controlPlanes.map((node) => ({
      ...node,
      ...(isSilent(node.instance) ? { state: "booting" } : {}),
      ...(node.state === "voting" && start.hasUnreadyPods ? { unready: ["kube-controller-manager"] } : {}),
      configuration: this.readTag(node.instance, MACHINE_CONFIG_DIGEST_TAG),
      ...(this.readTag(node.instance, ISOLATED_NODE_TAG) === undefined ? {} : { isolated: true }),
    }));
    // The function of an earlier release has a target without groups.
    const guardsMembers = target.targetGroups && true;
    const node = controlPlanes.find(({ instance }) => isSilent(instance))?.identity;
    const problem = node && { node, step: "connect", message: "Talos does not answer", next: "read its console" };
    return JSON.stringify({ problem, ...status, ...this.describeRunning(after, target), guardsMembers, controlPlanes });
  }

  private describeOutage(instances: Members, target: ClusterTarget): ClusterStatus {
    const status = clusterStatusOf({ lost: "i-lost" }, instances, target);
    const controlPlanes = status.controlPlanes.map((node) =>
      node.instance === undefined
        ? node
        : {
            ...node,
            state: "configured" as const,
            ...omitUndefined({ configuration: this.readTag(node.instance, MACHINE_CONFIG_DIGEST_TAG) }),
          },
    );
    return { ...status, controlPlanes, extraMembers: [], guardsMembers: true };
  }

  /** The function takes its credentials from the first node's stored configuration. On moto, the mock sees no secrets. */
  private findMissingSecret(target: ClusterTarget): string | undefined {
    const [first] = target.controlPlanes;
    const exists = this.resources().some(({ id }) => id === first?.configSecret);
    return exists && this.readConfiguration(first?.identity, target) === ""
      ? "the secret of the machine configuration has no value"
      : undefined;
  }

  private isDenied(): boolean {
    const file = join(this.folder, DENIED_CALLS);
    if (!existsSync(file)) return false;
    const policies = this.resources().filter(({ inputs }) => String(inputs["role"]).endsWith("-provisioning"));
    if (policies.some(({ inputs }) => /"Deny"[^}]*GetSecretValue/.test(String(inputs["policy"])))) return true;
    const remaining = Number(readFileSync(file, "utf8"));
    writeFileSync(file, String(Math.max(remaining - 1, 0)));
    return remaining > 0;
  }

  private readConfiguration(identity: string | undefined, { controlPlanes }: ClusterTarget): string {
    const secret = controlPlanes.find((node) => node.identity === identity)?.configSecret;
    const versions = this.resources().filter(({ inputs }) => secret !== undefined && inputs["secretId"] === secret);
    return String(versions.at(-1)?.inputs["secretString"] ?? "");
  }

  private applyConfigurations(nodes: Members, target: ClusterTarget): void {
    const file = join(this.folder, KUBERNETES_VERSIONS);
    const applied = Object.entries(nodes).map(([identity, instance]) => [
      instance,
      /kube-apiserver:(v[\d.]+)/.exec(this.readConfiguration(identity, target))?.[1],
    ]);
    writeFileSync(file, JSON.stringify({ ...readMap(file), ...Object.fromEntries(applied) }));
  }

  /** As the function does, this reports the oldest versions, and the Talos CA of the stored configuration. */
  private describeRunning(members: Members, target: ClusterTarget): Partial<ClusterStatus> {
    const nodes = this.resources().filter(({ id }) => Object.values(members).includes(id));
    const findOldest = (name: string, keys: readonly unknown[]): string | undefined => {
      const versions = readMap(join(this.folder, name));
      return keys.flatMap((key) => versions[String(key)] ?? []).toSorted(compareReleaseVersions)[0];
    };
    const [ids, images] = [nodes.map(({ id }) => id), nodes.map(({ inputs }) => inputs["ami"])];
    const configuration = this.readConfiguration("a", target);
    const [, certificate, key] = /^ {2}ca:\n {4}crt: (\S+)(?:\n {4}key: (\S+))?/m.exec(configuration) ?? [];
    const [, stored] = /palisade\/keys: "?([^"\n]+)/.exec(configuration) ?? [];
    return omitUndefined({
      // The program of 27369fb rejects fields that its own function lacks.
      keys:
        target.targetGroups &&
        computeSecretDigests({ "certs.os.key": key && String(Buffer.from(key, "base64")) } as Parameters<
          typeof computeSecretDigests
        >[0]),
      // The mock has no Nodes, so none is behind.
      rotation: stored === undefined ? undefined : { stored, nodes: {} },
      kubernetes: findOldest(KUBERNETES_VERSIONS, ids),
      talos: findOldest(TALOS_VERSIONS, images),
      authority: certificate && new X509Certificate(Buffer.from(certificate, "base64")).fingerprint256,
    });
  }

  private readTag(instance: string | undefined, name: string): string | undefined {
    const tags = this.resources().find(({ id }) => id === instance)?.inputs["tags"];
    return (tags as Readonly<Record<string, string>> | undefined)?.[name];
  }

  private members(): Members {
    return readMap(this.file);
  }

  private instances(): Members {
    const controlPlanes = this.resources().flatMap(({ id, inputs, type }) => {
      const tags = inputs["tags"] as Readonly<Record<string, string>> | undefined;
      const identity = tags?.["palisade:identity"];
      return type === "aws:ec2/instance:Instance" && identity !== undefined ? [[identity, id] as const] : [];
    });
    return Object.fromEntries(controlPlanes);
  }
}

function readMap(file: string): Readonly<Record<string, string>> {
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
}

const isThere = (members: Members, instances: Members) => (identity: string) =>
  members[identity] === instances[identity];

function hasMajority(members: Members, instances: Members): boolean {
  const all = Object.keys(members);
  return all.length === 0 || all.filter(isThere(members, instances)).length > all.length / 2;
}

/** Throws if etcd can't spare the node. */
function removeMember(members: Members, instances: Members, identity: string): Members {
  if (instances[identity] === undefined) return members;
  if (!hasMajority(members, instances)) throw new Error("etcd has no quorum");
  const { [identity]: _, ...others } = members;
  if (!isThere(members, instances)(identity)) return others;
  if (!Object.keys(others).every(isThere(members, instances))) throw new Error("another etcd member does not vote");
  if (Object.keys(others).length < 2) throw new Error("too few etcd members would remain");
  return others;
}

/** Removes members whose instance is gone or whose control plane left the plan, and adds every planned control plane that exists. */
function changed(members: Members, instances: Members, { controlPlanes }: ClusterTarget): Members {
  if (!hasMajority(members, instances)) return members;
  const joined = controlPlanes.flatMap(({ identity }) => {
    const instance = instances[identity];
    return instance === undefined ? [] : [[identity, instance] as const];
  });
  return Object.fromEntries(joined);
}

function clusterStatusOf(members: Members, instances: Members, { controlPlanes }: ClusterTarget): ClusterStatus {
  const planned = controlPlanes.map(({ identity }) => identity);
  const all = Object.keys(members);
  const isMember = (identity: string) => all.includes(identity) && isThere(members, instances)(identity);
  const alive = hasMajority(members, instances);
  const extraMembers = all.filter((identity) => !planned.includes(identity));
  const isWhole = alive && planned.every(isMember) && extraMembers.length === 0;
  return {
    version: 1,
    cluster: all.length === 0 ? "none" : isWhole ? "whole" : "degraded",
    settled: alive && all.length > 0 && all.every(isMember),
    apiReady: alive && all.length > 0,
    controlPlanes: planned.map((identity) => {
      const instance = instances[identity];
      if (instance === undefined) return { identity, state: "absent" };
      return { identity, instance, state: !isMember(identity) ? "waiting" : alive ? "voting" : "configured" };
    }),
    extraMembers,
    ...(alive
      ? {}
      : { problem: { step: "members", message: "the majority of etcd is gone", next: "restore a backup" } }),
  };
}
