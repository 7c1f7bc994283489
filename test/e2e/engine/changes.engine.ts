/** The engine does what the change model predicts. PALISADE_PAIRS selects the pairs of stack files. */
import { BACKEND_KEYS } from "../../../model/backend";
import { compareConfigurations } from "../../../model/change/compare";
import type { DeployedResource } from "../../../model/change/deployed";
import type { ChangeEffect } from "../../../model/change/effect";
import { BASE_STACK_FILES } from "../../support/model/change/base-stack-files";
import { planEditedSample, type StackFileEdits } from "../../support/model/change/edited-configs";
import { removeStacks } from "./engine-run";
import { KeptStacks } from "./kept-stacks";
import { selectPairs } from "./pairs";
import { listDisagreements, listRejectedKeys } from "./prediction";

/** Every so many pairs are updates although a preview would do. */
const SAMPLE = 25;
/** Only the function knows the running versions, the Talos CA and the keys' stage, and a preview doesn't call it. */
const KNOWN_BY_CLUSTER = /\.version$|^talosAuthority$|^keys\./;

let stacks: KeptStacks;
const ran = { preview: 0, up: 0 };

beforeAll(async () => {
  stacks = await KeptStacks.create();
});
afterAll(() => {
  stacks.resident.stop();
  removeStacks();
  process.stderr.write(`Compared ${ran.preview} previews and ${ran.up} updates with their predictions.\n`);
});

function predict(
  before: StackFileEdits,
  after: StackFileEdits,
  types: readonly (readonly string[])[] = [],
): readonly ChangeEffect[] {
  const [old, now] = [planEditedSample(before, types[0]), planEditedSample(after, types[1])];
  return compareConfigurations(old.configuration, now.configuration);
}

function changesBackend(rejectedKeys: readonly string[]): boolean {
  return rejectedKeys.some((key) => BACKEND_KEYS.includes(key));
}

/** A preview holds no node back, and doesn't change the only node in place. */
function needsUpdate(effects: readonly ChangeEffect[]): boolean {
  const rejected = listRejectedKeys(effects);
  // A preview can't reject any key after a backend change, because the new backend has no state to compare with.
  if (changesBackend(rejected)) return true;
  if (rejected.length > 0) return rejected.every((key) => KNOWN_BY_CLUSTER.test(key));
  return effects.some(
    ({ causes, text }) =>
      text.includes("the only control plane node") ||
      causes.some(({ key }) => key === "controlPlane.count" || key === "account.unavailableZone"),
  );
}

/** From the current state. Returns the disagreements, and whether `after` is now deployed. */
async function compare(before: StackFileEdits, after: StackFileEdits, isSample = false) {
  const expected = predict(before, after);
  const rejected = listRejectedKeys(expected);
  const operation = isSample || needsUpdate(expected) ? "up" : "preview";
  const state = (stacks.stack.exported().deployment.resources ?? []) as readonly (DeployedResource & {
    type: string;
  })[];
  await stacks.configure(after);
  // The other backend has no state.
  if (changesBackend(rejected)) await stacks.restore("empty", ["backend"]);
  // Only the SDK's own runner ends a failed program before the deletions.
  const mayFail =
    rejected.length > 0 || expected.some(({ steps }) => steps?.some(({ action }) => action === "deferred"));
  const run = await (mayFail ? stacks.runAlone(operation) : stacks.run(operation));
  ran[operation]++;
  // The deploy role's permissions depend on the types of the resources.
  const types = [state, run.log.asked].map((resources) => resources.map(({ type }) => type));
  const effects = run.succeeded ? predict(before, after, types) : expected;
  const disagreements = listDisagreements(effects, run, state, operation === "up");
  // A node that is held still runs `before`.
  const isPartial = effects.some(({ steps = [] }) => steps.some(({ action }) => action === "deferred"));
  return { disagreements, isDeployed: operation === "up" && run.succeeded && !isPartial };
}

it.each(selectPairs(process.env["PALISADE_PAIRS"]).map((pair) => [`${pair.index} ${pair.base} ${pair.keys}`, pair]))(
  "%s",
  async (_, { index, base, change }) => {
    const [before, after] = [BASE_STACK_FILES[base], { ...BASE_STACK_FILES[base], ...change }];
    await stacks.restore(base);
    const forward = await compare(before, after, index % SAMPLE === SAMPLE - 1);
    expect(forward.disagreements).toEqual([]);
    if (forward.isDeployed) expect((await compare(after, before)).disagreements).toEqual([]);
  },
);
