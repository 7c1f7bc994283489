/**
 * Makes text safe to print in a terminal. Unescaped text could move the cursor, fake a line or reverse the writing
 * direction.
 */

const HIDDEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Zl}\p{Zp}]/gu;

/** Escapes control, formatting and text direction characters as `\uXXXX`. */
export function visible(text: string): string {
  return text.replace(HIDDEN, (character) =>
    Array.from(
      { length: character.length },
      (_, index) => `\\u${character.charCodeAt(index).toString(16).padStart(4, "0")}`,
    ).join(""),
  );
}
