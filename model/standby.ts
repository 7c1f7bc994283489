/** What a standby does differently from the environment whose applications it takes over. */
import { type EcrSource, listEcrSources } from "../config/schema/ecr";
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
  const findSource = (region: string, id: string, path: string): EcrSource | undefined =>
    sources.find((one) => one.region === region && one.account === id && path.startsWith(one.prefix));
  return sources
    .filter(({ region }) => region === oldRegion)
    .flatMap(({ host, account: id, prefix }) => {
      const isOfPrimary = findSource(oldRegion, account.id, prefix) === undefined;
      const replica =
        findSource(account.region, id, prefix) ??
        (isOfPrimary ? findSource(account.region, account.id, prefix) : undefined);
      return replica === undefined ? [] : { from: `${host}/${prefix}`, to: `${replica.host}/${prefix}` };
    });
}
