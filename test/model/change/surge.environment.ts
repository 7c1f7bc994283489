import { listEffectsOfEdits, planEditedSample, type StackFileEdits } from "../../support/model/change/edited-configs";

const createPool = (size: number, max: number, surge?: number, name = "general") => ({
  ...{ name, instanceType: "m7i.xlarge" },
  ...{ size, min: size, max, surge },
});

test.each<[StackFileEdits, StackFileEdits]>([
  [{ "workers.0.surge": 25 }, {}],
  [{ "workers.0.surge": 10 }, { "workers.0.surge": 25 }],
])("setting %j replaces no node, and needs no new permission", (change, base) => {
  expect(listEffectsOfEdits(change, base).map(({ kind }) => kind)).toEqual(["in-place"]);
});

test("the function learns only of pools with surge", () => {
  const workers = [createPool(3, 3, 25), createPool(3, 3, undefined, "other")];
  expect(planEditedSample({ workers }).plan.reconcile.target.surgeByPool).toEqual({ general: 25 });
  expect(planEditedSample({}).plan.reconcile.target).not.toHaveProperty("surgeByPool");
});

test.each([0, 26, 2.5, "25%"])("a surge of %j is rejected", (surge) => {
  expect(() => planEditedSample({ "workers.0.surge": surge })).toThrow(/workers\[0\]\.surge/);
});

const SET = "(set workers[].surge to replace them in batches)";

test.each([
  ["a small pool", [createPool(3, 12)], ""],
  ["a pool that can grow", [createPool(3, 15)], `, in about 75 minutes at max ${SET}`],
  ["100 workers", [createPool(100, 150)], `, in about 8.5 hours at the configured size or 12.5 hours at max ${SET}`],
  [
    "batches",
    [createPool(100, 100, 25)],
    ", in about 65 minutes at the configured size (workers[].surge sets the pace)",
  ],
  [
    "small pools, whose drains take turns",
    ["a", "b", "c", "d", "e"].map((name) => createPool(9, 9, undefined, name)),
    `, in about 90 minutes at the configured size ${SET}`,
  ],
])("the estimate for %s", (_, workers, expected) => {
  const effects = listEffectsOfEdits({ "talos.image": { id: "ami-0123456789abcdef0" } }, { workers });
  const { text } = effects.find(({ steps }) => steps?.[0]?.target === "workers") ?? {};
  expect(text?.replace(/^replaces the workers of (?:pool general|pools .* and e)/, "")).toBe(expected);
});
