/** Finds the changes of an existing VPC's subnets that a running cluster can't follow. */

import type { Setting } from "../../config/schema/change";
import type { Comparison } from "./comparison";
import { type Effect, listWords } from "./effect";

function toWords(value: Setting | undefined): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

/**
 * Rejects a change of `network.subnets` in a zone that the cluster uses. Nodes admit each other by subnet, and are
 * replaced one at a time, so old and new nodes must both know the subnets of every zone that either of them is in.
 * Public and database subnets may change, because they have no nodes.
 */
export function compareSubnets({ before, after, findChange }: Comparison): readonly Effect[] {
  const key = "network.subnets";
  const [change] = findChange(key);
  if (change === undefined || findChange("network.vpcId").length > 0) return [];
  const old = toWords(change.before);
  const now = toWords(change.after);
  const used = [before, after].flatMap(({ settings }) => toWords(settings["account.zones"]));
  const changed = [...old.filter((one) => !now.includes(one)), ...now.filter((one) => !old.includes(one))];
  const zones = changed
    .map((entry) => entry.split(" "))
    .flatMap(([tier, zone = ""]) => (tier !== "public" && tier !== "database" && used.includes(zone) ? [zone] : []));
  if (zones.length === 0) return [];
  return [
    {
      kind: "rejected",
      key,
      causes: [change],
      text: `changes subnets in ${listWords([...new Set(zones)])} while the cluster uses them, which cuts old and new nodes off from each other`,
      fix: "change a zone's subnets in a run of their own, while it is not in account.zones, or create a new environment",
    },
  ];
}
