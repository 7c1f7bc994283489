/**
 * Validates the keys and certificates of a secrets bundle: each by itself, each key against its certificate, and that
 * no key is used twice.
 */
import type { KeyObject } from "node:crypto";
import { decodeBase64 } from "./base64";
import type { Part } from "./bundle-parts";
import { at, type BundleProblem, type Fault } from "./bundle-problem";
import {
  authorityFaults,
  authorityWarnings,
  type CertificateFacts,
  certificateFacts,
  readCertificate,
  type Use,
} from "./ca-certificate";
import { ACCEPTED, accepts, algorithmOf, belongTogether, type Purpose, publicDer } from "./key-algorithm";
import { type PemBlock, readPem } from "./pem";
import { readPrivateKey } from "./private-key";

/** The public details of a key and its certificate, which are safe to show. */
export interface KeyFacts {
  /** The path of the key pair in the secrets bundle, such as "certs.etcd". */
  readonly place: string;
  /** The name of the key's algorithm, such as "ECDSA P-256". */
  readonly algorithm: string;
  /** The details of the key's certificate. The service account key has no certificate. */
  readonly certificate?: CertificateFacts;
}

/** The location of a key and its certificate in the secrets bundle, and what they must be usable for. */
interface Place {
  readonly crt?: Part;
  readonly key: Part;
  readonly purpose: Purpose;
  readonly uses: readonly Use[];
}

const BOTH: readonly Use[] = ["serverAuth", "clientAuth"];

const PLACES: readonly Place[] = [
  { crt: "certs.etcd.crt", key: "certs.etcd.key", purpose: "kubernetes", uses: BOTH },
  { crt: "certs.k8s.crt", key: "certs.k8s.key", purpose: "kubernetes", uses: BOTH },
  // The aggregator's CA needs only clientAuth, because it issues only the certificate with which the API server calls
  // extensions.
  { crt: "certs.k8saggregator.crt", key: "certs.k8saggregator.key", purpose: "kubernetes", uses: ["clientAuth"] },
  { key: "certs.k8sserviceaccount.key", purpose: "serviceAccount", uses: [] },
  { crt: "certs.os.crt", key: "certs.os.key", purpose: "talos", uses: BOTH },
];

/** The result of validating the keys and certificates of a secrets bundle. */
export interface CheckedKeys {
  /** The PEM text of each key and certificate that could be parsed. */
  readonly pem: ReadonlyMap<Part, string>;
  readonly facts: readonly KeyFacts[];
  readonly problems: readonly BundleProblem[];
  readonly warnings: readonly BundleProblem[];
}

/**
 * Validates all keys and certificates of a secrets bundle. `texts` has the base64 of each field's PEM. A missing field
 * is skipped, because it has been reported already.
 */
export function checkKeys(texts: ReadonlyMap<Part, string>, now: Date): CheckedKeys {
  const validator = new KeyPairValidator(texts, now);
  for (const keyPair of PLACES) validator.validate(keyPair);
  const { pem, facts, problems, warnings } = validator;
  return { pem, facts, problems, warnings };
}

/** Validates the key pairs of one secrets bundle in turn, and collects the results. */
class KeyPairValidator {
  readonly pem = new Map<Part, string>();
  readonly facts: KeyFacts[] = [];
  readonly problems: BundleProblem[] = [];
  readonly warnings: BundleProblem[] = [];
  /** Maps each public key (its DER in base64) to the path at which it first appears in the bundle. */
  readonly #owners = new Map<string, string>();
  readonly #texts: ReadonlyMap<Part, string>;
  readonly #now: Date;

  constructor(texts: ReadonlyMap<Part, string>, now: Date) {
    this.#texts = texts;
    this.#now = now;
  }

  validate({ crt, key: keyPart, purpose, uses }: Place): void {
    const certificate = crt && this.#parseField(crt, readCertificate);
    const key = this.#parseField(keyPart, readPrivateKey);
    const publicKey = certificate?.publicKey ?? key;
    if (publicKey === undefined) return;
    const place = keyPart.replace(/\.key$/, "");
    const reported = crt && certificate ? crt : keyPart;
    const algorithm = algorithmOf(publicKey);
    const details = certificate && certificateFacts(certificate, this.#now);
    this.facts.push({ place, algorithm: algorithm.name, ...(details && { certificate: details }) });
    if (certificate) {
      for (const fault of authorityFaults(certificate, uses, this.#now)) this.#report(reported, fault);
    }
    if (details) this.warnings.push(...authorityWarnings(details).map((fault) => at(reported, fault)));
    if (!accepts(purpose, algorithm)) {
      const fix = purpose === "serviceAccount" ? "use another key" : "use another CA";
      this.#report(reported, { message: `must have a key of ${ACCEPTED[purpose].text}`, got: algorithm.name, fix });
    }
    this.#checkKeyIsUnique(reported, publicKey, place);
    if (key && crt === undefined && !belongTogether(key, key)) this.#report(keyPart, DAMAGED_KEY);
    if (key && certificate && !belongTogether(key, publicKey)) {
      this.#report(keyPart, { message: `is not the key of ${crt}`, fix: "use the two that belong together" });
      this.#checkKeyIsUnique(keyPart, key, place);
    }
  }

  /** Decodes and parses a field of the bundle. Returns undefined if it is missing, or after reporting its fault. */
  #parseField<T extends object>(part: Part, parse: (block: PemBlock) => T | { readonly fault: Fault }): T | undefined {
    const text = this.#texts.get(part);
    if (text === undefined) return undefined;
    if (text === REDACTED) return this.#report(part, REDACTED_PART);
    const decoded = decodeBase64(text)?.toString("latin1");
    if (decoded === undefined) return this.#report(part, NO_BASE64);
    const block = readPem(decoded);
    const value = "fault" in block ? block : parse(block);
    if ("fault" in value) return this.#report(part, value.fault);
    this.pem.set(part, decoded);
    return value;
  }

  /**
   * Records which key pair uses a key, and reports a key that another pair already uses. Every CA, and the service
   * accounts, must have a separate key.
   */
  #checkKeyIsUnique(part: Part, key: KeyObject, place: string): void {
    const der = publicDer(key).toString("base64");
    const owner = this.#owners.get(der) ?? place;
    this.#owners.set(der, owner);
    const message = `has the same key as ${owner}: anyone who can issue for one can issue for both`;
    if (owner !== place) this.#report(part, { message, fix: "give each a key of its own" });
  }

  #report(part: Part, fault: Fault): undefined {
    this.problems.push(at(part, fault));
    return undefined;
  }
}

/** The placeholder that talosctl writes for a redacted key. */
const REDACTED = "******";

const REDACTED_PART: Fault = {
  message: "is redacted (******)",
  fix: "copy it from a configuration that is not",
};

const NO_BASE64: Fault = {
  message: "must be base64 in one line, with its padding",
  fix: "use the base64 of the PEM text, as base64 -w0 writes it",
};

const DAMAGED_KEY: Fault = {
  message: "does not verify what it signs: its public and private halves differ",
  fix: "copy it again from the original",
};
