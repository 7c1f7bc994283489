/**
 * Cilium puts all routes of a gateway into one RouteConfiguration, which Envoy accepts or rejects whole. After a
 * rejection no team's route changes, and a restarted Envoy has none. test/e2e/lab/gateway.lab.ts tests this policy with
 * generated routes.
 */
import { ROUTES, refusal } from "./admission";
import type { KubernetesObject } from "./object";

/** Flux applies every object again, so one from before a policy would stop the whole repository. */
export const IS_CHANGED = "oldObject == null || object.spec != oldObject.spec";

/** Cilium merges the backends of equal matches, and their sum must fit into 32 bits. */
const MAX_WEIGHT = 10_000;
/** RE2 expands counted repetitions, and compiles less than Go, with which Cilium checks the syntax. */
const MAX_EXPANDED_LENGTH = 10_000;

/** Returns CEL that requires a condition of each part of some kind. The condition gets the CEL that names the part. */
type Each = (condition: (part: string) => string) => string;

/** Loops are nested, because Kubernetes has `flatten` only from 1.35 on. */
function eachOf(outer: Each, variable: string, ...lists: readonly string[]): Each {
  return (condition) =>
    outer((parent) =>
      lists.map((list) => `${parent}${list}.orValue([]).all(${variable}, ${condition(variable)})`).join(" && "),
    );
}

/** Like `eachOf`, for fields that hold one part. Those that are absent count as `empty`. */
function eachField(outer: Each, variable: string, empty: string, ...fields: readonly string[]): Each {
  return (condition) =>
    outer((parent) => {
      const parts = fields.map((field) => `dyn(${parent}${field}.orValue(${empty}))`);
      return `[${parts.join(", ")}].all(${variable}, ${condition(variable)})`;
    });
}

function eachOfAll(...kinds: readonly Each[]): Each {
  return (condition) => kinds.map((each) => each(condition)).join(" && ");
}

const RULES = eachOf((condition) => condition("dyn(object).spec"), "r", ".?rules");
const BACKENDS = eachOf(RULES, "b", ".?backendRefs");
const FILTERS = eachOf(eachOfAll(RULES, BACKENDS), "f", ".?filters");
const MODIFIERS = eachField(FILTERS, "m", "{}", ".?requestHeaderModifier", ".?responseHeaderModifier");
const HEADERS = eachOf(MODIFIERS, "h", ".?set", ".?add");
const NAMES = eachOfAll(
  (condition) => HEADERS((header) => condition(`${header}.name`)),
  eachOf(MODIFIERS, "n", ".?remove"),
);
const PATHS = eachField(FILTERS, "p", "{}", ".?urlRewrite.?path", ".?requestRedirect.?path");
const MATCHES = eachOf(RULES, "m", ".?matches");
const MATCHERS = eachOfAll(
  eachField(MATCHES, "t", "{}", "[?(object.kind == 'GRPCRoute' ? 'method' : 'path')]"),
  eachOf(MATCHES, "t", ".?headers", ".?queryParams"),
);
const EXPRESSIONS: Each = (condition) =>
  MATCHERS((matcher) => `${matcher}.?type.orValue('') != 'RegularExpression' || ${condition(matcher)}`);
const PATTERNS = eachField(EXPRESSIONS, "p", "''", ".?value", ".?service", ".?method");

const BREAKS_LINE = String.raw`matches(r'[\x00\r\n]')`;

/** The parts, the condition for each of them, which is named `x`, and the message. */
const REQUIREMENTS: readonly (readonly [Each, string, string])[] = [
  [
    NAMES,
    // cilium/cilium#39588
    "x.lowerAscii() != 'host' && !x.startsWith(':')",
    "a filter must not modify the header Host or a pseudo-header; use a URLRewrite filter",
  ],
  [NAMES, "x.matches('^[!-~]+$')", "a filter's header name must be printable ASCII without spaces"],
  [
    HEADERS,
    "!x.value.replace('%%', '').contains('%')",
    "a filter's header value must not have a single percent sign; write %%",
  ],
  [HEADERS, `!x.value.${BREAKS_LINE}`, "a filter's header value must be one line; in YAML, use >- instead of |"],
  [PATHS, `!x.exists(key, x[key].${BREAKS_LINE})`, "a filter's path must be one line"],
  [
    BACKENDS,
    // Envoy rejects a sum of 0. Another backend's weight doesn't prevent that: Cilium omits a missing Service.
    `x.weight >= 1 && x.weight <= ${MAX_WEIGHT}`,
    `a backend's weight must be from 1 to ${MAX_WEIGHT}; remove a backend that should get no requests`,
  ],
  [
    PATTERNS,
    // Envoy's RE2 reads bytes, and knows fewer Unicode classes than Go. An open \Q would swallow what Cilium appends.
    String.raw`!x.matches(r'[^ -~]|\\([pPQ4-7]|x\{)')`,
    String.raw`a regular expression must be printable ASCII without \p, \P, \Q, \x{ and \4 to \7; write bytes as \xFF`,
  ],
  [
    PATTERNS,
    String.raw`!x.matches(r'[0-9],?\}.*\)\{[0-9]')`,
    "a regular expression must not count a group after another count, as in (a{2}){3}; repeat the group instead",
  ],
  [
    PATTERNS,
    `x.findAll('[0-9]+,?}').all(n, int(n.find('[0-9]+')) * size(x) <= ${MAX_EXPANDED_LENGTH})`,
    `a regular expression's length times its largest count must be at most ${MAX_EXPANDED_LENGTH}; use + or * instead of the count`,
  ],
];

export function validateRoutes(actions: readonly string[]): readonly KubernetesObject[] {
  const spec = {
    matchConditions: [{ name: "changed", expression: IS_CHANGED }],
    validations: REQUIREMENTS.map(([each, condition, message]) => ({
      expression: each((part) => `[${part}].all(x, ${condition})`),
      message,
    })),
  };
  return refusal("routes-are-valid-for-envoy", [ROUTES], spec, actions);
}
