import { parseAllDocuments } from "yaml";
import { computeControlPlaneConfigDigests } from "../../../components/nodes/machine-configs";
import type { StackConfig } from "../../../config/schema/schema";
import { buildMachineConfigDocuments } from "../../../model/machine/documents";
import { renderCanonicalDocuments } from "../../../model/user-data";
import {
  createFullConfig,
  planMachinesForConfig,
  SELF_DESCRIBING_BUNDLE,
  TALOS_MINOR_VERSIONS,
} from "../../support/model/machine/clusters";

/** Reverses all maps, and all lists but those under the keys in `kept`. */
function reverse<T>(value: T, kept: readonly string[]): T {
  return JSON.parse(JSON.stringify(value), (key, item: unknown) => {
    if (Array.isArray(item)) return kept.includes(key) ? item : item.toReversed();
    return typeof item === "object" && item !== null ? Object.fromEntries(Object.entries(item).toReversed()) : item;
  }) as T;
}

function listTriggers(config: StackConfig): object {
  const machines = planMachinesForConfig(config);
  const workers = machines.workers.map((node) => [
    node.name,
    renderCanonicalDocuments(buildMachineConfigDocuments(machines.cluster, node, SELF_DESCRIBING_BUNDLE)),
  ]);
  return { ...computeControlPlaneConfigDigests(machines), ...Object.fromEntries(workers) };
}

describe.each(TALOS_MINOR_VERSIONS)("Talos %s", (contract) => {
  const base = createFullConfig(contract);
  const twice = <T extends object>(list: readonly T[]): T[] => list.flatMap((one) => [one, { ...one, name: "other" }]);
  const config: StackConfig = {
    ...base,
    access: { ...base.access, adminCidrs: ["10.200.10.0/24", "10.201.0.0/24"] },
    talos: { ...base.talos, trustedRoots: twice(base.talos.trustedRoots) },
    workers: twice(base.workers),
  };

  it("replaces no node when maps and lists of the stack file are reordered", () => {
    // The stack file's check requires sorted zones.
    expect(listTriggers(reverse(config, ["zones", "imageVerification"]))).toEqual(listTriggers(config));
  });

  it("keeps the order of image rules, of which the first match decides", () => {
    expect(listTriggers(reverse(config, ["zones"]))).not.toEqual(listTriggers(config));
  });

  it("writes user data that reads as the same YAML documents", () => {
    const { cluster, workers } = planMachinesForConfig(config);
    const documents = workers.flatMap((node) => buildMachineConfigDocuments(cluster, node, SELF_DESCRIBING_BUNDLE));
    expect(parseAllDocuments(renderCanonicalDocuments(documents)).map((document): unknown => document.toJS())).toEqual(
      documents,
    );
  });
});
