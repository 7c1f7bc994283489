/**
 * Determines the keys and CAs that nodes get in this run, by applying each `revoke`, key rotation and renewal to the
 * cluster's original secrets bundle.
 */
import { X509Certificate } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { parseRotation } from "../../model/control-plane/key-rotation";
import type { ClusterPlan } from "../../model/machine/plan";
import { parseGeneration, readAuthority } from "../../pki/authority-text";
import { joinTrusted, listKeySets, listSecretboxKeys, type SecretsBundle } from "../../pki/bundle";
import { readBundle, renderBundle } from "../../pki/bundle-yaml";
import { parseJoinTokens } from "../../pki/join-tokens";
import { type KeyDigests, listChangedKeys } from "../../pki/key-digests";
import { renewAuthorities } from "../../pki/renewal";
import { spellDocs } from "../../policy/spelling";
import { planned } from "../component";
import { alwaysKnown } from "../when-resolved";
import { checkBundle, type ImportedBundle, importedSecrets, refusal } from "./imported-secrets";
import { TalosSecrets } from "./talos-secrets";

/** The Talos CA from the stack's configuration, and what the running cluster reports about its keys. */
export interface TalosAuthority {
  /** The output of `revoke --print-authority`, which contains the Talos CA and the join tokens. */
  readonly text?: pulumi.Output<string>;
  /** The fingerprint of the Talos CA that the running cluster has. */
  readonly running?: string | Promise<string | undefined>;
  /** Digests of the running cluster's other keys, without which a new node could not join etcd or read Secrets. */
  readonly runningKeys?: Promise<KeyDigests | undefined>;
  /** Whether the cluster's CAs may have been renewed. */
  readonly wasRenewed?: Promise<boolean>;
}

interface KeySources {
  readonly imported?: Omit<ImportedBundle, "now">;
  readonly talosAuthority?: TalosAuthority;
  readonly protect: boolean;
  readonly now: Date;
}

interface ClusterKeys {
  readonly bundle: pulumi.Output<SecretsBundle>;
  /** The PEM certificates of the Kubernetes CAs that API clients trust. */
  readonly kubernetesAuthority: pulumi.Output<string>;
}

/**
 * Creates or imports one secrets bundle for each generation of a key rotation, and returns the keys that nodes get in
 * this run. Every generation stays in the Pulumi state, so new keys never pass through a stack file or the machine that
 * runs `rotate`.
 */
export function createClusterKeys(
  cluster: Pick<ClusterPlan, "keys" | "kubeSpan">,
  { imported, talosAuthority = {}, protect, now }: KeySources,
  opts: pulumi.ComponentResourceOptions,
): ClusterKeys {
  const { generation: newest, issuing, isUnused } = parseRotation(cluster.keys?.rotation);
  const isChanged = cluster.keys !== undefined;
  const generations = Array.from({ length: newest + 1 }, (_, generation) => {
    if (generation === 0 && imported !== undefined) return importedSecrets({ ...imported, now }, isChanged);
    // The newest keys aren't protected during the rotation stage `accept`, because reverting that stage deletes them.
    const isRevertible = isUnused && generation === newest;
    const args = { generation, protect: protect && !isRevertible, mayExpire: isChanged };
    return new TalosSecrets(generation === 0 ? "talos-secrets" : `talos-secrets-${generation}`, args, opts).bundle;
  });
  const { text = pulumi.output(""), running, runningKeys, wasRenewed } = talosAuthority;
  const bundle = pulumi
    .all([pulumi.all(generations), text, running, runningKeys, wasRenewed])
    .apply(async ([all, revoked, fingerprint, digests = {}, isRenewed]) => {
      const selected = await selectKeys(cluster, all, revoked);
      // The bundle is validated at the current time instead of `now`, because the TLS provider may have created a CA
      // since `now`.
      if (isChanged) await checkBundle("keys", readBundle(renderBundle(selected), new Date()));
      rejectOtherKeys(selected, fingerprint, digests, isChanged || isRenewed === true);
      return selected;
    });
  const trusted = bundle.apply((keys) => joinTrusted(keys, "k8s"));
  // A preview of the rotation stage `accept` doesn't know the new CA yet but must reach the cluster, so it falls back
  // to the CA that issues certificates.
  const known =
    pulumi.runtime.isDryRun() && isUnused
      ? alwaysKnown(trusted, planned(generations[issuing], "issuing keys").certs.k8s.crt)
      : trusted;
  return { bundle, kubernetesAuthority: pulumi.unsecret(known) };
}

