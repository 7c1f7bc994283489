/** What a standby does differently from the environment whose applications it takes over. */
import { type EcrSource, listEcrSources } from "../config/schema/ecr";
import { type Gateway, listGateways } from "../config/schema/gateways";
import type { StackConfig } from "../config/schema/schema";
import { physicalName, roleArn } from "./names";

/** Replaces the beginning of a value. */
export interface Redirection {
  readonly from: string;
  readonly to: string;
}

export interface Redirections {
  readonly images: readonly Redirection[];
  /** For the environment variables with these names. */
  readonly variables: readonly (Redirection & { readonly names: readonly string[] })[];
}

/** The error with which the program of a waiting standby ends. `palisade up` takes it for a success. */
export function describeWaiting(environment: string): string {
  return `${environment} is a standby: its cluster is deployed, and the program's own resources wait for the failover`;
}

/** Returns what pods may name of the primary, and what they should use instead. */
export function planRedirections(config: StackConfig): Redirections {
  const { account, standby } = config;
  const region = standby?.region === account.region ? undefined : standby?.region;
  const namePodRoles = (environment: string): string => roleArn(config, physicalName({ environment }, "pod-"));
  const roles = standby?.of && { from: namePodRoles(standby.of), to: namePodRoles(config.environment) };
  return {
    images: region === undefined ? [] : planImageRedirections(config, region),
    variables: [
      ...(roles ? [{ names: ["AWS_ROLE_ARN"], ...roles }] : []),
      ...(region ? [{ names: ["AWS_REGION", "AWS_DEFAULT_REGION"], from: region, to: account.region }] : []),
    ],
  };
}

/**
 * Redirects each source of `applications.images` in the primary's region whose replica the list has too. Admission would
 * reject any other, although the original may work. The replica is in the source's own account, or in the standby's if
 * the primary is in another one.
 */
function planImageRedirections(config: StackConfig, oldRegion: string): readonly Redirection[] {
  const { account, applications, registryMirrors } = config;
  const sources = listEcrSources(applications.images, registryMirrors);
  return sources
    .filter(({ region }) => region === oldRegion)
    .flatMap(({ host, account: id, prefix }) => {
      const findOwn = (region: string): EcrSource | undefined =>
        sources.find((one) => one.region === region && one.account === account.id && one.prefix === prefix);
      const ofOtherAccount = findOwn(oldRegion) === undefined ? findOwn(account.region) : undefined;
      const replica =
        sources.find((one) => one.region === account.region && one.account === id && prefix.startsWith(one.prefix)) ??
        ofOtherAccount;
      return replica === undefined ? [] : { from: `${host}/${prefix}`, to: `${replica.host}/${prefix}` };
    });
}

/** Sorts the gateways' names by who writes their records. The plan of a standby has none until it is active. */
export function sortGatewayNames({
  applications,
}: StackConfig): Readonly<Record<Gateway["dnsRecord"], readonly string[]>> {
  const sorted = { owned: [] as string[], shared: [] as string[], none: [] as string[] };
  for (const { names, dnsRecord } of listGateways(applications)) {
    for (const { name, hostedZoneId } of names) sorted[hostedZoneId === undefined ? "none" : dnsRecord].push(name);
  }
  return sorted;
}
