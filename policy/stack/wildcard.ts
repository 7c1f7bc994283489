/** Matches patterns in which "*" stands for any characters, as in IAM, EventBridge and the suppressions file. */

/** Returns whether a pattern with "*" wildcards matches the whole text. The match is case-sensitive. */
export function matchesStars(pattern: string, text: string): boolean {
  return matches(pattern, text, undefined);
}

/**
 * Returns whether a pattern matches a text as in IAM: case is ignored, "*" matches any characters, and "?" matches one.
 */
export function matchesWildcard(pattern: string, text: string): boolean {
  return matches(pattern.toLowerCase(), text.toLowerCase(), "?");
}

/**
 * Matches a pattern by walking through the pattern and the text. It uses no regular expression, because one that is
 * built from a pattern with many stars can backtrack almost endlessly.
 */
function matches(pattern: string, text: string, one: "?" | undefined): boolean {
  let place = 0;
  let at = 0;
  let star = -1;
  let retry = 0;
  while (at < text.length) {
    if (pattern[place] === "*") {
      star = place++;
      retry = at;
    } else if (place < pattern.length && (pattern[place] === one || pattern[place] === text[at])) {
      place++;
      at++;
    } else if (star >= 0) {
      place = star + 1;
      at = ++retry;
    } else return false;
  }
  while (pattern[place] === "*") place++;
  return place === pattern.length;
}
