/** Recognizes private ECR registries among the sources of `applications.images`. */

/** An entry of `applications.images` that names a private ECR registry. */
export interface EcrImageSource {
  /** The index of the entry in `applications.images`. */
  readonly index: number;
  readonly host: string;
  readonly account: string;
  readonly region: string;
  /** The prefix of the allowed repositories' names, such as "shop/", or "" for all repositories. */
  readonly prefix: string;
}

/**
 * Matches an image source in a private ECR registry. The host name may be IPv4 or dual-stack, each with or without
 * FIPS.
 */
const ECR_SOURCE_PATTERN =
  /^((\d{12})\.dkr(?:\.ecr(?:-fips)?\.([a-z0-9-]+)\.amazonaws\.com|-ecr(?:-fips)?\.([a-z0-9-]+)\.on\.aws))\/(.*)$/;

/**
 * Returns the image sources that are private ECR registries. A registry that has a mirror is left out, because nodes
 * never call it.
 */
export function listEcrImageSources(
  sources: readonly (string | undefined)[],
  mirrors: readonly ({ readonly registry?: string | undefined } | undefined)[],
): readonly EcrImageSource[] {
  return sources.flatMap((source, index) => {
    const [, host, account = "", region, dualStackRegion = "", prefix = ""] =
      ECR_SOURCE_PATTERN.exec(source ?? "") ?? [];
    if (host === undefined || mirrors.some((mirror) => mirror?.registry === host)) return [];
    return [{ index, host, account, region: region ?? dualStackRegion, prefix }];
  });
}

export function isEcrHost(host: string): boolean {
  return /\.dkr[.-]ecr(?:-fips)?\./.test(host);
}
