/** Registry mirrors and logins, additional trusted roots, and the signatures that images need. */

import { createPublicKey } from "node:crypto";
import { parsePasswords } from "../../config/read/registry-passwords";
import { getLoginHost } from "../../config/schema/registry-schema";
import type { StackConfig } from "../../config/schema/schema";
import { defined } from "../defined";
import { listEcrRepositories } from "../registries";
import { sortBy } from "../user-data";
import { document } from "./document";

export interface RegistryAccess {
  /** Workers get the kubelet's credential provider for ECR. */
  readonly hasEcr?: true;
  /** In the plan, `password` is a name for the secret and its revision. `insertPasswords` replaces it. */
  readonly logins?: readonly { readonly registry: string; readonly username: string; readonly password: string }[];
}

export interface RegistrySettings extends RegistryAccess {
  readonly mirrors: readonly { readonly registry: string; readonly endpoint: string }[];
  readonly trustedRoots: StackConfig["talos"]["trustedRoots"];
  readonly imageVerification: StackConfig["talos"]["imageVerification"];
}

export function planRegistryAccess(config: StackConfig): RegistryAccess {
  const logins = sortBy(config.registryLogins ?? [], ({ registry }) => registry).map(
    ({ registry, username, revision }) => ({
      registry,
      username,
      password: `secret:registryPasswords.${registry}#${revision}`,
    }),
  );
  return { ...(listEcrRepositories(config).length > 0 && { hasEcr: true }), ...(logins.length > 0 && { logins }) };
}

/** `secret` is the value of `registryPasswords`. */
export function insertPasswords<Cluster extends RegistryAccess>(cluster: Cluster, secret: string): Cluster {
  if (cluster.logins === undefined) return cluster;
  const passwords = parsePasswords(secret) ?? {};
  const logins = cluster.logins.map((login) => {
    const password = passwords[login.registry];
    if (password === undefined) throw new Error(`palisade:registryPasswords: has no password for ${login.registry}`);
    return { ...login, password };
  });
  return { ...cluster, logins };
}

export function renderLogins({ logins = [] }: RegistrySettings): readonly object[] {
  return logins.map(({ registry, username, password }) =>
    document("RegistryAuthConfig", { name: getLoginHost(registry), username, password }),
  );
}

export function registryMirrors({ mirrors }: RegistrySettings): readonly object[] {
  return mirrors.map(({ registry, endpoint }) =>
    document("RegistryMirrorConfig", {
      name: registry,
      endpoints: [{ url: endpoint, ...(namesItsApi(endpoint) ? { overridePath: true } : {}) }],
      // The mirror contains what was reviewed: an image that it doesn't have isn't pulled from elsewhere.
      skipFallback: true,
    }),
  );
}

/** A path that includes the registry API's own `/v2` is complete. containerd adds it to any other path. */
function namesItsApi(endpoint: string): boolean {
  return /\/v2(?:\/|$)/.test(endpoint);
}

export function trustedRoots(cluster: RegistrySettings): readonly object[] {
  return cluster.trustedRoots.map(({ name, certificates }) =>
    document("TrustedRootsConfig", {
      name,
      certificates: certificates.endsWith("\n") ? certificates : `${certificates}\n`,
    }),
  );
}

export function imageVerification({ imageVerification: rules }: RegistrySettings): readonly object[] {
  if (rules.length === 0) return [];
  return [document("ImageVerificationConfig", { rules: rules.map(imageRule) })];
}

/**
 * The public key in PEM, or undefined if the text cannot be parsed. Talos names its field `certificate`, but parses only
 * a public key (internal/pkg/containers/image/verify). A key keeps its bytes, because other bytes replace nodes.
 */
export function readSigningKey(pem: string): string | undefined {
  try {
    const key = createPublicKey(pem);
    return pem.includes("BEGIN CERTIFICATE") ? key.export({ type: "spki", format: "pem" }).toString() : pem;
  } catch {
    return undefined;
  }
}

function imageRule(rule: RegistrySettings["imageVerification"][number]): object {
  const { image } = rule;
  switch (rule.verify) {
    case "keyless": {
      const { issuer, subject, subjectRegex } = rule;
      return {
        image,
        keyless: {
          issuer,
          ...defined({ subject, subjectRegex }),
        },
      };
    }
    case "public-key":
      return { image, publicKey: { certificate: readSigningKey(rule.publicKey) ?? rule.publicKey } };
    case "skip":
    case "deny":
      return { image, [rule.verify]: true };
  }
}
