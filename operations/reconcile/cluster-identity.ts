/**
 * Extracts a cluster's ID, CAs and keys from a control plane node's machine configuration, and creates the client
 * certificates with which the reconcile Lambda function calls the cluster.
 */

import { createHash } from "node:crypto";
import { parseAllDocuments } from "yaml";
import type { ClusterTarget, ControlPlaneTarget } from "../../model/control-plane/cluster-target";
import { KEYS_ANNOTATION } from "../../model/control-plane/key-rotation";
import { defined } from "../../model/defined";
import type { CertificateAndKey } from "../../pki/bundle";
import { clientCertificate } from "../../pki/client-certificate";
import { splitCertificates } from "../../pki/issuer";
import { readAcceptedTokens, readWorkerToken } from "../../pki/join-tokens";
import { digestKeys, type KeyDigests } from "../../pki/key-digests";
import { spellCommand } from "../../policy/spelling";
import { findEncryptionKeys } from "../etcd/encryption-keys";
import type { BootstrapTokens } from "../kubernetes/credentials";
import { StepError } from "../step-error";

/** The ID, CAs, keys and tokens of a cluster, as read from a control plane node's machine configuration. */
export interface ClusterIdentity {
  /** The digest of the cluster's ID, which identifies the cluster without revealing the ID. */
  readonly key: string;
  readonly talosAuthority: CertificateAndKey;
  /**
   * The certificates of the other CAs that Talos accepts. While the Talos CA is being replaced, a node may have a
   * certificate from the old or the new CA.
   */
  readonly acceptedAuthorities: readonly string[];
  readonly kubernetesAuthority: CertificateAndKey;
  /**
   * The Kubernetes and aggregator CA certificates that the API servers trust. Each value has the certificate of one CA,
   * or of two during a key rotation.
   */
  readonly trusted: Readonly<Record<"kubernetes" | "aggregator", string>>;
  /**
   * The name of the current set of keys (see model/control-plane/key-rotation.ts). It is undefined while the cluster
   * has its original keys.
   */
  readonly rotation: string | undefined;
  /**
   * The keys with which Kubernetes encrypts objects in etcd. The first key encrypts. During a key rotation, the second
   * key is accepted for decryption.
   */
  readonly secretboxKeys: readonly string[];
  readonly serviceAccountKey: string;
  /** The certificates of the four CAs (Talos, Kubernetes, etcd and aggregator), by name. */
  readonly authorities: Readonly<Record<string, string>>;
  readonly keyDigests: KeyDigests;
  /** The separate bootstrap tokens of control plane nodes and workers, or undefined if all nodes share one token. */
  readonly bootstrapTokens: BootstrapTokens | undefined;
}

/** The client certificates and keys with which the reconcile Lambda function calls the Talos and Kubernetes APIs. */
export interface ClusterAccess {
  readonly talos: CertificateAndKey;
  readonly kubernetes: CertificateAndKey;
}

type Part = Readonly<Record<string, unknown>>;

/**
 * Parses a control plane node's machine configuration into the identity of its cluster. Throws a `StepError` if the
 * configuration is invalid, or belongs to another kind of node or another cluster. No message quotes the configuration.
 */
