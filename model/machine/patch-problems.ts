/** Finds the problems of patches that appear only when the patches are applied to a node's documents. */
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

/** The size in bytes of the largest value that Secrets Manager stores. */
const SECRET_LIMIT = 65_536;
/**
 * The bytes reserved for the keys in a control plane node's configuration: five RSA 4096 keys and four certificates, in
 * base64.
 */
const KEYS_RESERVE = 32_768;

/**
 * The last result of `findPatchProblems`, cached because a command checks the same plan again when it runs the program.
 */
let last: { readonly key: string; readonly problems: readonly Problem[] } | undefined;

/**
 * Applies each node's patches, and returns their problems. Each problem is reported once, however many nodes have it.
 */
export function findPatchProblems(machines: MachinePlan): readonly Problem[] {
  if (allMachines(machines).every(({ patches }) => patches === undefined)) return [];
  const key = JSON.stringify(machines);
  if (last?.key !== key) {
    last = { key, problems: listDistinct(allMachines(machines).flatMap((node) => checkNode(machines.cluster, node))) };
  }
  return last.problems;
}

/** Returns the problems without duplicates, which are problems with the same path and message. */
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
      // A rejected patch step isn't applied, so that it causes no further problems in later steps.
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
  // A worker's size isn't checked here, because its limit is that of its user data, which `planProblems` checks.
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
