/** What a control plane's machine configuration says about its cluster, and the certificates with which the function calls that cluster. */

import { createHash } from "node:crypto";
import { parseAllDocuments } from "yaml";
import type { ClusterTarget, ControlPlaneTarget } from "../../model/control-plane/cluster-target";
import type { CertificateAndKey } from "../../pki/bundle";
import { clientCertificate } from "../../pki/client-certificate";
import { readWorkerToken } from "../../pki/join-tokens";
import { digestKeys, type KeyDigests } from "../../pki/key-digests";
import { spellCommand } from "../../policy/spelling";
import type { BootstrapTokens } from "../kubernetes/credentials";
import { StepError } from "../step-error";

export interface ClusterIdentity {
  /** Digest of the cluster's ID: it identifies the cluster without revealing the ID. */
  readonly key: string;
  readonly talosAuthority: CertificateAndKey;
  /** Certificates of other CAs that Talos accepts. While a CA is replaced, nodes have certificates of either. */
  readonly acceptedAuthorities: readonly string[];
  readonly kubernetesAuthority: CertificateAndKey;
  /** The certificates of the four CAs, by name. */
  readonly authorities: Readonly<Record<string, string>>;
  readonly keyDigests: KeyDigests;
  /** Undefined if all nodes share one token. */
  readonly bootstrapTokens: BootstrapTokens | undefined;
}

/** The function's client certificates, with their keys. */
export interface ClusterAccess {
  readonly talos: CertificateAndKey;
  readonly kubernetes: CertificateAndKey;
}

type Part = Readonly<Record<string, unknown>>;

/** Throws a StepError if the configuration belongs to another kind of node or another cluster. No message quotes the configuration. */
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
  const [machine, cluster] = [partOf(main, "machine"), partOf(main, "cluster")];
  const byKind = (kind: string): Part => documents.find((document) => document["kind"] === kind) ?? {};

  // Talos 1.14 has separate documents for what 1.13 keeps in one.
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
  const etcd = decodedPair(partOf(partOf(cluster, "etcd"), "ca"))?.crt;
  const aggregator =
    partOf(byKind("KubeAggregatorCAConfig"), "issuingCA")["cert"] ?? decode(partOf(cluster, "aggregatorCA")["crt"]);
  return {
    key: clusterKey(id),
    bootstrapTokens: worker === undefined ? undefined : { worker, controlPlane: String(cluster["token"]) },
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
      "secrets.secretboxencryptionsecret":
        readSecretboxKey(byKind("KubeEtcdEncryptionConfig")) ?? cluster["secretboxEncryptionSecret"],
      "certs.etcd": etcd,
      "certs.k8s": kubernetesAuthority.crt,
      "trustdinfo.token": machine["token"],
      "certs.k8saggregator": aggregator,
      "certs.k8sserviceaccount":
        partOf(byKind("KubeServiceAccountConfig"), "issuer")["privateKey"] ??
        decode(partOf(cluster, "serviceAccount")["key"]),
    }),
  };
}

/** The first key of the first provider is the one that encrypts. */
function readSecretboxKey(document: Part): unknown {
  const first = (part: Part, name: string): Part => [part[name]].flat().find(isPart) ?? {};
  const provider = first(first(partOf(document, "config"), "resources"), "providers");
  return first(partOf(provider, "secretbox"), "keys")["secret"];
}

export function clusterKey(clusterId: string): string {
  return createHash("sha256").update(clusterId).digest("hex").slice(0, 32);
}

function certificatesIn(list: unknown): readonly string[] {
  const entries = Array.isArray(list) ? list.filter(isPart) : [];
  return entries.map(({ crt }) => Buffer.from(String(crt), "base64").toString());
}

/** Valid for a quarter of an hour: longer than any call of the function. */
export async function clusterAccess(identity: ClusterIdentity, now: Date): Promise<ClusterAccess> {
  const request = { commonName: "palisade-reconcile", now, hours: 0.25 };
  const [talos, kubernetes] = await Promise.all([
    // Only an administrator may bootstrap etcd and remove its members.
    clientCertificate({ ...request, authority: identity.talosAuthority, organizations: ["os:admin"] }),
    // No narrower group that exists in every cluster may delete nodes.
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

/** PEM texts in base64, as the v1alpha1 document has them. */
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
