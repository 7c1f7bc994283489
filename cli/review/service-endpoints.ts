/** Finds the Services whose ports no longer lead to pods, whether the Service or the pods change. */
import { getAtDottedPath } from "../../config/read/schema-walk";
import { groupByKey } from "../../model/grouping";
import { getResourceTypeFromUrn } from "../../model/state";
import { isFromStackFile } from "../../policy/stack/origin";
import {
  type BaselineResourceComparison,
  compareResourceInputWithBaseline,
  type GateReportResourceData,
} from "./replacements";
import { ROLLING_WORKLOAD_TYPES } from "./resource-types";
import { isStoredValue, listAtPath, type RedactedInputs } from "./values";

const POD_LABELS = "spec.template.metadata.labels";

/** Where one port of a Service leads. */
interface Endpoint {
  readonly target: unknown;
  /** True if the Service selects the pods of a workload that the report has. Others may come from Flux or an operator. */
  readonly hasPods: boolean;
  /** True if one of these pods declares the target port. A pod may listen on a number that it doesn't declare. */
  readonly isDeclared: boolean;
}

/** Returns a function that lists the endpoints of a Service by port. */
function createEndpointFinder(side: GateReportResourceData): (urn: string) => ReadonlyMap<unknown, Endpoint> {
  const readFields = (urn: string): RedactedInputs => side.lifecycles?.[urn]?.fields ?? {};
  const readNamespace = (fields: RedactedInputs): unknown => getAtDottedPath(fields, "metadata.namespace");
  const workloads = Object.keys(side.resources).filter((urn) =>
    ROLLING_WORKLOAD_TYPES.test(getResourceTypeFromUrn(urn)),
  );
  const byNamespace = groupByKey(workloads.map(readFields), readNamespace);
  return (urn) => {
    const service = readFields(urn);
    const selector = Object.entries(getAtDottedPath(service, "spec.selector") ?? {});
    const isSelected = (workload: RedactedInputs): boolean => {
      const labels = new Map(Object.entries(getAtDottedPath(workload, POD_LABELS) ?? {}));
      return selector.every(([name, value]) => isStoredValue(labels.get(name), `${POD_LABELS}.${name}`, value));
    };
    const selected = selector.length === 0 ? [] : (byNamespace.get(readNamespace(service)) ?? []).filter(isSelected);
    const declared = ["name", "containerPort"].flatMap((field) =>
      listAtPath(selected, `spec.template.spec.containers.ports.${field}`),
    );
    return new Map(
      listAtPath(service, "spec.ports").map((port) => {
        const target = getAtDottedPath(port, "targetPort") ?? getAtDottedPath(port, "port");
        const endpoint = { target, hasPods: selected.length > 0, isDeclared: declared.includes(target) };
        return [getAtDottedPath(port, "port"), endpoint];
      }),
    );
  };
}

/** Describes each of the team's Services that stays, but may no longer answer on one of its ports, by URN. */
export function findLostEndpoints(comparison: BaselineResourceComparison): ReadonlyMap<string, string | undefined> {
  const { before, now, resources } = comparison;
  const changed = [...resources.changed, ...resources.removed].map(getResourceTypeFromUrn);
  if (!changed.some((type) => type.endsWith("/v1:Service") || ROLLING_WORKLOAD_TYPES.test(type))) return new Map();
  const [findOld, findCurrent] = [createEndpointFinder(before), createEndpointFinder(now)];
  const describeLoss = (urn: string): string | undefined => {
    const [old, current] = [[...findOld(urn)], findCurrent(urn)];
    const hadPods = old.some(([, { hasPods }]) => hasPods);
    const hasPods = [...current.values()].some((endpoint) => endpoint.hasPods);
    if (hadPods && !hasPods && current.size > 0) return "no longer selects the pods of any workload in the program";
    if (!hasPods && compareResourceInputWithBaseline(comparison, urn, "spec.selector") === "differs")
      return "may interrupt requests";
    const lost = old.flatMap(([port, was]) => {
      const is = current.get(port);
      return is?.isDeclared || (is && !was.isDeclared && is.target === was.target) ? [] : String(port);
    });
    return lost.length === 0 ? undefined : `may no longer reach its pods on port ${lost.join(" and ")}`;
  };
  const services = Object.keys(now.resources).filter(
    (urn) => urn.includes("kubernetes:core/v1:Service::") && urn in before.resources && !isFromStackFile(urn),
  );
  return new Map(services.map((urn) => [urn, describeLoss(urn)]));
}
