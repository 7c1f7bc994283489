/**
 * Checks the six kernel parameters that the kubelet requires. Talos starts the kubelet with `protectKernelDefaults`, so
 * the kubelet exits unless they have the values that it expects.
 */
import type { Problem } from "../../config/error";
import { getOwnProperty } from "../../config/read/schema-walk";
import type { TalosPatchStep } from "../../config/talos/patch-reader";

/**
 * The kernel parameter values that the kubelet requires, from setupKernelTunables in Kubernetes' pkg/kubelet/cm. Most
 * names are also listed with slashes, because Talos accepts that form too. The first two aren't, because Talos
 * overwrites their slash form with its own defaults.
 */
const REQUIRED_SYSCTLS: Readonly<Record<string, number>> = {
  "vm.overcommit_memory": 1,
  "kernel.panic": 10,
  "vm.panic_on_oom": 0,
  "vm/panic_on_oom": 0,
  "kernel.panic_on_oops": 1,
  "kernel/panic_on_oops": 1,
  "kernel.keys.root_maxkeys": 1_000_000,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel.keys.root_maxbytes": 25_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};

/**
 * Reports kernel parameters that a patch sets to a value with which the kubelet doesn't start. `documents` are the
 * result of all `steps`. Each problem points to the last step that sets the value.
 */
export function findKubeletSysctlProblems(
  documents: readonly object[],
  steps: readonly TalosPatchStep[],
): readonly Problem[] {
  const main = documents.find((document) => getOwnProperty(document, "kind") === undefined);
  const findKind = (kind: string): unknown => documents.find((document) => getOwnProperty(document, "kind") === kind);
  const kubelet = findKind("KubeletConfig") ?? getOwnProperty(getOwnProperty(main, "machine"), "kubelet");
  // With `protect-kernel-defaults=false`, the kubelet sets the kernel parameters itself instead of exiting.
  if (String(getOwnProperty(getOwnProperty(kubelet, "extraArgs"), "protect-kernel-defaults")) === "false") return [];
  return Object.entries(REQUIRED_SYSCTLS).flatMap(([name, required]): readonly Problem[] => {
    const value = readSysctl(findKind("SysctlConfig"), name) ?? readSysctl(main, name);
    if (value === undefined || Number(value) === required) return [];
    const step = steps.findLast((candidate) => "merge" in candidate && readSysctl(candidate.merge, name) === value);
    if (step === undefined) return [];
    return [
      {
        path: step.where,
        message: `${name} must be ${required}`,
        got: JSON.stringify(String(value).slice(0, 20)),
        fix: "remove it: the kubelet does not start with another value",
      },
    ];
  });
}

function readSysctl(document: unknown, name: string): unknown {
  return getOwnProperty(
    getOwnProperty(document, "params") ?? getOwnProperty(getOwnProperty(document, "machine"), "sysctls"),
    name,
  );
}
