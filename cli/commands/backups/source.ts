/** Connects the choice of a backup to identity files and the terminal. */
import type { StackConfig } from "../../../config/schema/schema";
import { type Choice, findBackup, openCatalog, type Place, type Source } from "../../../operations/backup/source";
import { AgeError, decrypterFor } from "../../../pki/age";
import type { ConfigOption } from "../../lib/options";
import { tell, withProgress } from "../../lib/terminal";
import { readIdentities } from "../secrets/bundle-file";
import { refusal } from "../secrets/private-input";

export interface SourceOptions extends ConfigOption, Place, Choice {
  readonly identity: string;
  readonly secrets?: true;
}

/** See `findBackup`. */
export async function firstSound(
  config: StackConfig,
  options: SourceOptions,
  read: (source: Source) => Promise<unknown>,
): Promise<Source> {
  const { identities, warnings } = await readIdentities(options.identity);
  for (const warning of warnings) tell(warning);
  let recipients = "";
  const readWithProgress = (source: Source): Promise<unknown> => {
    recipients = `: ${source.manifest[options.secrets ? "secrets" : "snapshot"].recipients.join(", ")}`;
    return withProgress(read(source));
  };
  try {
    const decrypter = decrypterFor(identities);
    const catalog = await withProgress(openCatalog(config, options));
    for (const warning of catalog.warnings) tell(warning);
    return await findBackup(catalog, { ...options, decrypter }, readWithProgress, tell);
  } catch (error) {
    throw error instanceof AgeError ? refusal(options.identity, error.message, `${error.fix}${recipients}`) : error;
  }
}
