/**
 * Validates the keys and certificates of a secrets bundle. Each must be valid by itself, each key must match its
 * certificate, and no key may be used twice.
 */
import type { KeyObject } from "node:crypto";
import { decodeBase64 } from "./base64";
import type { BundleFieldPath } from "./bundle-fields";
import {
  addFieldPathToBundleIssue,
  type BundleIssueWithoutFieldPath,
  type BundleValidationIssue,
} from "./bundle-problem";
import {
  type CertificateSummary,
  type ExtendedKeyUsage,
  findCaCertificateProblems,
  listCaExpiryWarnings,
  parseCertificateBlock,
  summarizeCertificate,
} from "./ca-certificate";
import {
  ACCEPTED_KEY_ALGORITHMS,
  type BundleKeyPurpose,
  exportPublicKeyDer,
  identifyKeyAlgorithm,
  isKeyAlgorithmAccepted,
  isMatchingKeyPair,
} from "./key-algorithm";
import { type PemBlock, parsePemBlock } from "./pem";
import { parsePrivateKeyBlock } from "./private-key";

/** The public details of a key and its certificate, which are safe to show. */
export interface BundleKeySummary {
  /** The path of the key pair in the secrets bundle, such as "certs.etcd". */
  readonly place: string;
  /** The name of the key's algorithm, such as "ECDSA P-256". */
  readonly algorithm: string;
  /** The details of the key's certificate. The service account key has no certificate. */
  readonly certificate?: CertificateSummary;
}

/** The location of a key and its certificate in the secrets bundle, and what they must be usable for. */
interface KeyPairSpec {
  readonly crt?: BundleFieldPath;
  readonly key: BundleFieldPath;
  readonly purpose: BundleKeyPurpose;
  readonly uses: readonly ExtendedKeyUsage[];
}

const SERVER_AND_CLIENT_AUTH: readonly ExtendedKeyUsage[] = ["serverAuth", "clientAuth"];

const KEY_PAIRS: readonly KeyPairSpec[] = [
  { crt: "certs.etcd.crt", key: "certs.etcd.key", purpose: "kubernetes", uses: SERVER_AND_CLIENT_AUTH },
  { crt: "certs.k8s.crt", key: "certs.k8s.key", purpose: "kubernetes", uses: SERVER_AND_CLIENT_AUTH },
  // The CA of Kubernetes' API aggregation layer needs only clientAuth, because it issues only the certificate with
  // which the API server calls extension API servers.
  { crt: "certs.k8saggregator.crt", key: "certs.k8saggregator.key", purpose: "kubernetes", uses: ["clientAuth"] },
  { key: "certs.k8sserviceaccount.key", purpose: "serviceAccount", uses: [] },
  { crt: "certs.os.crt", key: "certs.os.key", purpose: "talos", uses: SERVER_AND_CLIENT_AUTH },
];

/** The result of validating the keys and certificates of a secrets bundle. */
export interface BundleKeyValidationResult {
  /** The PEM text of each key and certificate that could be parsed. */
  readonly pem: ReadonlyMap<BundleFieldPath, string>;
  readonly facts: readonly BundleKeySummary[];
  readonly problems: readonly BundleValidationIssue[];
  readonly warnings: readonly BundleValidationIssue[];
}

/**
 * Validates all keys and certificates of a secrets bundle. `texts` has the base64 of each field's PEM. A missing field
 * is skipped, because it has been reported already.
 * @param mayBeExpired Accepts CAs that have expired.
 */
export function validateBundleKeys(
  texts: ReadonlyMap<BundleFieldPath, string>,
  now: Date,
  mayBeExpired: boolean,
): BundleKeyValidationResult {
  const validator = new KeyPairValidator(texts, now, mayBeExpired);
  for (const keyPair of KEY_PAIRS) validator.validate(keyPair);
  const { pem, facts, problems, warnings } = validator;
  return { pem, facts, problems, warnings };
}

/** Validates the key pairs of one secrets bundle in turn, and collects the results. */
class KeyPairValidator {
  readonly pem = new Map<BundleFieldPath, string>();
  readonly facts: BundleKeySummary[] = [];
  readonly problems: BundleValidationIssue[] = [];
  readonly warnings: BundleValidationIssue[] = [];
  /** Maps each public key (its DER in base64) to the path at which it first appears in the bundle. */
  readonly #owners = new Map<string, string>();
  readonly #texts: ReadonlyMap<BundleFieldPath, string>;
  readonly #now: Date;
  readonly #mayBeExpired: boolean;

