/**
 * Matches an age identity (a private key) in text. Users sometimes pass an identity instead of its file's name, and it
 * must not be printed.
 */
const IDENTITY = /AGE-(?:SECRET-KEY|PLUGIN)-[0-9A-Z-]{10,}/gi;

export function withoutIdentities(text: string): string {
  return text.replace(IDENTITY, "AGE-SECRET-KEY-...");
}

export function holdsIdentity(text: string): boolean {
  return text.search(IDENTITY) >= 0;
}
