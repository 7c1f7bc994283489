/** Matches shell patterns as Go's `path.Match` does, which Flux uses in ignore files and in variables. */

const TOKEN_PATTERN = /\\.|\[\^?(?:\\.|[^\\\][])+\]|./gsu;
const RANGE_PATTERN = /\\?(.)(?:-\\?(.))?/gsu;

/** Returns a function that tells whether a whole text matches. It doesn't backtrack further than the latest `*`. */
export function compileGlob(pattern: string): (text: string) => boolean {
  const tokens = (pattern.match(TOKEN_PATTERN) ?? []).map((token) => (token === "*" ? "*" : compileToken(token)));
  return (text) => {
    const characters = [...text];
    let [next, read] = [0, 0];
    let star: { readonly next: number; read: number } | undefined;
    while (read < characters.length) {
      const token = tokens[next];
      if (token === "*") star = { next: ++next, read };
      else if (token?.(characters[read] ?? "")) [next, read] = [next + 1, read + 1];
      else if (star === undefined) return false;
      else [next, read] = [star.next, ++star.read];
    }
    return tokens.slice(next).every((token) => token === "*");
  };
}

function compileToken(token: string): (character: string) => boolean {
  if (token === "?") return () => true;
  // A bracket that isn't closed is an error, and matches nothing.
  if (token === "[") return () => false;
  if (!token.startsWith("[")) return (character) => character === token.replace(/^\\/, "");
  const isNegated = token.startsWith("[^");
  const ranges = [...token.slice(isNegated ? 2 : 1, -1).matchAll(RANGE_PATTERN)];
  return (character) => ranges.some(([, low = "", high = low]) => low <= character && character <= high) !== isNegated;
}
