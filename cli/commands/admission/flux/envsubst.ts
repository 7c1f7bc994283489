/** Expands variables in a text as fluxcd/pkg/envsubst does. It knows `${name}` with some of Bash's operators, but not `$name`. */
import { compileGlob } from "./glob";

/**
 * Returns a variable's value.
 *
 * @param hasDefault Whether the expression says what to use if the variable is empty.
 */
export type VariableLookup = (name: string, hasDefault: boolean) => string;

/** The text that stands for a value that isn't known. It is a plain word, so that a manifest remains valid YAML. */
export const UNRESOLVED_VARIABLE = "palisade-unresolved-variable";

/** The error for an expression that Flux can't parse. It fails the whole build. */
export class BadSubstitutionError extends Error {
  /** The name with which the expression begins. The rest isn't shown, because it may be a secret. */
  readonly variable: string;

  constructor(variable: string) {
    super("bad substitution");
    this.variable = variable;
  }
}

const NAME = /[\p{L}\p{Nd}_]+/uy;
const OPERATOR = /:?=|:[-?+]|:|[,^]{1,2}|\/[/#%]?|##?|%%?|/y;
const MAX_NESTING = 100;

/** Replaces each expression, and each `$$` by `$`. Throws BadSubstitutionError. */
export function expandVariables(text: string, lookUp: VariableLookup): string {
  let position = 0;
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = position;
    const [match] = pattern.exec(text) ?? [];
    position += match?.length ?? 0;
    return match;
  };
  const readExpression = (depth: number): string => {
    const isLength = take(/#/y) !== undefined;
    const name = take(NAME) ?? "";
    const reject = (): never => {
      throw new BadSubstitutionError(name);
    };
    if (name === "" || depth > MAX_NESTING) reject();
    const readArgument = (plain: RegExp): string =>
      take(/\$\{/y) === undefined ? (take(plain) ?? reject()) : readExpression(depth + 1);
    const readEscaped = (plain: RegExp): string => readArgument(plain).replace(/\\([/\\])|\$(\$)/g, "$1$2");
    const operator = isLength ? "length" : (take(OPERATOR) ?? "");
    const hasDefault = /^(?:=|:.)$/.test(operator);
    const args: string[] = [];
    if (hasDefault) while (text[position] !== "}") args.push(readArgument(/(?:(?!\$\{)[^}])+/y));
    else if (/^[#%]/.test(operator)) args.push(readArgument(/(?:(?!\$\{)[^}])+/y));
    else if (operator === ":") {
      args.push(readArgument(/(?:(?!\$\{)[^:}])+/y));
      if (take(/:+/y) !== undefined) args.push(readArgument(/(?:(?!\$\{)[^}])+/y));
    } else if (operator.startsWith("/")) {
      args.push(readEscaped(/(?:\\[/\\]|\$\$|(?!\$\{)[^/])+/y));
      if (take(/\/+/y) === undefined) reject();
      if (text[position] !== "}") args.push(readEscaped(/(?:\$\$|(?!\$\{)[^}])+/y));
    }
    if (take(/\}/y) === undefined) reject();
    const value = lookUp(name, hasDefault);
    if (hasDefault) return value === "" ? args.join("") : value;
    const isKnown = ![value, ...args].some((part) => part.includes(UNRESOLVED_VARIABLE));
    return isKnown ? applyOperator(operator, value, args) : UNRESOLVED_VARIABLE;
  };
  let result = "";
  while (position < text.length) {
    const token = take(/\$[${]?|[^$]+/y) ?? "";
    result += token === "${" ? readExpression(0) : token.replace("$$", "$");
  }
  return result;
}

function applyOperator(operator: string, value: string, [first = "", second]: readonly string[]): string {
  switch (operator) {
    case "length":
      return String(Buffer.byteLength(value));
    case ",":
      return value.charAt(0).toLowerCase() + value.slice(1);
    case ",,":
      return value.toLowerCase();
    case "^":
      return value.charAt(0).toUpperCase() + value.slice(1);
    case "^^":
      return value.toUpperCase();
    case ":":
      return cutSubstring(value, first, second);
    case "/":
      return value.replace(first, () => second ?? "");
    case "//":
      return value.replaceAll(first, () => second ?? "");
    case "/#":
      return second !== undefined && value.startsWith(first) ? second + value.slice(first.length) : value;
    case "/%":
      return second !== undefined && value.endsWith(first)
        ? value.slice(0, value.length - first.length) + second
        : value;
    default:
      return /^[#%]/.test(operator) ? trimMatch(operator, value, first) : value;
  }
}

function cutSubstring(value: string, offset: string, length: string | undefined): string {
  if (![offset, length ?? "0"].every((number) => /^[-+]?\d+$/.test(number))) return value;
  return value.slice(Number(offset)).slice(0, length === undefined ? undefined : Number(length));
}

/** Removes the shortest match from the start (`#`) or the end (`%`), or the longest if the operator is doubled. */
function trimMatch(operator: string, value: string, pattern: string): string {
  const matches = compileGlob(pattern);
  const isPrefix = operator.startsWith("#");
  const lengths = Array.from({ length: value.length }, (_, index) => index + 1);
  const isMatch = (length: number): boolean => matches(isPrefix ? value.slice(0, length) : value.slice(-length));
  const length = (operator.length === 1 ? lengths.find(isMatch) : lengths.findLast(isMatch)) ?? 0;
  return isPrefix ? value.slice(length) : value.slice(0, value.length - length);
}
