/** Recognizes private ECR registries among the sources of `applications.images`. */

export interface EcrSource {
  /** Of the entry in `applications.images`. */
  readonly index: number;
  readonly host: string;
  readonly account: string;
  readonly region: string;
  /** What the names of its repositories begin with: "shop/", or "" for all. */
  readonly prefix: string;
}

/** IPv4 and dual-stack host names, each also for FIPS. */
const SOURCE =
  /^((\d{12})\.dkr(?:\.ecr(?:-fips)?\.([a-z0-9-]+)\.amazonaws\.com|-ecr(?:-fips)?\.([a-z0-9-]+)\.on\.aws))\/(.*)$/;

/** A registry with a mirror is left out: nodes never call it. */
export function listEcrSources(
  sources: readonly (string | undefined)[],
  mirrors: readonly ({ readonly registry?: string | undefined } | undefined)[],
): readonly EcrSource[] {
  return sources.flatMap((source, index) => {
    const [, host, account = "", region, dualStackRegion = "", prefix = ""] = SOURCE.exec(source ?? "") ?? [];
    if (host === undefined || mirrors.some((mirror) => mirror?.registry === host)) return [];
    return [{ index, host, account, region: region ?? dualStackRegion, prefix }];
  });
}

export function isEcrHost(host: string): boolean {
  return /\.dkr[.-]ecr(?:-fips)?\./.test(host);
}
