/** Private keys, access keys and passwords in plain text, also inside base64 and gzip, as in user data and Talos secrets. */
import { isUtf8 } from "node:buffer";
import { gunzipSync } from "node:zlib";
import { type Check, fail, type GivenFacts, inconclusive, judgeEach, resourceRule, stackRule } from "../rule";
import { SECRET_VERSION } from "../stack/aws-types";
import type { ResourceView } from "../stack/stack";
import { at, isHidden, UNKNOWN, type Value } from "../stack/value";

/** "unread": it is compressed, and too large to unpack or damaged. */
export type Secret = "private key" | "access key" | "password" | "unread";

const PRIVATE_KEY = /-----BEGIN (?:[A-Z0-9]+ )*PRIVATE KEY(?: BLOCK)?-----|AGE-SECRET-KEY-(?:PQ-)?1[A-Z0-9]{8}/;
const ACCESS_KEY = /\bA(?:KI|SI)A[A-Z2-7]{16}\b/;
/**
 * A password in a URL, or after a name that ends like one of a password, key or token. Variables, paths and switches don't count. Every part of the
 * pattern has a limit, so megabytes take a moment.
 */
const PASSWORD =
  /\b[a-z][a-z0-9+]{1,20}:\/\/[^\s":@/]{0,99}:[^\s@/${<]{1,200}@|(?:passw(?:or)?d|secret[_-]?(?:access[_-]?)?key|(?:api|private)[_-]?key|(?:auth|access|api)[_-]?token)["']?\s{0,9}[:=]\s{0,9}["']?(?!(?:true|false|null|none)\b)[^\s"'$%<{/]{6}/i;

/** The shortest base64 that can hold the first line of a PEM key. */
const SHORTEST_ENCODED = 28;
/** Layers of encoding: base64 of gzip of YAML that holds base64 is three. */
const DEEPEST = 4;
/** Bytes unpacked for one value, all layers together. Compressed user data has 16 KiB at most, and a decompression bomb must not stop the judge. */
const LARGEST = 2 * 1024 * 1024;

/** Tags, ARNs and user data are repeated in many resources of a stack. */
const answers = new Map<string, ReadonlySet<Secret>>();
const ANSWERS_KEPT = 20_000;
const NOTHING: ReadonlySet<Secret> = new Set();

export function secretsIn(text: string): ReadonlySet<Secret> {
  // "password=" with the shortest one.
  if (text.length < 15) return NOTHING;
  const known = answers.get(text);
  if (known !== undefined) return known;
  const found = new Set<Secret>();
  search(text, 0, { bytes: LARGEST }, found);
  const answer = found.size === 0 ? NOTHING : found;
  if (answers.size < ANSWERS_KEPT) answers.set(text, answer);
  return answer;
}

function search(text: string, depth: number, budget: { bytes: number }, found: Set<Secret>): void {
  if (PRIVATE_KEY.test(text)) found.add("private key");
  if (ACCESS_KEY.test(text)) found.add("access key");
  if (PASSWORD.test(text)) found.add("password");
  if (depth >= DEEPEST || text.length < SHORTEST_ENCODED) return;
  // Mail, PEM and cloud-init wrap base64 into lines: joined they are one word.
  const joined = text.includes("\n") ? text.replaceAll(/[ \t\r]*\n[ \t]*/g, "") : "";
  for (const word of new Set([text, joined].flatMap((one) => one.split(/[^\w+/=-]+/)))) {
    if (word.length < SHORTEST_ENCODED) continue;
    const bytes = Buffer.from(word.replace(/^.*=(?=[^=])/s, ""), "base64");
    // Magic number and method of gzip.
    const isPacked = bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8;
    const clear = isPacked ? unpacked(bytes, budget) : isText(bytes) ? bytes.toString("latin1") : "";
    if (clear === undefined) found.add("unread");
    else if (clear !== "") search(clear, depth + 1, budget, found);
  }
}

/** Whether decoded bytes are text. Words, paths and digests are valid base64 too, but decode to something else. */
function isText(bytes: Buffer): boolean {
  const isControl = (byte: number) => byte < 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d;
  return isUtf8(bytes) && !bytes.some(isControl);
}

/** Undefined where it is not read. */
function unpacked(bytes: Buffer, budget: { bytes: number }): string | undefined {
  if (budget.bytes <= 0) return undefined;
  try {
    const text = gunzipSync(bytes, { maxOutputLength: budget.bytes });
    budget.bytes -= text.length;
    return text.toString("latin1");
  } catch {
    return undefined;
  }
}

/**
 * Where private keys belong, or never leave Pulumi's encrypted state: the providers that make keys, that of Talos, and providers' own settings. The
 * policy SDK does not tell which values are secrets, so these are named by type.
 */
const KEY_MAKERS = /^(?:tls|random|talos|pulumi:providers):/;
const IN_SECRETS_MANAGER = ["secretString", "secretStringWo", "secretBinary"];

/** Properties that everybody who may describe the resource can read. They cannot pass while their value is not known. */
const EXPOSED = new Set(
  `content contentBase64 containerDefinitions data binaryData definition environment input templateBody userData
  userDataBase64 value`.split(/\s+/),
);

/**
 * These may contain values that the same deployment makes, such as tokens of workers, so a first preview doesn't know them. `pulumi up` judges them
 * again before it makes the resource, and a preview judges the machine configurations that user data is made from. A hidden secret stays undecided.
 */
const KNOWN_LATER = new Set(["environment", "userData", "userDataBase64"]);

const FACTS: Omit<GivenFacts, "name" | "since" | "statement"> = {
  id: "CRT-01",
  severity: "critical",
  needsNoSubject: true,
  remediation: "Keep private keys in Secrets Manager, and replace the one found here: others may have read it.",
};

/** Inputs, before the resource is made. */
export const plainPrivateKeyInput = resourceRule({
  ...FACTS,
  name: "private-key-must-not-be-in-inputs",
  since: "0.2.0",
  statement: "No resource has a private key in its inputs (user data, variables, documents, parameters, objects)",
  check: checkKeys,
});

/** These include stack outputs, which the state has in plain text. */
export const plainPrivateKeyOutput = stackRule({
  ...FACTS,
  name: "private-key-must-not-be-in-outputs",
  since: "0.2.0",
  statement: "No resource or component has a private key in its outputs",
  judge: (stack) => judgeEach(stack.resources, checkKeys),
});

function checkKeys(resource: ResourceView): readonly Check[] | undefined {
  if (KEY_MAKERS.test(resource.type)) return undefined;
  const checks: Check[] = [];
  for (const { path, text, hidden } of textsOf(resource)) {
    if (hidden !== undefined) {
      // The public keys of the cluster's token issuer, and a container's variables, such as a new database's address:
      // known when `pulumi up` judges them again.
      const isComputed =
        resource.props["key"] === "openid/v1/jwks" || /\.env\.\d+\.value$/.test(path) || isComputedData(resource, path);
      const isLater = isComputed && hidden.startsWith("is not known");
      if (!isLater) checks.push(inconclusive(`${path} ${hidden}`));
      continue;
    }
    const found = secretsIn(text);
    if (found.has("private key")) checks.push(fail(`${path} holds a private key`));
    else if (found.has("unread"))
      checks.push(
        inconclusive(`${path} was not searched for a private key: its compressed data is too large or damaged`),
      );
  }
  if (/^aws:s3\/bucketObject/.test(resource.type) && (resource.props["source"] ?? "") !== "")
    checks.push(
      inconclusive("source is a file, which is not searched for a private key; give the object's text as content"),
    );
  return checks;
}

/** A ConfigMap or Secret with an output, unless its name or the resource that it comes from suggests a key. */
function isComputedData({ type, propertyDependencies }: ResourceView, path: string): boolean {
  if (/(?:key|\.pem)$/i.test(path)) return false;
  const isFromKey = (urn: string): boolean => /(?:::|\$)(?:tls|talos):/.test(urn);
  return /^kubernetes:core\/v1:(?:ConfigMap|Secret)$/.test(type) && !propertyDependencies["data"]?.some(isFromKey);
}

/** Where people write settings of Kubernetes workloads. A Secret is where a password belongs. */
const IN_KUBERNETES = /^(?:data|values)\.|\.env\.\d+\.value$/;
const KUBERNETES_SECRET = /^kubernetes:core\/v1:Secret/;

/** Texts that everybody who may describe the resource can read. */
export const plainCredentials = resourceRule({
  id: "CRT-02",
  name: "credentials-must-not-be-in-plain-text",
  since: "0.2.0",
  statement: "No AWS access key or password is in user data, variables, parameters, ConfigMaps or Helm values",
  severity: "high",
  references: ["CIS Kubernetes: Consider external secret storage"],
  needsNoSubject: true,
  remediation:
    "Let the program read it from Secrets Manager with its role, from a SecureString parameter, or from a Secret that is mounted as a file. Replace the one found here.",
  check: (resource) => {
    const { type, props } = resource;
    if (KEY_MAKERS.test(type) || KUBERNETES_SECRET.test(type) || props["type"] === "SecureString") return undefined;
    const isRead = (path: string) =>
      type.startsWith("kubernetes:")
        ? IN_KUBERNETES.test(path)
        : EXPOSED.has(path.split(".")[0] ?? "") || /^(?:insecureValue|valueWo)$/.test(path);
    const checks = textsOf(resource)
      .filter(({ path, hidden }) => hidden === undefined && isRead(path))
      .flatMap(({ path, text, name }) => {
        // The name of a variable belongs to it: DB_PASSWORD, "…".
        const found = secretsIn(`${name ?? path.split(".").at(-1)}=${text}`);
        return [
          ...(found.has("access key") ? [fail(`${path} holds an AWS access key`)] : []),
          ...(found.has("password") ? [fail(`${path} holds a password`)] : []),
        ];
      });
    return [...checks, ...checkParameter(resource)];
  },
});

/** The last words of a parameter's name. "secret" alone is left out, because it often holds the name of one. */
const CREDENTIAL_NAME =
  /(?:passw(?:or)?d|passphrase|(?<![a-z])(?:pwd|pass)|token|(?:api|private|secret|access|license)[-_./]?key|(?:api|app|client|jwt|session|shared|signing|webhook)[-_./]?secret)$/i;
/** An ARN, a path or a switch. */
const NO_CREDENTIAL = /^(?:arn:|\/[\w.-]+\/|(?:true|false|none|enabled|disabled|on|off|yes|no)?$)/i;

/** The name of an SSM parameter says what its value is. Without `name`, the provider uses the resource's. */
function checkParameter({ type, name, props }: ResourceView): readonly Check[] {
  const given = at(props, "name");
  if (type !== "aws:ssm/parameter:Parameter" || !CREDENTIAL_NAME.test(typeof given === "string" ? given : name))
    return [];
  return ["value", "valueWo", "insecureValue"].flatMap((property) => {
    const value = at(props, property) ?? "";
    return typeof value === "string" && NO_CREDENTIAL.test(value) ? [] : [fail(`${property} holds a password`)];
  });
}

interface FoundText {
  /** Names of properties, never a value. */
  readonly path: string;
  readonly text: string;
  /** What `text` is the value of, where it stands beside its name: `{ name: "DB_PASSWORD", value: "…" }`. */
  readonly name?: string;
  /** Why the text is not known, although many may read it. */
  readonly hidden?: string;
}

function textsOf({ type, props }: ResourceView): readonly FoundText[] {
  const skipped = type === SECRET_VERSION ? IN_SECRETS_MANAGER : [];
  const found: FoundText[] = [];
  for (const [property, value] of Object.entries(props))
    if (!skipped.includes(property)) collect(value, property, property, found);
  return found;
}

function collect(value: Value, property: string, path: string, found: FoundText[], name?: Value): void {
  if (typeof value === "string") found.push({ path, text: value, ...(typeof name === "string" ? { name } : {}) });
  else if (isHidden(value)) {
    if (!EXPOSED.has(property) || (value === UNKNOWN && KNOWN_LATER.has(property))) return;
    const hidden =
      value === UNKNOWN
        ? "is not known, but everybody who may describe the resource can read it"
        : "is a hidden secret, but everybody who may describe the resource can read it; pulumi stack export --show-secrets shows it";
    found.push({ path, text: "", hidden });
  } else if (typeof value === "object" && value !== null)
    for (const [key, child] of Object.entries(value)) {
      // A name that is a secret itself must not become part of a message.
      const isSecret = secretsIn(key).size > 0;
      if (isSecret) found.push({ path: `a name in ${path}`, text: key });
      collect(
        child,
        EXPOSED.has(property) ? property : key,
        `${path}.${isSecret ? "…" : key}`,
        found,
        key === "value" ? at(value, "name") : undefined,
      );
    }
}
