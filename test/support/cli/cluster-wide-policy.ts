/** Runs the gate on a project with a team's cluster-wide Cilium policy, and reads the safe forms that it prints. */
import { spawnSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../../../dev/example-project";

/** The usual mistake: it means to give DNS to every pod. */
export const DNS_FOR_ALL = {
  endpointSelector: {},
  egress: [
    {
      toEndpoints: [{ matchLabels: { "k8s:io.kubernetes.pod.namespace": "kube-system", "k8s-app": "kube-dns" } }],
      toPorts: [{ ports: [{ port: "53", protocol: "ANY" }] }],
    },
  ],
};
/** It means to block one network. */
export const BLOCK_CLIENTS = { endpointSelector: {}, ingressDeny: [{ fromCIDR: ["198.51.100.0/24"] }] };

export function buildClusterWidePolicy(spec: object): object {
  return { apiVersion: "cilium.io/v2", kind: "CiliumClusterwideNetworkPolicy", metadata: { name: "own" }, spec };
}

/** Returns the gate's exit code and its text on one line, for the shop's stack file, which has a gateway. */
export function runGateWithPolicy(spec: object): { readonly code: number | null; readonly text: string } {
  const project = copyExampleProject("shop");
  try {
    rmSync(join(project, "policy", "suppressions.yaml"), { force: true });
    writeFileSync(
      join(project, "index.ts"),
      `import * as k8s from "@pulumi/kubernetes";
import { ApplicationNamespace, deploy } from "palisade";

export = async () => {
  const cluster = await deploy();
  new ApplicationNamespace("shop", { cluster, reachable: true });
  new k8s.apiextensions.CustomResource("own", ${JSON.stringify(buildClusterWidePolicy(spec))}, cluster.kubernetes);
  return cluster.outputs;
};
`,
    );
    const { status, stdout, stderr } = spawnSync(process.execPath, [...PALISADE_NODE_ARGS, "gate", "staging"], {
      cwd: project,
      env: { ...process.env, FORCE_COLOR: undefined },
      encoding: "utf8",
    });
    return { code: status, text: `${stdout}${stderr}`.replaceAll(/\s+/g, " ") };
  } finally {
    rmSync(project, { recursive: true });
  }
}

/** Returns the spec with each of the two edits that a finding's advice offers. */
export function applyAdvice(spec: object, text: string): Readonly<Record<"withoutDeny" | "narrowed", object>> {
  const [, field = "", value] = /Set spec\.(\w+) to (\{.*?\})/.exec(text) ?? [];
  const [, conditions] = /add (\{.*?\}) to spec\.endpointSelector\.matchExpressions/.exec(text) ?? [];
  if (value === undefined || conditions === undefined) throw new Error(`the gate printed no safe form: ${text}`);
  return {
    withoutDeny: { ...spec, [field]: parse(value) },
    narrowed: { ...spec, endpointSelector: { matchExpressions: parse(`[${conditions}]`) } },
  };
}
