/** Encrypts and decrypts streams with age, for data that doesn't fit into memory. */
import { DAMAGED, type Decrypter, encrypterFor, loadAge, noMatch } from "./age";

export type Bytes = AsyncIterable<Uint8Array>;

/**
 * A custom kind of age recipient: a service that wraps and unwraps the file key, and never reveals its own key. age
 * itself skips kinds of recipients that it doesn't know.
 */
export interface KeyService {
  readonly kind: string;
  wrap(fileKey: Uint8Array): Promise<Uint8Array>;
  unwrap(wrapped: Uint8Array): Promise<Uint8Array>;
}

/**
 * Encrypts a stream for age recipients, and optionally for a key service. If the source fails, the file gets no final
 * chunk, so it can't be mistaken for a complete file.
 */
export async function* encryptedStream(source: Bytes, recipients: readonly string[], service?: KeyService): Bytes {
  const encrypter = encrypterFor(recipients);
  if (service !== undefined) {
    encrypter.addRecipient({
      wrapFileKey: async (key) => [new (loadAge().Stanza)([service.kind], await service.wrap(key))],
    });
  }
  yield* await encrypter.encrypt(ReadableStream.from(source));
}

/**
 * Decrypts an age stream. Throws an `AgeError` if the file is damaged or was encrypted for another recipient. Errors of
 * the source and of the key service are rethrown unchanged.
 */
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

/**
 * Checks that the header of an age file can be decrypted, without decrypting any content. `start` is the beginning of
 * the file, and must contain the whole header. Throws an `AgeError` if the header is damaged or the file is for another
 * recipient.
 */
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
