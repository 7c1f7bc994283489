/**
 * Says whom a change of a team's route or of a gateway's names concerns. It never says that a path is closed, because
 * another rule or route may match it.
 */
import { getOwnProperty } from "../../config/read/schema-walk";
import {
  type SettingChange,
  type SettingsByKeyPath,
  type SettingValue,
  toSettingList,
} from "../../config/schema/change-conditions";
import { describeGatewayClients, GATEWAY_KINDS, getFirstGatewayKind } from "../../config/schema/gateways";
import { type ChangeEffect, joinWithAnd } from "../../model/change/effect";
import { groupByKey } from "../../model/grouping";
import { GATEWAY_NAMESPACE } from "../../model/kubernetes/gateway";
import { listRouteGateways, listRouteRules } from "./access-lines";
import { type ChangeEffectOnResource, GRANTS_KEY } from "./effect-on-resource";
import { formatTruncatedList } from "./effect-text";
import type { BaselineResourceComparison } from "./replacements";

/** Returns an effect for each changed key that gives a gateway new names. `settings` are the new ones. */
export function findGatewayNameChanges(
  changes: readonly SettingChange[],
  settings: SettingsByKeyPath = {},
): readonly ChangeEffect[] {
  const first = getFirstGatewayKind(settings["applications.exposure"]);
  return [...groupByKey(changes, ({ key }) => key).values()].flatMap(([cause]): readonly ChangeEffect[] => {
    const [, second, name] = /^applications\.(secondGateway\.)?(domain|additionalNames)$/.exec(cause.key) ?? [];
    const clients = describeGatewayClients(second ? GATEWAY_KINDS.find((kind) => kind !== first) : first, settings);
    if (name === undefined || clients === undefined) return [];
    const listNames = (value: SettingValue): readonly string[] =>
      typeof value === "string"
        ? [`*.${value}`]
        : toSettingList(value).map((one) => String(getOwnProperty(one, "name")));
    const added = listNames(cause.after).filter((one) => !listNames(cause.before).includes(one));
    const text = `exposes ${formatTruncatedList(added)} to ${clients}`;
    return added.length === 0 ? [] : [{ kind: "access", causes: [cause], text, isRoutine: true }];
  });
}

/**
 * Adds two notes to the effect on a route's grants: the remaining rule with the longest prefix of each dropped path,
 * and the clients of its gateways, which are known only for Palisade's own. Returns other effects as they are.
 */
export function addRouteNotes(
  { before, now }: BaselineResourceComparison,
  effect: ChangeEffectOnResource,
): ChangeEffectOnResource {
  if (!effect.causes.some(({ key }) => key === GRANTS_KEY)) return effect;
  const [old, current] = [before, now].map(({ lifecycles }) => lifecycles?.[effect.urn]?.fields?.["spec"]);
  const rules = listRouteRules(current).toSorted((a, b) => b.address.length - a.address.length);
  const takeovers = listRouteRules(old).flatMap(({ address }) => {
    const next = rules.find((rule) => `${address}/`.startsWith(rule.address.replace(/\/?$/, "/")));
    return next?.backends && next.address !== address ? `${address} can now reach ${next.backends}` : [];
  });
  const clients = listRouteGateways(current ?? old).flatMap((gateway) => {
    const [namespace, name] = gateway.split("/");
    return (namespace === GATEWAY_NAMESPACE && describeGatewayClients(name, now.configuration?.settings ?? {})) || [];
  });
  const notes = [
    ...(takeovers.length === 0 ? [] : [`requests for ${formatTruncatedList([...new Set(takeovers)])}`]),
    ...(clients.length === 0 ? [] : [`its clients are ${joinWithAnd([...new Set(clients)])}`]),
  ];
  return notes.length === 0 ? effect : { ...effect, notes };
}
