/**
 * Builds the API server's settings for single sign-on. Talos 1.14 has a document for Kubernetes'
 * AuthenticationConfiguration. Talos 1.13 has none, so it gets the `oidc-` arguments. Those can't require one of
 * several values, or an entry of a list, and take a CA only as a file. With a required claim or a CA, it gets the
 * configuration as a file instead.
 */
import type { SingleSignOn } from "../../config/schema/access-schema";
import { SSO_USER_AND_GROUP_PREFIX } from "../kubernetes/user-permissions";
import { omitUndefined } from "../optional-properties";
import type { KubernetesComponentExtraArgs } from "./arguments";
import type { ClusterWideMachineSettings } from "./plan";

/** The folder of the file on Talos 1.13, on the node and in the API server's pod. Talos creates files only in /var. */
export const AUTHENTICATION_FOLDER = "/var/lib/palisade-authentication";
const AUTHENTICATION_FILE = `${AUTHENTICATION_FOLDER}/config.json`;

/** Returns the entry of an AuthenticationConfiguration's `jwt` list for the identity provider. */
export function buildJwtAuthenticator(singleSignOn: SingleSignOn): object {
  const { issuerUrl, clientId, usernameClaim, groupsClaim, requiredClaim, certificateAuthority } = singleSignOn;
  const claim = (name: string) => ({ claim: name, prefix: SSO_USER_AND_GROUP_PREFIX });
  return {
    issuer: { url: issuerUrl, audiences: [clientId], ...omitUndefined({ certificateAuthority }) },
    claimMappings: { username: claim(usernameClaim), groups: claim(groupsClaim) },
    ...omitUndefined({ claimValidationRules: requiredClaim && [buildClaimRule(requiredClaim)] }),
  };
}

/**
 * Returns the rule that a claim is one of the values, or is a list that contains one. The name and the values are
 * written as JSON strings, which are CEL strings too.
 */
function buildClaimRule({ name, values }: NonNullable<SingleSignOn["requiredClaim"]>): object {
  const accepted = JSON.stringify(values);
  // A missing claim becomes an empty list. `NAME in claims` would be an error in newer versions of Kubernetes.
  const claim = `dyn(claims)[?${JSON.stringify(name)}].orValue(dyn([]))`;
  return {
    expression: `type(${claim}) == list ? ${claim}.exists(v, v in ${accepted}) : ${claim} in ${accepted}`,
    message: `the token's claim ${name} is missing, or has none of the values ${values.join(", ")}; sign in again with the method that access.singleSignOn.requiredClaim requires`,
  };
}

function needsFile({ requiredClaim, certificateAuthority }: SingleSignOn): boolean {
  return requiredClaim !== undefined || certificateAuthority !== undefined;
}

/** Returns the API server's arguments for single sign-on on Talos 1.13. */
export function buildSignOnArguments({ singleSignOn }: ClusterWideMachineSettings): KubernetesComponentExtraArgs {
  if (singleSignOn === undefined) return {};
  if (needsFile(singleSignOn)) return { "authentication-config": AUTHENTICATION_FILE };
  return {
    "oidc-issuer-url": singleSignOn.issuerUrl,
    "oidc-client-id": singleSignOn.clientId,
    "oidc-username-claim": singleSignOn.usernameClaim,
    "oidc-username-prefix": SSO_USER_AND_GROUP_PREFIX,
    "oidc-groups-claim": singleSignOn.groupsClaim,
    "oidc-groups-prefix": SSO_USER_AND_GROUP_PREFIX,
  };
}

/** Returns Talos 1.13's `machine.files` and `cluster.apiServer.extraVolumes`, if single sign-on needs the file. */
export function planAuthenticationFile({
  singleSignOn,
}: ClusterWideMachineSettings): Readonly<Record<"files" | "extraVolumes", readonly object[]>> | undefined {
  if (singleSignOn === undefined || !needsFile(singleSignOn)) return undefined;
  // Kubernetes reads the version v1 only from 1.34 on. The file has no `anonymous` section, because Talos 1.13 passes
  // --anonymous-auth=false, and the API server doesn't start with both.
  const content = JSON.stringify({
    apiVersion: "apiserver.config.k8s.io/v1beta1",
    kind: "AuthenticationConfiguration",
    jwt: [buildJwtAuthenticator(singleSignOn)],
  });
  return {
    // The file has no secret. It belongs to root, and the API server runs as another user.
    files: [{ op: "create", path: AUTHENTICATION_FILE, permissions: 0o444, content }],
    extraVolumes: [{ hostPath: AUTHENTICATION_FOLDER, mountPath: AUTHENTICATION_FOLDER, readonly: true }],
  };
}

/** Reads the issuer from a control plane node's machine configuration: from the argument, the document or the file. */
export function readSignOnIssuer(machineConfig: string): string | undefined {
  // The file is JSON in a YAML string, so its quotes may be escaped.
  const text = machineConfig.replaceAll(/\\?"/g, "");
  return /(?:oidc-issuer-url: |- issuer:\s+url: |\{issuer:\{url:)(https:[^\s,]+)/.exec(text)?.[1];
}
