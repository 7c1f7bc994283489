/** The files with the age identities that decrypt an environment's backups. */

export const AGE_IDENTITIES_FOLDER = "identities/";

export type BackupIdentities = Readonly<
  Record<"snapshots" | "secrets", { readonly file: string; readonly recipient: string }>
>;

/** Returns the files with an environment's age identities, and a .gitignore that keeps them out of Git. */
export function renderAgeIdentityFiles(
  environment: string,
  { snapshots, secrets }: BackupIdentities,
): Readonly<Record<string, string>> {
  const folder = `${AGE_IDENTITIES_FOLDER}${environment}`;
  return {
    [`${folder}/.gitignore`]: "*\n",
    [`${folder}/snapshots.txt`]: snapshots.file,
    [`${folder}/secrets.txt`]: secrets.file,
  };
}

/** Tells the user to keep the files of `renderAgeIdentityFiles`. */
export function describeAgeIdentities(environment: string): string {
  return `Only the files in ${AGE_IDENTITIES_FOLDER}${environment} can decrypt backups after the loss of the region. Git ignores them: move them to a safe place, such as your password manager.`;
}
