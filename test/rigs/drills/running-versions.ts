/** Asks the programs on a Site's nodes for their own versions. */
import assert from "node:assert/strict";
import { builtProgram } from "../lab/programs";
import type { Site } from "./site";

export interface Versions {
  /** Both with their "v". */
  readonly talos: string;
  readonly kubernetes: string;
}

export interface KubernetesNode {
  readonly metadata: { readonly name: string };
  readonly status: { readonly nodeInfo: { readonly kubeletVersion: string } };
}

/** Those that answer, in the order of the plan. */
export async function readApiServers({ cluster, plan }: Site): Promise<readonly string[]> {
  const answers = await Promise.all(
    plan.controlPlane.nodes.map(({ address }) =>
      cluster.kubectl(["get", "--raw=/version", `--server=https://${address}:6443`, "--request-timeout=10s"]),
    ),
  );
  return answers.flatMap(({ stdout }) => /"gitVersion": *"(.+?)"/.exec(stdout)?.[1] ?? []);
}

/** Asserts the versions of Talos and the kubelet on every running node, and of every API server. */
export async function assertVersions(site: Site, { talos, kubernetes }: Versions): Promise<void> {
  const { stdout } = await site.cluster.kubectl(["get", "nodes", "--output=json"]);
  const { items: nodes } = JSON.parse(stdout) as { readonly items: readonly KubernetesNode[] };
  for (const [name, place] of Object.entries(site.cluster.lab.nodes)) {
    if (place.boots === false) continue;
    const [address = ""] = place.address.split("/");
    const node = nodes.find(({ metadata }) => metadata.name.split(".")[0] === `ip-${address.replaceAll(".", "-")}`);
    const running = {
      talos: /Server:.*Tag:\s+(\S+)/s.exec(await runTalosctl(site, address, "version"))?.[1],
      kubernetes: node?.status.nodeInfo.kubeletVersion,
    };
    assert.deepEqual({ name, ...running }, { name, talos, kubernetes });
  }
  assert.deepEqual(new Set(await readApiServers(site)), new Set([kubernetes]));
}

/** The version of each member's program, and that of its data. */
export function readEtcdVersions(site: Site): Promise<readonly string[]> {
  return Promise.all(
    site.plan.controlPlane.nodes.map(async ({ address }) => {
      const status = await runTalosctl(site, address, "etcd", "status");
      return /\s(3\.\d+\.\d+)\s+(3\.\d+)\.0\s/.exec(status)?.slice(1).join(" with storage ") ?? status;
    }),
  );
}

async function runTalosctl({ cluster }: Site, address: string, ...words: readonly string[]): Promise<string> {
  const flags = [...cluster.credentials("talosctl"), "--endpoints", address, "--nodes", address];
  const { code, stdout, stderr } = await cluster.lab.run(builtProgram("talosctl"), [...words, ...flags]);
  assert.equal(code, 0, stderr);
  return stdout;
}