  constructor(texts: ReadonlyMap<BundleFieldPath, string>, now: Date, mayBeExpired: boolean) {
    this.#texts = texts;
    this.#now = now;
    this.#mayBeExpired = mayBeExpired;
  }

  validate({ crt, key: keyField, purpose, uses }: KeyPairSpec): void {
    const certificate = crt && this.#parseField(crt, parseCertificateBlock);
    const key = this.#parseField(keyField, parsePrivateKeyBlock);
    const publicKey = certificate?.publicKey ?? key;
    if (publicKey === undefined) return;
    const pairPath = keyField.replace(/\.key$/, "");
    const reportedField = crt && certificate ? crt : keyField;
    const algorithm = identifyKeyAlgorithm(publicKey);
    const details = certificate && summarizeCertificate(certificate, this.#now);
    this.facts.push({ place: pairPath, algorithm: algorithm.name, ...(details && { certificate: details }) });
    if (certificate) {
      const faults = findCaCertificateProblems(certificate, uses, this.#now, this.#mayBeExpired);
      for (const fault of faults) this.#report(reportedField, fault);
    }
    if (details)
      this.warnings.push(
        ...listCaExpiryWarnings(details).map((fault) => addFieldPathToBundleIssue(reportedField, fault)),
      );
    if (!isKeyAlgorithmAccepted(purpose, algorithm)) {
      const fix = purpose === "serviceAccount" ? "use another key" : "use another CA";
      this.#report(reportedField, {
        message: `must use the key algorithm ${ACCEPTED_KEY_ALGORITHMS[purpose].text}`,
        got: algorithm.name,
        fix,
      });
    }
    this.#checkKeyIsUnique(reportedField, publicKey, pairPath);
    if (key && crt === undefined && !isMatchingKeyPair(key, key)) this.#report(keyField, DAMAGED_KEY_FAULT);
    if (key && certificate && !isMatchingKeyPair(key, publicKey)) {
      this.#report(keyField, {
        message: `is not the key of ${crt}`,
        fix: "use a certificate and a key that belong together",
      });
      this.#checkKeyIsUnique(keyField, key, pairPath);
    }
  }

  /**
   * Decodes and parses a field of the bundle. Returns undefined if the field is missing or invalid, and records a
   * problem if it is invalid.
   */
  #parseField<T extends object>(
    field: BundleFieldPath,
    parse: (block: PemBlock) => T | { readonly fault: BundleIssueWithoutFieldPath },
  ): T | undefined {
    const text = this.#texts.get(field);
    if (text === undefined) return undefined;
    if (text === REDACTED) return this.#report(field, REDACTED_FAULT);
    const decoded = decodeBase64(text)?.toString("latin1");
    if (decoded === undefined) return this.#report(field, INVALID_BASE64_FAULT);
    const block = parsePemBlock(decoded);
    const value = "fault" in block ? block : parse(block);
    if ("fault" in value) return this.#report(field, value.fault);
    this.pem.set(field, decoded);
    return value;
  }

  /**
   * Records that a key belongs to the entry at `pairPath`, such as "certs.etcd", and reports a problem if another entry
   * already has that key. Every CA, and the signer of service account tokens, must have a separate key.
   */
  #checkKeyIsUnique(field: BundleFieldPath, key: KeyObject, pairPath: string): void {
    const der = exportPublicKeyDer(key).toString("base64");
    const owner = this.#owners.get(der) ?? pairPath;
    this.#owners.set(der, owner);
    const message = `has the same key as ${owner}: whoever holds it can sign for both`;
    if (owner !== pairPath) this.#report(field, { message, fix: "give each a key of its own" });
  }

  #report(field: BundleFieldPath, fault: BundleIssueWithoutFieldPath): undefined {
    this.problems.push(addFieldPathToBundleIssue(field, fault));
    return undefined;
  }
}

/** The placeholder that talosctl writes for a redacted key. */
const REDACTED = "******";

const REDACTED_FAULT: BundleIssueWithoutFieldPath = {
  message: "is redacted (******)",
  fix: "copy it from an unredacted configuration",
};

const INVALID_BASE64_FAULT: BundleIssueWithoutFieldPath = {
  message: "must be base64 in one line, with its padding",
  fix: "use the base64 of the PEM text, as base64 -w0 writes it",
};

const DAMAGED_KEY_FAULT: BundleIssueWithoutFieldPath = {
  message: "does not verify what it signs: its public and private halves differ",
  fix: "copy it again from the original",
};
