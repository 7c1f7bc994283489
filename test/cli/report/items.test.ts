/** An item has passed only where every rule of it has: nothing that is open, undecided or without a subject looks passed. */

import { countsOf, RESULTS, reportedGroups } from "../../../cli/commands/report/items";
import { CHECKLIST_ITEMS } from "../../../policy/checklist/checklist";
import { EVIDENCE } from "../../../policy/checklist/evidence";
import { accepted, one, reportOf, rule } from "../gate/reports";

function resultOf(id: string, ...args: Parameters<typeof reportOf>): string | undefined {
  const items = reportedGroups(reportOf(...args)).flatMap((group) => group.items);
  return items.find((item) => item.id === id)?.result;
}

const other = (type: string) => rule({ name: "other-must-be", types: [type] });

it.each([
  ["passed", [one("a")], [rule()]],
  ["failed", [one("a"), one("b", { fail: "x" })], [rule()]],
  ["undecided", [one("a"), one("b", { inconclusive: "x" })], [rule()]],
  ["failed", [one("a", { fail: "x" }), one("b", { inconclusive: "x" })], [rule()]],
  ["advice", [one("a", { fail: "x" })], [rule({ level: "advisory" })]],
  ["advice", [one("a", { inconclusive: "x" })], [rule({ level: "advisory" })]],
  ["no-subject", [], [rule()]],
  // The other one has looked at something.
  ["passed", [one("a")], [rule(), other("test:a/b:Missing")]],
  ["no-rule", [one("a")], []],
] as const)("is %s", (result, resources, rules) => {
  expect(resultOf("BCK-01", resources, rules)).toBe(result);
});

it.each(["advisory", "disabled"] as const)("is lowered, and never passed, if the environment has it at %s", (level) => {
  const levels = { policies: new Map([["backup-must-be", level]]) };
  expect(resultOf("BCK-01", [one("a")], [rule()], undefined, levels)).toBe("lowered");
});

it("is open if its finding is accepted, and failed if there is another one", () => {
  expect(resultOf("BCK-01", [one("a", { fail: "x" }), one("b")], [rule()], accepted("a"))).toBe("open");
  expect(resultOf("BCK-01", [one("a", { fail: "x" }), one("b", { fail: "x" })], [rule()], accepted("a"))).toBe(
    "failed",
  );
});

it("needs its evidence even if its rules pass", () => {
  expect(resultOf("BCK-09", [one("a")], [rule({ id: "BCK-09" })])).toBe("evidence");
  expect(resultOf("BCK-09", [one("a", { fail: "x" })], [rule({ id: "BCK-09" })])).toBe("failed");
});

it("does not pass if the policy that sees its claim had nothing to check", () => {
  const replica = rule({ id: "BCK-04", name: "backups-must-be-copied-to-another-region", types: ["test:a/b:Missing"] });
  const bundle = rule({ id: "BCK-04" });
  expect(resultOf("BCK-04", [one("a")], [replica, bundle])).toBe("no-subject");
  expect(resultOf("BCK-04", [one("a", { fail: "x" })], [replica, bundle])).toBe("failed");
});

it("asks for commands that name the environment, and for none of Palisade's own tests", () => {
  const items = reportedGroups({ ...reportOf([one("a")]), stack: "prod" }).flatMap((group) => group.items);
  expect(items.flatMap(({ evidence }) => evidence?.command ?? [])).toEqual([
    "npm run verify -- prod",
    "npm run backups -- prod --test",
    "npm run gate -- prod",
  ]);
});

it("counts every item once", () => {
  const items = reportedGroups(reportOf([one("a")])).flatMap((group) => group.items);
  const counts = countsOf(items);
  expect(items.map(({ id }) => id)).toEqual(CHECKLIST_ITEMS.map(({ id }) => id));
  expect(RESULTS.reduce((sum, result) => sum + counts[result], 0)).toBe(112);
  expect([counts.passed, counts.evidence]).toEqual([1, EVIDENCE.length]);
});
