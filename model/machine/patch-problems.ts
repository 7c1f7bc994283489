/** The problems of patches that only show when they are applied to a node's documents. */
import type { Problem } from "../../config/error";
import { renderDocuments } from "../user-data";
import { createBaseDocuments } from "./documents";
import { findIncompleteDocuments } from "./incomplete-documents";
import { findKubeletProblems } from "./kubelet-problems";
import { KubeletSettings } from "./kubelet-settings";
import { findKubeletSysctlProblems } from "./kubelet-sysctls";
import { findManagedChanges } from "./managed-settings";
import { allMachines, type ClusterPlan, type MachineNodePlan, type MachinePlan } from "./plan";
import { NAMED_SECRETS } from "./redaction";
import { PatchError, Patcher } from "./strategic-merge";

/** The largest value that Secrets Manager stores. */
const SECRET_LIMIT = 65_536;
/** For the certificates and keys of a control plane node: in base64, five RSA 4096 keys and four certificates. */
const KEYS_RESERVE = 32_768;

/** A command checks the same plan again when it runs the program. */
let last: { readonly key: string; readonly problems: readonly Problem[] } | undefined;

/** Each problem once, however many nodes have it. */
export function findPatchProblems(machines: MachinePlan): readonly Problem[] {
  if (allMachines(machines).every(({ patches }) => patches === undefined)) return [];
  const key = JSON.stringify(machines);
  if (last?.key !== key) {
    last = { key, problems: listDistinct(allMachines(machines).flatMap((node) => checkNode(machines.cluster, node))) };
  }
  return last.problems;
}

export function listDistinct(problems: readonly Problem[]): readonly Problem[] {
  return [...new Map(problems.map((problem) => [`${problem.path} ${problem.message}`, problem])).values()];
}

function checkNode(cluster: ClusterPlan, node: MachineNodePlan): readonly Problem[] {
  if (node.patches === undefined || node.patches.length === 0) return [];
  const patcher = new Patcher(createBaseDocuments(cluster, node, NAMED_SECRETS), cluster.contract);
  const problems: Problem[] = [];
  for (const step of node.patches) {
    try {
      const { before, after } = patcher.preview(step);
      const changes = findManagedChanges(step, before, after, cluster, node);
      problems.push(...changes);
      // A rejected step is left out, so that it causes no problems in those after it.
      if (changes.length === 0) patcher.apply(step);
    } catch (error) {
      if (!(error instanceof PatchError)) throw error;
      problems.push(error.problem);
    }
  }
  const documents = patcher.list();
  problems.push(...findIncompleteDocuments(documents, node.patches, cluster.contract));
  problems.push(...findKubeletSysctlProblems(documents, node.patches));
  problems.push(...findKubeletProblems(new KubeletSettings(cluster, node, documents)));
  // The limit of a worker is that of its user data, which planProblems checks.
  const bytes = node.role === "worker" ? 0 : Buffer.byteLength(renderDocuments(documents));
  if (bytes > SECRET_LIMIT - KEYS_RESERVE)
    problems.push({
      path: "palisade:controlPlane",
      message: `with its patches, the machine configuration exceeds ${SECRET_LIMIT - KEYS_RESERVE} bytes`,
      got: `${bytes} bytes`,
      fix: `shorten the patches: Secrets Manager stores ${SECRET_LIMIT} bytes, including the cluster's keys`,
    });
  return problems;
}
