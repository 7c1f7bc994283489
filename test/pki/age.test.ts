import { AgeError, decryptAgeFile, encryptTextWithAge, isAgeFile, validateAgeRecipients } from "../../pki/age";

const age = () => require("age-encryption") as typeof import("age-encryption");

interface Pair {
  readonly identity: string;
  readonly recipient: string;
}

async function pair(hybrid = false): Promise<Pair> {
  const identity = await (hybrid ? age().generateHybridIdentity() : age().generateX25519Identity());
  return { identity, recipient: await age().identityToRecipient(identity) };
}

let own: Pair;
let other: Pair;
let quantum: Pair;

beforeAll(async () => {
  [own, other, quantum] = await Promise.all([pair(), pair(), pair(true)]);
});

const TEXT = "cluster:\n    id: Zürich\n";
/** age encrypts in pieces of 64 KiB. */
const PIECE = 64 * 1024;
const LONG = "x".repeat(PIECE + 100);
const bytes = (text: string) => Buffer.from(text, "latin1");

async function fault(work: () => Promise<unknown> | unknown): Promise<string> {
  try {
    await work();
  } catch (error) {
    if (error instanceof AgeError) return `${error.about}: ${error.message}; ${error.fix}`;
    throw error;
  }
  throw new Error("nothing was thrown");
}

describe("encryption", () => {
  it("is only for the given recipients", async () => {
    const file = await encryptTextWithAge(TEXT, [own.recipient, other.recipient, own.recipient]);
    expect(file).toMatch(
      /^-----BEGIN AGE ENCRYPTED FILE-----\n(?:\S{64}\n)*\S{1,64}\n-----END AGE ENCRYPTED FILE-----\n$/,
    );
    expect(await decryptAgeFile(bytes(file), own.identity)).toBe(TEXT);
    expect(await decryptAgeFile(bytes(file), other.identity)).toBe(TEXT);
    const { identity } = await pair();
    expect(await fault(() => decryptAgeFile(bytes(file), identity))).toBe(
      "identity: does not match any recipient of the file; use the private key (age identity) for a public key that the file was encrypted to",
    );
  });

  it("can resist quantum computers", async () => {
    const file = await encryptTextWithAge(TEXT, [quantum.recipient]);
    expect(await decryptAgeFile(bytes(file), quantum.identity)).toBe(TEXT);
  });

  const FORM =
    "must be an age recipient (age1... or age1pq1...); use one that age-keygen prints; keys for SSH and plugins are not supported";
  const CHECKSUM = "has a wrong character: its checksum does not match; copy it again from its owner";

  it.each<[string, () => readonly string[], string]>([
    ["nobody", () => [], "is missing; name at least one age public key (age1...), as age-keygen prints it"],
    ["an empty text", () => [""], FORM],
    ["a cut one", () => [own.recipient.slice(0, -1)], FORM],
    ["one in capitals", () => [own.recipient.toUpperCase()], FORM],
    ["a key of SSH", () => ["ssh-ed25519 AAAA"], FORM],
    ["one of a plugin", () => [`age1yubikey1${own.recipient.slice(4)}`], FORM],
    ["one with a wrong character", () => [swapped(own.recipient)], CHECKSUM],
    ["a second one with a wrong character", () => [own.recipient, swapped(other.recipient)], `number 2 ${CHECKSUM}`],
    [
      "an identity",
      () => [own.identity],
      "is an identity: a secret, which is now in the history of your shell; create another one with age-keygen, and use the recipient that it prints (age1...)",
    ],
    [
      "two kinds",
      () => [own.recipient, quantum.recipient],
      "mixes post-quantum (age1pq1...) and classic (age1...) keys, so the file would not be post-quantum safe; use recipients of one kind",
    ],
  ])("rejects %s", async (_, recipients, message) => {
    expect(await fault(() => validateAgeRecipients(recipients()))).toBe(`recipient: ${message}`);
    expect(await fault(() => encryptTextWithAge(TEXT, recipients()))).toBe(`recipient: ${message}`);
  });
});

/** With a different last character. */
function swapped(text: string): string {
  return text.slice(0, -1) + (text.endsWith("q") ? "p" : "q");
}

