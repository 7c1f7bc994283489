/**
 * Reads and writes secrets bundles in the format of talosctl's `secrets.yaml`. No message contains a value of the
 * bundle.
 */

import { stringify } from "yaml";
import { decodeBase64, decodeUrlBase64 } from "./base64";
import type { SecretsBundle } from "./bundle";
import { type CheckedKeys, checkKeys, type KeyFacts } from "./bundle-authority";
import { type Part, readParts } from "./bundle-parts";
import { at, type BundleProblem } from "./bundle-problem";
import { EXPIRED } from "./ca-certificate";

interface BundleReport {
  /** The public details of each key that could be parsed, whether it is valid or not. */
  readonly keys: readonly KeyFacts[];
  /** The warnings about CAs that are still valid, but expire soon. */
  readonly warnings: readonly BundleProblem[];
}

export interface GoodBundle extends BundleReport {
  readonly bundle: SecretsBundle;
}

export interface BadBundle extends BundleReport {
  /** The list of all problems that make the bundle invalid. */
  readonly problems: readonly BundleProblem[];
  /**
   * Whether the text is a secrets bundle at all. It is false, for example, if the text is not YAML or has no field of a
   * bundle.
   */
  readonly isBundle: boolean;
}

/**
 * Parses and validates a secrets bundle. A text over 1 MiB is rejected without being parsed.
 * @param mayBeExpired Accepts expired CAs and omits the expiry warnings, for a bundle whose CAs were renewed or
 * replaced.
 */
export function readBundle(text: string, now: Date, mayBeExpired = false): GoodBundle | BadBundle {
  const parts = readParts(text);
  if ("noBundle" in parts) return { problems: parts.noBundle, isBundle: false, keys: [], warnings: [] };
  const { pem, facts, problems, warnings }: CheckedKeys = checkKeys(parts.texts, now);
  const other = parts.texts.get("rotation.accepted");
  const accepted = other === undefined ? undefined : readBundle(String(Buffer.from(other, "base64")), now, true);
  const retired = parts.texts.get("rotation.retired")?.split(" ");
  const keyProblems = problems.filter(({ message }) => !(mayBeExpired && message === EXPIRED));
  const isAcceptedDamaged = accepted !== undefined && "problems" in accepted;
  const rotationProblems = isAcceptedDamaged
    ? [at("rotation.accepted", { message: "is damaged", fix: COPY_AGAIN })]
    : [];
  const all = [...parts.problems, ...valueProblems(parts.texts), ...keyProblems, ...rotationProblems];
  const report = { keys: facts, warnings: mayBeExpired ? [] : warnings };
  if (all.length > 0) return { problems: all, isBundle: true, ...report };
  const bundle = {
    ...bundleOf((part) => pem.get(part) ?? parts.texts.get(part) ?? ""),
    ...(accepted && "bundle" in accepted && { accepted: accepted.bundle }),
    ...(retired && { retired }),
  };
  return { bundle, ...report };
}

/** Returns the YAML of a secrets bundle, byte for byte as talosctl writes it. */
export function renderBundle(bundle: SecretsBundle): string {
  const { certs, accepted, retired } = bundle;
  const rotation = { accepted: accepted && encoded(renderBundle(accepted)), retired: retired?.join(" ") || undefined };
  const pair = ({ crt, key }: { readonly crt: string; readonly key: string }) => ({
    crt: encoded(crt),
    key: encoded(key),
  });
  const file = {
    cluster: { id: bundle.cluster.id, secret: bundle.cluster.secret },
    secrets: {
      bootstraptoken: bundle.bootstrapToken,
      secretboxencryptionsecret: bundle.secretboxEncryptionSecret,
    },
    trustdinfo: { token: bundle.trustdToken },
    certs: {
      etcd: pair(certs.etcd),
      k8s: pair(certs.k8s),
      k8saggregator: pair(certs.k8sAggregator),
      k8sserviceaccount: { key: encoded(certs.k8sServiceAccount.key) },
      os: pair(certs.os),
    },
    ...((rotation.accepted ?? rotation.retired) && { rotation }),
  };
  return stringify(file, { indent: 4, lineWidth: 0 });
}

function encoded(pem: string): string {
  return Buffer.from(pem, "latin1").toString("base64");
}

function bundleOf(text: (part: Part) => string): SecretsBundle {
  return {
    cluster: { id: text("cluster.id"), secret: text("cluster.secret") },
    bootstrapToken: text("secrets.bootstraptoken"),
    secretboxEncryptionSecret: text("secrets.secretboxencryptionsecret"),
    trustdToken: text("trustdinfo.token"),
    certs: {
      etcd: { crt: text("certs.etcd.crt"), key: text("certs.etcd.key") },
      k8s: { crt: text("certs.k8s.crt"), key: text("certs.k8s.key") },
      k8sAggregator: { crt: text("certs.k8saggregator.crt"), key: text("certs.k8saggregator.key") },
      k8sServiceAccount: { key: text("certs.k8sserviceaccount.key") },
      os: { crt: text("certs.os.crt"), key: text("certs.os.key") },
    },
  };
}

const TOKEN = /^[0-9a-z]{6}\.[0-9a-z]{16}$/;
const KEY_BYTES = 32;
const COPY_AGAIN = "copy it from the original bundle";

/** A check of one field's text, and the message for a text that fails it. */
interface Rule {
  readonly holds: (text: string) => boolean;
  readonly message: string;
}

const BYTES: Rule = {
  holds: (text) => decodeBase64(text)?.length === KEY_BYTES,
  message: "must be 32 bytes in base64, with + and / and the padding",
};

const TOKEN_FORM: Rule = {
  holds: (text) => TOKEN.test(text),
  message: "must be 6 and 16 digits and lower-case letters, joined by a dot",
};

const RULES: readonly (readonly [Part, Rule])[] = [
  // The cluster ID may use either base64 alphabet, because Talos never decodes it. talosctl 1.13 writes it in the
  // URL-safe alphabet, and 1.14 in the standard one.
  [
    "cluster.id",
    {
      holds: (text) => (decodeBase64(text) ?? decodeUrlBase64(text))?.length === KEY_BYTES,
      message: "must be 32 bytes in base64, of either alphabet, with the padding",
    },
  ],
  // The cluster secret is an AES key, which is decoded with the standard base64 alphabet only.
  ["cluster.secret", BYTES],
  ["secrets.bootstraptoken", TOKEN_FORM],
  ["secrets.secretboxencryptionsecret", BYTES],
  ["trustdinfo.token", TOKEN_FORM],
  [
    "rotation.retired",
    { holds: (text) => text.split(" ").every(BYTES.holds), message: "must list 32-byte keys in base64" },
  ],
];

function valueProblems(texts: ReadonlyMap<Part, string>): readonly BundleProblem[] {
  return RULES.flatMap(([part, { holds, message }]) => {
    const text = texts.get(part);
    return text === undefined || holds(text) ? [] : [at(part, { message, fix: COPY_AGAIN })];
  });
}
