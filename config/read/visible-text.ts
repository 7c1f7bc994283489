/**
 * Makes text safe to print in a terminal. Unescaped text could move the cursor, fake a line or reverse the writing
 * direction.
 */

const INVISIBLE_CHARACTERS = /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Zl}\p{Zp}]/gu;

/** Escapes control, formatting and text direction characters as `\uXXXX`. */
export function escapeControlCharacters(text: string): string {
  return text.replace(INVISIBLE_CHARACTERS, (character) =>
    Array.from(
      { length: character.length },
      (_, index) => `\\u${character.charCodeAt(index).toString(16).padStart(4, "0")}`,
    ).join(""),
  );
}
