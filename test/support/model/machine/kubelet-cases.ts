/** Writes kubelet settings as a patch for either Talos minor version. */
import type { TalosMinorVersion } from "./clusters";

export function createKubeletPatch(contract: TalosMinorVersion, config: object, extraArgs: object = {}): string {
  return JSON.stringify(
    contract === "1.13"
      ? { machine: { kubelet: { extraConfig: config, extraArgs } } }
      : { apiVersion: "v1alpha1", kind: "KubeletConfig", config, extraArgs },
  );
}
