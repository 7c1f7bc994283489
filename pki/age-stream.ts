/** age for data that doesn't fit into memory. */
import { DAMAGED, type Decrypter, encrypterFor, loadAge, noMatch } from "./age";

export type Bytes = AsyncIterable<Uint8Array>;

/** A recipient of our own kind: a service that keeps its key. age itself skips kinds that it doesn't know. */
export interface KeyService {
  readonly kind: string;
  wrap(fileKey: Uint8Array): Promise<Uint8Array>;
  unwrap(wrapped: Uint8Array): Promise<Uint8Array>;
}

/** If the source fails, the file gets no last chunk, so nobody can take it for complete. */
export async function* encryptedStream(source: Bytes, recipients: readonly string[], service?: KeyService): Bytes {
  const encrypter = encrypterFor(recipients);
  if (service !== undefined) {
    encrypter.addRecipient({
      wrapFileKey: async (key) => [new (loadAge().Stanza)([service.kind], await service.wrap(key))],
    });
  }
  yield* await encrypter.encrypt(ReadableStream.from(source));
}

/** Throws an AgeError if the file is damaged or for somebody else. Errors of the source and the service pass as they are. */
export async function* decryptedStream(source: Bytes, by: Decrypter | KeyService): Bytes {
  let foreign: unknown;
  const passOn = (error: unknown): never => {
    foreign = error;
    throw error;
  };
  async function* watched(): Bytes {
    try {
      yield* source;
    } catch (error) {
      passOn(error);
    }
  }
  const decrypter = "kind" in by ? decrypterOfService(by, passOn) : by;
  try {
    yield* await decrypter.decrypt(ReadableStream.from(watched()));
  } catch (error) {
    throw foreign ?? noMatch(error) ?? DAMAGED;
  }
}

/** Throws the same AgeErrors for the start of a file, which must contain the header. Decrypts no content. */
export async function checkHeader(start: Uint8Array, by: Decrypter): Promise<void> {
  await by.decryptHeader(start).catch((error: unknown) => {
    throw noMatch(error) ?? DAMAGED;
  });
}

function decrypterOfService(service: KeyService, failed: (error: unknown) => never): Decrypter {
  const decrypter = new (loadAge().Decrypter)();
  decrypter.addIdentity({
    async unwrapFileKey(stanzas: readonly { readonly args: readonly string[]; readonly body: Uint8Array }[]) {
      const own = stanzas.find(({ args }) => args[0] === service.kind);
      return own === undefined ? null : await service.unwrap(own.body).catch(failed);
    },
  });
  return decrypter;
}
