/** Selects a backup for a command, and decrypts it with the user's age identity file. */
import type { StackConfig } from "../../../config/schema/schema";
import { type Choice, findBackup, openCatalog, type Place, type Source } from "../../../operations/backup/source";
import { AgeError, type Decrypter, decrypterFor } from "../../../pki/age";
import type { ConfigOption } from "../../lib/options";
import { tell, withProgress } from "../../lib/terminal";
import { readIdentities } from "../secrets/bundle-file";
import { refusal } from "../secrets/private-input";

export interface SourceOptions extends ConfigOption, Place, Choice {
  readonly identity: string;
  readonly secrets?: true;
}

/**
 * Calls `read` with the authentic backups that the options select, newest first, and returns the first backup that is
 * not damaged. See `findBackup`.
 */
export async function firstSound(
  config: StackConfig,
  options: SourceOptions,
  read: (source: Source) => Promise<unknown>,
): Promise<Source> {
  let recipients: readonly string[] = [];
  const readWithProgress = (source: Source): Promise<unknown> => {
    recipients = source.manifest[options.secrets ? "secrets" : "snapshot"].recipients;
    return withProgress(read(source));
  };
  const find = async (decrypter: Decrypter): Promise<Source> => {
    const catalog = await withProgress(openCatalog(config, options));
    for (const warning of catalog.warnings) tell(warning);
    return await findBackup(catalog, { ...options, decrypter }, readWithProgress, tell);
  };
  return await withDecrypter(options.identity, () => recipients, find);
}

/**
 * Calls `work` with a decrypter for the age identities in `file`. If decryption fails, the error names the file and the
 * recipients that the data is encrypted to.
 */
export async function withDecrypter<T>(
  file: string,
  listRecipients: () => readonly string[],
  work: (decrypter: Decrypter) => Promise<T>,
): Promise<T> {
  const { identities, warnings } = await readIdentities(file);
  for (const warning of warnings) tell(warning);
  try {
    return await work(decrypterFor(identities));
  } catch (error) {
    if (!(error instanceof AgeError)) throw error;
    const recipients = listRecipients().join(", ");
    throw refusal(file, error.message, recipients === "" ? error.fix : `${error.fix}: ${recipients}`);
  }
}
