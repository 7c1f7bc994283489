/** Seeded pairs of valid stack files: each edit of the catalog, and then combinations of edits. */
import fc from "fast-check";
import { ConfigError } from "../../../config/error";
import { CATALOG, type CatalogEdit } from "../../model/change/catalog";
import { BASE_STACK_FILES, type BaseStackFileName } from "../../support/model/change/base-stack-files";
import { planEditedSample, type StackFileEdits } from "../../support/model/change/edited-configs";

export interface Pair {
  /** Its place among all pairs of this seed. */
  readonly index: number;
  readonly base: BaseStackFileName;
  readonly keys: readonly string[];
  readonly change: StackFileEdits;
}

const COMBINATIONS = 30;
/** The bases of the combinations, in turn. */
const COMBINED: readonly BaseStackFileName[] = ["small", "older", "small", "featured", "small", "single"];
const QUICK_KEYS = ["network.vpcCidr", "talos.architecture", "workers[].name", "logs.trail.mode"];

/** A run holds the node that is the only one before or after it. */
const WITH_COUNT = (
  [
    ["small", { "controlPlane.count": 1, "encryption.diskKey": "tpm" }],
    ["small", { "controlPlane.count": 1, "talos.hostDns": true }],
    ["single", { "controlPlane.count": 3, "kubernetes.version": "1.36.3" }],
  ] as const
).map(([base, change]) => ({ base, keys: Object.keys(change), change }));

function combine(edits: readonly CatalogEdit[], base: BaseStackFileName): Omit<Pair, "index"> {
  return { base, keys: edits.map(({ key }) => key), change: Object.assign({}, ...edits.map(({ change }) => change)) };
}

function isValid({ base, change }: Omit<Pair, "index">): boolean {
  try {
    planEditedSample({ ...BASE_STACK_FILES[base], ...change });
    return true;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

function drawCombinations(): readonly Omit<Pair, "index">[] {
  const draws = Array.from({ length: COMBINATIONS }, (_, turn) => {
    const base = COMBINED[turn % COMBINED.length] ?? "small";
    // The other bases extend the small one. A change of the account hides every other effect.
    const edits = CATALOG.filter(
      (edit) => [base, "small"].includes(edit.base) && !/^account\.(?:id|region|state)/.test(edit.key),
    );
    const some = fc.shuffledSubarray(edits, { minLength: 3, maxLength: 6 });
    return some.map((drawn) => combine(drawn, base)).filter(isValid);
  });
  return fc.sample(fc.noBias(fc.tuple(...draws)), 1).flat();
}

/** `wanted`: "all", or indexes and ranges such as "7,100-149". By default a few that need only the small base. */
export function selectPairs(wanted: string | undefined): readonly Pair[] {
  const singles = CATALOG.map((edit) => combine([edit], edit.base));
  const pairs = [...singles, ...drawCombinations(), ...WITH_COUNT].map((pair, index) => ({ ...pair, index }));
  if (wanted === "all") return pairs;
  if (wanted === undefined) {
    const small = pairs.filter(({ base }) => base === "small");
    const combined = small.filter(({ keys }) => keys.length > 1).slice(-4);
    return [...small.filter(({ keys }) => QUICK_KEYS.includes(keys.join())), ...combined];
  }
  if (!/^\d+(?:-\d+)?(?:,\d+(?:-\d+)?)*$/.test(wanted)) {
    throw new Error(`PALISADE_PAIRS: must be "all", or indexes and ranges such as 7,100-149, got ${wanted}`);
  }
  return wanted.split(",").flatMap((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return pairs.slice(first, last + 1);
  });
}
