import { ANY_CIDR, type NetworkPlan } from "./network";

/** Returns whether the default route of a VPC that Palisade creates leads to a transit gateway. */
export function hasCentralEgress({ routeTables }: NetworkPlan): boolean {
  return routeTables.some(({ routes }) =>
    routes.some(({ cidr, target }) => cidr === ANY_CIDR && target.kind === "transit-gateway"),
  );
}
