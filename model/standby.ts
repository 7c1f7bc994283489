/**
 * Plans what a standby environment does differently from its primary. A standby takes over the primary's applications
 * in a failover.
 */
import { type EcrImageSource, listEcrImageSources } from "../config/schema/ecr";
import { type ConfiguredGateway, listGateways } from "../config/schema/gateways";
import type { StackConfig } from "../config/schema/schema";
import type { PrimaryReference } from "../config/schema/standby-schema";
import { buildRoleArn, getPhysicalName } from "./names";
import { omitUndefined } from "./optional-properties";

/** A replacement of the prefix `from` with `to` in a value, such as an image reference. */
export interface PrefixReplacement {
  readonly from: string;
  readonly to: string;
}

/** The replacements that point a pod's images and environment variables at the standby instead of the primary. */
export interface StandbyPodImageAndEnvRewrites {
  readonly images: readonly PrefixReplacement[];
  /** The replacements in the values of the environment variables that `names` lists. */
  readonly variables: readonly (PrefixReplacement & { readonly names: readonly string[] })[];
}

/**
 * Returns the message of the error that stops a standby environment's Pulumi program after the cluster is deployed,
 * because the program's own resources are created only in a failover.
 *
 * Palisade's `up` command treats this error as a success. It recognizes the error by this text, because Pulumi's event
 * log carries only messages.
 */
export function formatAwaitingFailoverMessage(environment: string): string {
  return `${environment} is a standby: its cluster is deployed, and the program's own resources wait for the failover`;
}

/** Returns whether a run's error `messages` show that it stopped only because the standby waits for a failover. */
export function isAwaitingFailover(environment: string, messages: readonly string[]): boolean {
  const expected = formatAwaitingFailoverMessage(environment);
  return messages.length > 0 && messages.every((message) => message.includes(expected));
}

/** Lists a standby's primary, and then the environments that the primary has replaced. */
export function listPrimaries({ standby }: StackConfig): readonly PrimaryReference[] {
  if (standby === undefined) return [];
  const primary = omitUndefined({ environment: standby.of, region: standby.region });
  return [...(Object.keys(primary).length === 0 ? [] : [primary]), ...(standby.earlierPrimaries ?? [])];
}

/** Lists the regions of a standby's primaries, except for its own. */
export function listPrimaryRegions(config: StackConfig): readonly string[] {
  const regions = listPrimaries(config).flatMap(({ region }) => region ?? []);
  return [...new Set(regions)].filter((region) => region !== config.account.region);
}

/** Plans the replacements for the primaries' ECR registries, pod roles and regions, which pods may refer to. */
export function planStandbyPodImageAndEnvRewrites(config: StackConfig): StandbyPodImageAndEnvRewrites {
  const regions = listPrimaryRegions(config);
  const environments = new Set(listPrimaries(config).flatMap(({ environment }) => environment ?? []));
  environments.delete(config.environment);
  const namePodRoles = (environment: string): string => buildRoleArn(config, getPhysicalName({ environment }, "pod-"));
  const ownRoles = namePodRoles(config.environment);
  return {
    images: regions.flatMap((region) => planImageRedirections(config, region)),
    variables: [
      ...[...environments].map((name) => ({ names: ["AWS_ROLE_ARN"], from: namePodRoles(name), to: ownRoles })),
      ...regions.map((from) => ({ names: ["AWS_REGION", "AWS_DEFAULT_REGION"], from, to: config.account.region })),
    ],
  };
}

/**
 * Plans the prefix replacements that make a standby's pods pull from an ECR replica in the standby's region, instead of
 * from ECR in the primary's region. The replica is looked for in the original registry's account first, and then in the
 * standby's account.
 *
 * An image is redirected only if `applications.images` lists both the original and the replica. The admission policy
 * would reject an image from an unlisted replica, whereas pulling the original may still work.
 */
function planImageRedirections(config: StackConfig, oldRegion: string): readonly PrefixReplacement[] {
  const { account, applications, registryMirrors } = config;
  const sources = listEcrImageSources(applications.images, registryMirrors);
  return sources
    .filter(({ region }) => region === oldRegion)
    .flatMap(({ host, account: id, prefix }) => {
      const findInStandbyAccount = (region: string): EcrImageSource | undefined =>
        sources.find((source) => source.region === region && source.account === account.id && source.prefix === prefix);
      const standbyAccountReplica =
        findInStandbyAccount(oldRegion) === undefined ? findInStandbyAccount(account.region) : undefined;
      const replica =
        sources.find(
          (source) => source.region === account.region && source.account === id && prefix.startsWith(source.prefix),
        ) ?? standbyAccountReplica;
      return replica === undefined ? [] : { from: `${host}/${prefix}`, to: `${replica.host}/${prefix}` };
    });
}

/**
 * Groups the gateways' DNS names by their `dnsRecord` setting ("owned", "shared" or "none"), which says who writes
 * their DNS records. Names without a hosted zone count as "none". The function reads the configuration instead of the
 * plan, because a standby's plan has no records until the standby is active.
 */
export function groupGatewayDnsNamesByRecordOwner({
  applications,
}: StackConfig): Readonly<Record<ConfiguredGateway["dnsRecord"], readonly string[]>> {
  const sorted = { owned: [] as string[], shared: [] as string[], none: [] as string[] };
  for (const { names, dnsRecord } of listGateways(applications)) {
    for (const { name, hostedZoneId } of names) sorted[hostedZoneId === undefined ? "none" : dnsRecord].push(name);
  }
  return sorted;
}
