/** A backup whose stream fails, and the edges of age's chunks. A map stands in for the bucket; test/e2e/lab/backups.lab.ts has the rest. */
import { createHash, randomBytes } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../model/machine/redaction";
import { saveBackup } from "../../operations/backup/backup";
import type { BackupStore } from "../../operations/backup/store";
import { createAgeDecrypter, generateAgeIdentity } from "../../pki/age";
import { type ByteStream, encryptAgeStream } from "../../pki/age-stream";

jest.mock("../../pki/bundle-yaml", () => ({ renderBundle: () => "bundle" }));

async function* inPieces(bytes: Buffer, size = 10_007): ByteStream {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

it.each([0, 1, 65_535, 65_536, 65_537, 131_072])("age's library reads a stream of %d bytes", async (length) => {
  const [{ file, recipient }, data] = [await generateAgeIdentity(), randomBytes(length)];
  const encrypted = await buffer(encryptAgeStream(inPieces(data), [recipient]));
  expect(data.equals(await createAgeDecrypter(file).decrypt(new Uint8Array(encrypted)))).toBe(true);
});

const DATA = randomBytes(200_000);
const SNAPSHOT = Buffer.concat([DATA, createHash("sha256").update(DATA).digest()]);
const NODES: Record<string, () => ByteStream> = {
  async *broken() {
    yield DATA;
    throw new Error("connection reset");
  },
  short: () => inPieces(SNAPSHOT.subarray(0, 150_000)),
  // The checksum is split between two pieces.
  sound: () => inPieces(SNAPSHOT, 100_010),
};

async function saved(...controlPlanes: string[]) {
  const [{ file, recipient }, ofSecrets] = await Promise.all([generateAgeIdentity(), generateAgeIdentity()]);
  const files = new Map<string, Buffer>();
  const write: BackupStore["write"] = async (_, name, content) => {
    files.set(name, typeof content === "string" ? Buffer.from(content) : await buffer(content));
  };
  const same = async (key: Uint8Array) => key;
  const error = await saveBackup(
    {
      about: { environment: "test", talos: "v1.14.1", kubernetes: "1.36.2" },
      bundle: PLACEHOLDER_SECRETS_BUNDLE,
      recipients: [recipient],
      secretsRecipients: [ofSecrets.recipient],
      signers: [],
      controlPlanes,
      raftIndexOf: async () => 1,
      snapshotOf: (name) => (NODES[name] as () => ByteStream)(),
      testKey: { kind: "test", wrap: same, unwrap: same },
      store: { list: async () => [], write } as unknown as BackupStore,
      log: () => {},
    },
    new Date(),
  ).then(() => undefined, String);
  return { files, error, decrypter: createAgeDecrypter(file), secretsDecrypter: createAgeDecrypter(ofSecrets.file) };
}

it("takes the next control plane if a stream is cut, and writes the manifest last", async () => {
  const { files, decrypter } = await saved("broken", "short", "sound");
  expect([...files.keys()]).toEqual(["snapshot", "secrets", "signature", "manifest"]);
  expect(SNAPSHOT.equals(await decrypter.decrypt(new Uint8Array(files.get("snapshot") ?? [])))).toBe(true);
});

it("writes nothing if every stream is cut, and says why for each", async () => {
  const { files, error } = await saved("broken", "short");
  expect(error).toMatch(/broken: .*connection reset; short: .*150000 bytes do not end with a matching checksum/);
  expect(files.size).toBe(0);
});

it("encrypts the snapshot and the secrets bundle only to their own recipients", async () => {
  const { files, decrypter, secretsDecrypter } = await saved("sound");
  const read = (name: string): Uint8Array => new Uint8Array(files.get(name) ?? []);
  await expect(decrypter.decrypt(read("secrets"))).rejects.toThrow();
  await expect(secretsDecrypter.decrypt(read("snapshot"))).rejects.toThrow();
  expect(String(Buffer.from(await secretsDecrypter.decrypt(read("secrets"))))).toBe("bundle");
});
