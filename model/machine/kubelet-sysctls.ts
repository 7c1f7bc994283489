/**
 * Checks the six kernel parameters that the kubelet requires. Talos starts the kubelet with `protectKernelDefaults`, so
 * the kubelet exits unless they have the values that it expects.
 */
import type { Problem } from "../../config/error";
import { getOwnProperty } from "../../config/read/schema-walk";
import type { TalosPatchOperation } from "../../config/talos/patch-reader";

/**
 * The kernel parameter values that the kubelet requires, from setupKernelTunables in Kubernetes' pkg/kubelet/cm.
 *
 * Talos also accepts a name with slashes, such as `vm/panic_on_oom`, so most parameters are listed in both forms.
 * `vm.overcommit_memory` and `kernel.panic` need no second form, because Talos overwrites a value that is set with
 * slashes with its own default.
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
 * Reports the kernel parameters that a Talos patch sets to a value with which the kubelet doesn't start.
 *
 * `steps` are the individual merges and deletions that the user's patches consist of, and `documents` is the machine
 * configuration after all of them. Each problem names the location of the last patch that sets the value.
 */
export function findKubeletSysctlProblems(
  documents: readonly object[],
  steps: readonly TalosPatchOperation[],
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