export function clusterIdentity(text: string, target: ClusterTarget, node: ControlPlaneTarget): ClusterIdentity {
  const refuse = (message: string): StepError =>
    new StepError(
      "read-configuration",
      node.identity,
      `the machine configuration in ${node.configSecret} ${message}`,
      `run ${spellCommand("up", target.environment)} to write it again`,
    );
  const documents = documentsOf(text);
  if (documents === undefined) throw refuse("is not YAML");
  const main = documents.find((document) => "machine" in document) ?? {};
  const machine = partOf(main, "machine");
  const cluster = partOf(main, "cluster");
  const byKind = (kind: string): Part => documents.find((document) => document["kind"] === kind) ?? {};

  // Each setting is looked up in two places, because Talos 1.14 has separate documents for what Talos 1.13 keeps in its
  // main document.
  const named = byKind("KubeClusterConfig");
  const issuing = partOf(byKind("KubeAPIServerCAConfig"), "issuingCA");
  const name = named["clusterName"] ?? cluster["clusterName"];
  const endpoint = named["endpoint"] ?? partOf(cluster, "controlPlane")["endpoint"];
  const id = byKind("DiscoveryIdentityConfig")["clusterID"] ?? cluster["id"];
  const talosAuthority = decodedPair(partOf(machine, "ca"));
  const kubernetesAuthority = pairOf(issuing["cert"], issuing["key"]) ?? decodedPair(partOf(cluster, "ca"));

  if (machine["type"] !== "controlplane") throw refuse("is not for a control plane node");
  if (name !== target.clusterName || endpoint !== target.endpoint) {
    throw refuse(`belongs to the cluster ${String(name)} at ${String(endpoint)}, not to ${target.clusterName}`);
  }
  if (typeof id !== "string" || talosAuthority === undefined || kubernetesAuthority === undefined) {
    throw refuse("lacks the cluster's ID, or a CA or its key");
  }
  const worker = readWorkerToken(text);
  const etcdAuthority = decodedPair(partOf(partOf(cluster, "etcd"), "ca"));
  const etcd = splitCertificates(etcdAuthority?.crt ?? "")[0];
  const { cert, key } = partOf(byKind("KubeAggregatorCAConfig"), "issuingCA");
  const aggregatorAuthority = pairOf(cert, key) ?? decodedPair(partOf(cluster, "aggregatorCA"));
  const aggregator = aggregatorAuthority?.crt;
  // The certificates are sorted, so that the key rotation stages "accept" and "issue" give the same text.
  const joinTrusted = (kind: string, crt = ""): string =>
    [crt, byKind(kind)["acceptedCAs"] ?? []].flat().sort().join("");
  const annotations = { ...partOf(machine, "nodeAnnotations"), ...partOf(byKind("KubeNodeConfig"), "annotations") };
  const serviceAccountKey =
    partOf(byKind("KubeServiceAccountConfig"), "issuer")["privateKey"] ??
    decode(partOf(cluster, "serviceAccount")["key"]);
  const secretboxKeys = findEncryptionKeys(text);
  return {
    key: clusterKey(id),
    bootstrapTokens:
      worker === undefined
        ? undefined
        : { worker, controlPlane: String(cluster["token"]), ...defined({ accepted: readAcceptedTokens(text) }) },
    trusted: {
      kubernetes: joinTrusted("KubeAPIServerCAConfig", kubernetesAuthority.crt),
      aggregator: joinTrusted("KubeAggregatorCAConfig", aggregator),
    },
    rotation: annotations[KEYS_ANNOTATION]?.toString(),
    secretboxKeys,
    serviceAccountKey: String(serviceAccountKey),
    talosAuthority,
    acceptedAuthorities: certificatesIn(machine["acceptedCAs"]),
    kubernetesAuthority,
    authorities: {
      Talos: talosAuthority.crt,
      Kubernetes: kubernetesAuthority.crt,
      ...(etcd === undefined ? {} : { etcd }),
      ...(typeof aggregator === "string" ? { aggregator } : {}),
    },
    keyDigests: digestKeys({
      "cluster.id": id,
      "secrets.secretboxencryptionsecret": secretboxKeys[0],
      "certs.etcd": etcd,
      "certs.k8s": kubernetesAuthority.crt,
      "trustdinfo.token": machine["token"],
      "certs.k8saggregator": aggregator,
      "certs.k8sserviceaccount": serviceAccountKey,
      "certs.etcd.key": etcdAuthority?.key,
      "certs.k8s.key": kubernetesAuthority.key,
      "certs.k8saggregator.key": aggregatorAuthority?.key,
      "certs.os.key": talosAuthority.key,
    }),
  };
}

/** Returns a digest of a cluster's ID, which names the cluster's records in S3 without revealing the ID. */
export function clusterKey(clusterId: string): string {
  return createHash("sha256").update(clusterId).digest("hex").slice(0, 32);
}

function certificatesIn(list: unknown): readonly string[] {
  const entries = Array.isArray(list) ? list.filter(isPart) : [];
  return entries.map(({ crt }) => Buffer.from(String(crt), "base64").toString());
}

/**
 * Signs administrator client certificates for the Talos and Kubernetes APIs. They are valid for 15 minutes, which
 * covers the longest invocation of the reconcile Lambda function.
 */
export async function clusterAccess(identity: ClusterIdentity, now: Date): Promise<ClusterAccess> {
  const request = { commonName: "palisade-reconcile", now, hours: 0.25 };
  const [talos, kubernetes] = await Promise.all([
    // The Talos role is os:admin, because only an administrator may bootstrap etcd and remove its members.
    clientCertificate({ ...request, authority: identity.talosAuthority, organizations: ["os:admin"] }),
    // The Kubernetes group is system:masters, because no narrower group that exists in every cluster may delete Nodes.
    clientCertificate({ ...request, authority: identity.kubernetesAuthority, organizations: ["system:masters"] }),
  ]);
  return { talos, kubernetes };
}

function documentsOf(text: string): readonly Part[] | undefined {
  const documents = parseAllDocuments(text);
  if (!Array.isArray(documents) || documents.some(({ errors }) => errors.length > 0)) return undefined;
  return documents.map((document) => document.toJS() as unknown).filter(isPart);
}

function isPart(value: unknown): value is Part {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function partOf(part: Part, name: string): Part {
  const value = part[name];
  return isPart(value) ? value : {};
}

/**
 * Decodes a certificate and its key from base64-encoded PEM, the form in which Talos' v1alpha1 document stores them.
 */
function decodedPair({ crt, key }: Part): CertificateAndKey | undefined {
  return pairOf(decode(crt), decode(key));
}

function decode(value: unknown): string | undefined {
  return typeof value === "string" ? Buffer.from(value, "base64").toString() : undefined;
}

function pairOf(crt: unknown, key: unknown): CertificateAndKey | undefined {
  const isPem = (value: unknown): value is string => typeof value === "string" && value.startsWith("-----BEGIN ");
  return isPem(crt) && isPem(key) ? { crt, key } : undefined;
}
