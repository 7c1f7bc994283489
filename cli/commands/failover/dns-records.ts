/** Finds out whether a failover sends all requests to the standby, and how long clients may still use the primary. */
import { getOwnProperty } from "../../../config/read/schema-walk";
import { listGateways, type PartialApplicationsConfig } from "../../../config/schema/gateways";
import type { StateResource } from "../../../model/state";
import { isFromStackFile } from "../../../policy/stack/origin";

/** The settings with which an environment gets requests. */
export interface IngressSettings {
  readonly applications?: PartialApplicationsConfig | undefined;
  /** The entries of `network.loadBalancers`. The program creates those load balancers and their DNS records. */
  readonly loadBalancers: readonly { readonly name?: string }[];
}

/** An alias record has the TTL of its target, which is 60 seconds for a load balancer. */
const ALIAS_TTL_SECONDS = 60;
const LOAD_BALANCER_TYPE = /^aws:a?lb\/loadBalancer:LoadBalancer$/;

/** Checks whether the standby can write the record of every name at which either environment gets requests. */
export function canWriteAllRecords(standby: IngressSettings, primary: IngressSettings): boolean {
  const written = listGateways(standby.applications)
    .flatMap(({ dnsRecord, names }) => (dnsRecord === "owned" ? names : []))
    .filter(({ hostedZoneId }) => hostedZoneId !== undefined);
  const names = [standby, primary].flatMap(({ applications }) =>
    listGateways(applications).flatMap((one) => one.names),
  );
  return (
    written.length + standby.loadBalancers.length > 0 &&
    primary.loadBalancers.every(({ name }) => standby.loadBalancers.some((one) => one.name === name)) &&
    names.every(({ name, hostedZoneId }) =>
      written.some((one) => one.name === name && one.hostedZoneId === hostedZoneId),
    )
  );
}

/**
 * Returns the longest TTL of the records that point to the standby's load balancers, in seconds. Returns undefined if a
 * load balancer of the program has no record that replaces the primary's, because something else then sends its
 * requests.
 */
export function findLongestTtl(state: readonly StateResource[], hasOwnLoadBalancers: boolean): number | undefined {
  const records = state.filter(({ type, external }) => type === "aws:route53/record:Record" && !external);
  const listRecords = ({ outputs }: StateResource): readonly StateResource[] =>
    records.filter((record) => listTargets(record).includes(normalizeName(outputs?.["dnsName"])));
  const balancers = state.filter(({ type }) => LOAD_BALANCER_TYPE.test(type));
  const own = balancers.filter(({ urn }) => !isFromStackFile(urn));
  if (hasOwnLoadBalancers && (own.length === 0 || own.some((balancer) => !listRecords(balancer).some(isOverwriting))))
    return undefined;
  return Math.max(
    ALIAS_TTL_SECONDS,
    ...balancers.flatMap(listRecords).map(({ inputs }) => Number(inputs?.["ttl"] ?? 0)),
  );
}

/** A name that only the standby has needs no `allowOverwrite`, and a record with a `setIdentifier` shares its name. */
function isOverwriting({ inputs }: StateResource): boolean {
  return inputs?.["allowOverwrite"] === true && !inputs["setIdentifier"];
}

function listTargets({ inputs }: StateResource): readonly string[] {
  const aliases = [inputs?.["aliases"] ?? []].flat().map((alias) => getOwnProperty(alias, "name"));
  return [...aliases, inputs?.["records"] ?? []].flat().map(normalizeName);
}

function normalizeName(name: unknown): string {
  return String(name)
    .toLowerCase()
    .replace(/^dualstack\.|\.$/g, "");
}