describe("decryption", () => {
  let armored: string;
  let binary: Uint8Array;
  let long: Uint8Array;
  let locked: string;
  let lockedArmor: string;
  beforeAll(async () => {
    const encrypter = new (age().Encrypter)();
    encrypter.setPassphrase("correct horse");
    encrypter.setScryptWorkFactor(2);
    const file = await encrypter.encrypt(own.identity);
    locked = Buffer.from(file).toString("latin1");
    lockedArmor = age().armor.encode(file);
    long = age().armor.decode(await encryptTextWithAge(LONG, [own.recipient]));
    armored = await encryptTextWithAge(TEXT, [own.recipient]);
    binary = age().armor.decode(armored);
  });

  it("accepts armor, binary, and armor with Windows line endings", async () => {
    expect(await decryptAgeFile(bytes(armored), own.identity)).toBe(TEXT);
    expect(await decryptAgeFile(binary, own.identity)).toBe(TEXT);
    expect(await decryptAgeFile(bytes(`\n${armored.replaceAll("\n", "\r\n")}`), own.identity)).toBe(TEXT);
  });

  it("accepts a file from age-keygen with several identities", async () => {
    const file = `# created: 2030\n# public key: ${own.recipient}\r\n\n${other.identity}\r\n${own.identity}\n`;
    expect(await decryptAgeFile(bytes(armored), file)).toBe(TEXT);
  });

  const DECRYPT = "decrypt it first (age -d), into a file that only you can read";
  const KEYGEN = "use a file that age-keygen wrote (AGE-SECRET-KEY-1...); keys for SSH and plugins are not supported";

  it.each<[string, () => string, string]>([
    ["nothing", () => "", "contains no age identity (private key); use a file that age-keygen wrote"],
    ["comments alone", () => "# a key\n", "contains no age identity (private key); use a file that age-keygen wrote"],
    [
      "lines joined into one",
      () => `# created: 2026-01-01 # public key: ${own.recipient} ${own.identity}`,
      "has its key inside a comment, probably because its line breaks were lost in copying; put the key (AGE-SECRET-KEY-1...) on a line of its own",
    ],
    [
      "a recipient",
      () => `#\n${own.recipient}\n`,
      "line 2 is a public key, which cannot decrypt; use the file with its private key (AGE-SECRET-KEY-1...)",
    ],
    [
      "a key of SSH",
      () => `${own.identity}\n-----BEGIN OPENSSH ${"PRIVATE"} KEY-----\n`,
      `line 2 is not an age identity; ${KEYGEN}`,
    ],
    ["an identity of a plugin", () => "AGE-PLUGIN-YUBIKEY-1QQQQ\n", `line 1 is not an age identity; ${KEYGEN}`],
    [
      "an identity with a wrong character",
      () => `\n${own.identity.slice(0, -1)}\n`,
      "line 2 is damaged; copy it again from the original",
    ],
    ["itself encrypted", () => armored, `is encrypted with another age key; ${DECRYPT}`],
    [
      "itself encrypted, in binary",
      () => Buffer.from(binary).toString("latin1"),
      `is encrypted with another age key; ${DECRYPT}`,
    ],
    [
      "itself encrypted and damaged",
      () => armored.replace(/\n\w/, "\n!"),
      `is encrypted with another age key; ${DECRYPT}`,
    ],
    ["encrypted with a passphrase", () => locked, `is encrypted with a passphrase; ${DECRYPT}`],
    ["encrypted with a passphrase, with armor", () => lockedArmor, `is encrypted with a passphrase; ${DECRYPT}`],
  ])("needs an identity file that is not %s", async (_, identities, message) => {
    expect(await fault(() => decryptAgeFile(bytes(armored), identities()))).toBe(`identity: ${message}`);
  });

  const DAMAGED = "file: is damaged: part of it has changed since age wrote it; use another copy";

  it.each<[string, () => Uint8Array]>([
    ["that is cut", () => binary.subarray(0, -1)],
    ["that is cut in its header", () => binary.subarray(0, 60)],
    ["that is cut before its text", () => binary.subarray(0, -Buffer.byteLength(TEXT) - 16)],
    ["that is cut between two of its pieces", () => long.subarray(0, long.length - (LONG.length - PIECE) - 16)],
    ["with a byte more", () => Buffer.concat([binary, Buffer.alloc(1)])],
    ["with another last byte", () => Buffer.concat([binary.subarray(0, -1), Buffer.from([(binary.at(-1) ?? 0) ^ 1])])],
    [
      "with another header",
      () => Buffer.from(Buffer.from(binary).toString("latin1").replace("--- ", "--- A"), "latin1"),
    ],
    ["of a later version", () => bytes("age-encryption.org/v2\n")],
    ["without the end of its armor", () => bytes(armored.replace(/-----END.*/, ""))],
    ["with text behind its armor", () => bytes(`${armored}more`)],
    ["with a wrong character in its armor", () => bytes(armored.replace(/\n\w/, "\n!"))],
  ])("rejects a file %s", async (_, file) => {
    expect(isAgeFile(file())).toBe(true);
    expect(await fault(() => decryptAgeFile(file(), own.identity))).toBe(DAMAGED);
  });

  it("rejects a file without text", async () => {
    const encrypter = new (age().Encrypter)();
    encrypter.addRecipient(own.recipient);
    const file = await encrypter.encrypt(new Uint8Array([0xff, 0xfe]));
    expect(await fault(() => decryptAgeFile(file, own.identity))).toMatch(/not UTF-8 text.*save it as UTF-8/);
  });

  it("says that a file is encrypted with a passphrase", async () => {
    const encrypter = new (age().Encrypter)();
    encrypter.setPassphrase("correct horse");
    encrypter.setScryptWorkFactor(2);
    const file = await encrypter.encrypt(TEXT);
    expect(await fault(() => decryptAgeFile(file, own.identity))).toBe(
      "file: is encrypted with a passphrase, which is not supported; decrypt it (age -d), and encrypt it to a public key (age -r age1...)",
    );
  });
});

it.each([
  ["cluster:\n", false],
  ["", false],
  ["# age-encryption.org/v1\n", false],
  ["-----BEGIN CERTIFICATE-----\n", false],
  ["age-encryption.org/v1\n", true],
  ["\n\n-----BEGIN AGE ENCRYPTED FILE-----\n", true],
])("knows whether %j is an age file", (text, expected) => {
  expect(isAgeFile(bytes(text))).toBe(expected);
});
