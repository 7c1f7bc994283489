/** Says who gains or loses a host name and path through a change of a team's route or of a gateway's names. */
import { getOwnProperty } from "../../config/read/schema-walk";
import {
  type SettingChange,
  type SettingsByKeyPath,
  type SettingValue,
  toSettingList,
} from "../../config/schema/change-conditions";
import { describeGatewayClients, GATEWAY_KINDS, getFirstGatewayKind } from "../../config/schema/gateways";
import type { ChangeEffect } from "../../model/change/effect";
import { groupByKey } from "../../model/grouping";
import { GATEWAY_NAMESPACE } from "../../model/kubernetes/gateway";
import { formatTruncatedList } from "./effect-text";
import { type ChangeEffectOnResource, GRANTS_KEY } from "./resource-effects";

interface Exposure {
  readonly clients: string;
  readonly address: string;
}

/** Reads the grants of a route, as `listAccessLines` words them. Only Palisade's own gateways have known clients. */
function listExposures(grants: SettingValue, settings: SettingsByKeyPath): ReadonlyMap<string, Exposure> {
  const exposures = toSettingList(grants).flatMap((grant) => {
    const [, address, gateways = ""] = /^route (\S+) .* through (.+)$/.exec(String(grant)) ?? [];
    return gateways.split(" and ").flatMap((gateway) => {
      const [namespace, name] = gateway.split("/");
      const clients = namespace === GATEWAY_NAMESPACE ? describeGatewayClients(name, settings) : undefined;
      return address === undefined || clients === undefined ? [] : [{ clients, address }];
    });
  });
  return new Map(exposures.map((exposure) => [JSON.stringify(exposure), exposure]));
}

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
    return added.length === 0 ? [] : [{ kind: "access", causes: [cause], text }];
  });
}

/** Returns an effect for each route among `effects` that serves other addresses. `settings` are the new ones. */
export function findRouteClientChanges(
  effects: readonly ChangeEffectOnResource[],
  settings: SettingsByKeyPath = {},
): readonly ChangeEffectOnResource[] {
  return effects.flatMap(({ urn, causes }): readonly ChangeEffectOnResource[] => {
    const grants = causes.find(({ key }) => key === GRANTS_KEY);
    if (grants === undefined) return [];
    const [old, current] = [listExposures(grants.before, settings), listExposures(grants.after, settings)];
    const describe = (verb: string, from: typeof old, other: typeof old): readonly string[] => {
      const own = [...from].flatMap(([key, exposure]) => (other.has(key) ? [] : exposure));
      return [...groupByKey(own, ({ clients }) => clients)].map(
        ([clients, same]) => `${verb} ${formatTruncatedList(same.map(({ address }) => address))} to ${clients}`,
      );
    };
    const text = [...describe("now serves", current, old), ...describe("no longer serves", old, current)].join("; ");
    return text === "" ? [] : [{ urn, kind: "access", causes: [], inputs: [], text }];
  });
}
