/**
 * Compares what the team's Gateway API routes serve. All routes are compared together, because a rule can move from
 * one to another.
 */
import { getAtDottedPath } from "../../config/read/schema-walk";
import type { ChangeRisk } from "../../model/change/effect";
import { groupByKey } from "../../model/grouping";
import { getResourceTypeFromUrn } from "../../model/state";
import { listRouteGateways, listRouteRules } from "./access-lines";
import type { BaselineResourceComparison, GateReportResourceData } from "./replacements";
import { listAtPath } from "./values";

export const isRoute = (type: string): boolean => /^kubernetes:gateway\.networking\.k8s\.io\/\w+:\w+Route$/.test(type);

/** One host and path that a gateway serves, and one of its backends as "NAMESPACE/NAME:PORT". */
interface Reach {
  readonly urn: string;
  readonly gateway: string;
  readonly host: string;
  readonly path: string;
  readonly backend: string;
  /** False if all backends of its rule have the weight 0, so that every request fails. */
  readonly isServed: boolean;
}

function qualifyName(side: GateReportResourceData, urn: string, name: string): string {
  const namespace = getAtDottedPath(side.lifecycles?.[urn]?.fields, "metadata.namespace");
  return name.includes("/") ? name : `${namespace}/${name}`;
}

function listReaches(side: GateReportResourceData): readonly Reach[] {
  return Object.keys(side.resources).flatMap((urn) => {
    const spec = isRoute(getResourceTypeFromUrn(urn)) ? side.lifecycles?.[urn]?.fields?.["spec"] : undefined;
    const rules = listAtPath(spec, "rules").flatMap((rule) => {
      const refs = listAtPath(rule, "backendRefs");
      const isServed = refs.length === 0 || refs.some((ref) => getAtDottedPath(ref, "weight") !== 0);
      return listRouteRules({ ...Object(spec), rules: [rule] }).map((one) => ({ ...one, isServed }));
    });
    return listRouteGateways(spec).flatMap((gateway) =>
      rules.flatMap(({ address, backends, isServed }) => {
        const [, host = "", path = ""] = /^([^/]*)(.*)$/s.exec(address) ?? [];
        const names = backends.split(" and ").map((backend) => backend.replace(/^\w+ /, ""));
        return names.map((name) => ({
          urn,
          gateway,
          host,
          path,
          isServed,
          backend: name && qualifyName(side, urn, name),
        }));
      }),
    );
  });
}

/** Checks whether the rule for the path `outer` also gets the requests for `path`. */
function includesPath(outer: string, path: string): boolean {
  return outer === path || `${path.replace(/ as \w+$/, "")}/`.startsWith(outer.replace(/\/?$/, "/"));
}

/**
 * Returns a function that lists the risks of a change of one route:
 *
 * - It widens access if a gateway reaches a port of an existing Service on a path that it didn't.
 * - It may cut off users if no route serves one of its hosts and paths any more.
 */
export function compareRoutes({ before, now }: BaselineResourceComparison): (urn: string) => readonly ChangeRisk[] {
  const [old, current] = [listReaches(before), listReaches(now)];
  const [oldByUrn, currentByUrn] = [old, current].map((reaches) => groupByKey(reaches, ({ urn }) => urn));
  const oldByBackend = groupByKey(old, ({ gateway, backend }) => `${gateway} ${backend}`);
  const currentByHost = groupByKey(
    current.filter(({ isServed }) => isServed),
    ({ gateway, host }) => `${gateway} ${host}`,
  );
  const listServices = (side: GateReportResourceData): readonly string[] =>
    Object.keys(side.resources)
      .filter((urn) => urn.includes("kubernetes:core/v1:Service::"))
      .map((urn) => qualifyName(side, urn, String(side.lifecycles?.[urn]?.guards?.["metadata.name"])));
  const oldServices = new Set(listServices(before));
  const newServices = new Set(listServices(now).filter((name) => !oldServices.has(name)));

  const isWider = ({ gateway, backend, path }: Reach): boolean => {
    if (backend === "" || newServices.has(backend.replace(/:\d+$/, ""))) return false;
    return !oldByBackend.get(`${gateway} ${backend}`)?.some((one) => includesPath(one.path, path));
  };
  const isGone = ({ gateway, host, path }: Reach): boolean =>
    [host, host.replace(/^[^.]+/, "*"), "*"].every(
      (name) => !currentByHost.get(`${gateway} ${name}`)?.some((one) => includesPath(one.path, path)),
    );
  // The requests for a dropped path go to the rule with the next prefix, whose backend may not serve them.
  const isTakenOver = ({ gateway, host, path, backend }: Reach): boolean => {
    const rules = currentByHost.get(`${gateway} ${host}`) ?? [];
    return (
      rules.length > 0 &&
      !rules.some((one) => one.path === path || (one.backend === backend && includesPath(one.path, path)))
    );
  };
  return (urn) => [
    ...(currentByUrn?.get(urn)?.some(isWider) ? (["widens-access"] as const) : []),
    ...(oldByUrn?.get(urn)?.some((reach) => reach.isServed && (isGone(reach) || isTakenOver(reach)))
      ? (["cuts-off-users"] as const)
      : []),
  ];
}