/**
 * Builds the secrets bundle that nodes get from all generations of keys, according to the rotation stage, the renewal
 * date and the last `revoke`. `revoked` is the value of the `talosAuthority` setting, or an empty string.
 */
export async function selectKeys(
  { keys, kubeSpan }: Pick<ClusterPlan, "keys" | "kubeSpan">,
  generations: readonly SecretsBundle[],
  revoked: string,
): Promise<SecretsBundle> {
  const { issuing, accepted } = parseRotation(keys?.rotation);
  const { cluster } = planned(generations[0], "first keys");
  const select = async (generation: number): Promise<SecretsBundle> => {
    const { retired: _, ...own } = planned(generations[generation], `keys of generation ${generation}`);
    const replaced = parseGeneration(revoked) === generation ? revoked : "";
    const bundle = {
      ...own,
      ...parseJoinTokens(replaced),
      // With KubeSpan, the cluster keeps its original discovery secret. Nodes with different discovery secrets don't
      // see each other, which would split the mesh.
      cluster: kubeSpan ? cluster : { ...own.cluster, id: cluster.id },
      certs: { ...own.certs, os: readAuthority(replaced) ?? own.certs.os },
    };
    return keys?.renewedOn === undefined ? bundle : await renewAuthorities(bundle, keys.renewedOn);
  };
  const bundle = { ...(await select(issuing)), ...(accepted !== undefined && { accepted: await select(accepted) }) };
  const retired = generations.flatMap(listSecretboxKeys).filter((key) => !listSecretboxKeys(bundle).includes(key));
  return retired.length === 0 ? bundle : { ...bundle, retired };
}

/** The paths in the secrets bundle that the `revoke` command replaces. */
const REVOKED = ["trustdinfo.token", "certs.os.key"];

/**
 * Throws an error unless the running cluster issues certificates with keys of this bundle. With other keys, new nodes
 * would trust a revoked CA again, or could not join the cluster.
 */
export function rejectOtherKeys(
  bundle: SecretsBundle,
  fingerprint: string | undefined,
  digests: KeyDigests,
  isRenewed: boolean,
): void {
  const compare = (keys: SecretsBundle): readonly string[] => listChangedKeys(keys, digests, isRenewed);
  const [closest = bundle] = listKeySets(bundle).toSorted((a, b) => compare(a).length - compare(b).length);
  const changed = compare(closest);
  if (changed.some((path) => !REVOKED.includes(path))) {
    throw refusal(
      `palisade:secretsBundle: differs from the running cluster in ${changed.join(", ")}, so no node was changed; restore the previous value, or create a new environment for these secrets`,
    );
  }
  const hasOtherAuthority =
    isRenewed && "certs.os.key" in digests
      ? changed.includes("certs.os.key")
      : fingerprint !== undefined && new X509Certificate(closest.certs.os.crt).fingerprint256 !== fingerprint;
  if (hasOtherAuthority) {
    throw refusal(
      `palisade:talosAuthority: the cluster has another Talos CA than this stack, so no node was changed; after the command revoke, set what revoke --print-authority prints (${spellDocs("docs/runbooks/leaked-talosconfig.md")})`,
    );
  }
  if (changed.length > 0) {
    throw refusal(
      "palisade:talosAuthority: the cluster has other join tokens than this stack, so no node was changed; set all that revoke --print-authority prints. Only the command revoke can rotate them",
    );
  }
}
