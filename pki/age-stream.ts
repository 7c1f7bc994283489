/** Encrypts and decrypts streams with age, for data that doesn't fit into memory. */
import {
  type AgeDecrypter,
  createAgeEncrypter,
  DAMAGED_AGE_FILE_ERROR,
  loadAgeLibrary,
  toWrongAgeIdentityError,
} from "./age";

export type ByteStream = AsyncIterable<Uint8Array>;

/**
 * A service that acts as a custom kind of age recipient: it wraps and unwraps the file key, and never reveals its own
 * key. The `age` tool can still decrypt the file for the other recipients, because it skips kinds that it doesn't know.
 */
export interface AgeKeyWrappingService extends AgeKeyUnwrapper {
  wrap(fileKey: Uint8Array): Promise<Uint8Array>;
}

/** The part of a key wrapping service that decrypts. */
export interface AgeKeyUnwrapper {
  readonly kind: string;
  unwrap(wrapped: Uint8Array): Promise<Uint8Array>;
}

/** What decrypts an age file: identities, or a service. */
export type AgeKeySource = AgeDecrypter | AgeKeyUnwrapper;

/**
 * Encrypts a stream for age recipients, and optionally for a key wrapping service. If reading `source` fails, the file
 * gets no final chunk, so it can't be mistaken for a complete file.
 */
export async function* encryptAgeStream(
  source: ByteStream,
  recipients: readonly string[],
  service?: AgeKeyWrappingService,
): ByteStream {
  const encrypter = createAgeEncrypter(recipients);
  if (service !== undefined) {
    encrypter.addRecipient({
      wrapFileKey: async (key) => [new (loadAgeLibrary().Stanza)([service.kind], await service.wrap(key))],
    });
  }
  yield* await encrypter.encrypt(ReadableStream.from(source));
}

/**
 * Decrypts an age stream. Throws an `AgeError` if the file is damaged or was encrypted for another recipient. Errors
 * from reading `source` and from the key wrapping service are rethrown unchanged.
 */
export async function* decryptAgeStream(source: ByteStream, keySource: AgeKeySource): ByteStream {
  let externalError: unknown;
  const recordAndRethrow = (error: unknown): never => {
    externalError = error;
    throw error;
  };
  async function* readSource(): ByteStream {
    try {
      yield* source;
    } catch (error) {
      recordAndRethrow(error);
    }
  }
  const decrypter = toDecrypter(keySource, recordAndRethrow);
  try {
    yield* await decrypter.decrypt(ReadableStream.from(readSource()));
  } catch (error) {
    throw externalError ?? toWrongAgeIdentityError(error) ?? DAMAGED_AGE_FILE_ERROR;
  }
}

/**
 * Checks that the header of an age file can be decrypted, without decrypting any content. `start` is the beginning of
 * the file, and must contain the whole header. Throws an `AgeError` if the header is damaged or the file is for another
 * recipient. Errors from the key wrapping service are rethrown unchanged.
 */
export async function checkAgeHeaderDecrypts(start: Uint8Array, keySource: AgeKeySource): Promise<void> {
  let serviceError: unknown;
  const decrypter = toDecrypter(keySource, (error) => {
    serviceError = error;
    throw error;
  });
  await decrypter.decryptHeader(start).catch((error: unknown) => {
    throw serviceError ?? toWrongAgeIdentityError(error) ?? DAMAGED_AGE_FILE_ERROR;
  });
}

function toDecrypter(keySource: AgeKeySource, onServiceError: (error: unknown) => never): AgeDecrypter {
  if (!("kind" in keySource)) return keySource;
  const decrypter = new (loadAgeLibrary().Decrypter)();
  decrypter.addIdentity({
    async unwrapFileKey(stanzas: readonly { readonly args: readonly string[]; readonly body: Uint8Array }[]) {
      const stanza = stanzas.find(({ args }) => args[0] === keySource.kind);
      return stanza === undefined ? null : await keySource.unwrap(stanza.body).catch(onServiceError);
    },
  });
  return decrypter;
}
