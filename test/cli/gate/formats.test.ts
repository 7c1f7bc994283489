/** The forms of a report: each with every finding, nothing that its reader would take for its own, and no value. */
import { differenceOf, readBaseline } from "../../../cli/gate/baseline";
import { junitReport } from "../../../cli/gate/junit";
import { markdownComment } from "../../../cli/gate/markdown";
import { sarifLog } from "../../../cli/gate/sarif";
import { accepted, one, reportOf, rule } from "./reports";

const NASTY = "a<b>|`*@org\u0026'\"";
const position = { sourcePosition: "project:///components/a%20b.ts#12,3" };

const report = reportOf(
  [
    one(NASTY, { fail: "it has <x> | y" }, position),
    one("b", { inconclusive: "z is not known" }),
    one("c", { fail: "x" }),
    one("d"),
  ],
  [rule(), rule({ name: "advice-must-be", id: "K8S-01", level: "advisory", severity: "low" })],
  accepted("c"),
);

describe("SARIF", () => {
  const [run] = sarifLog(report, "1.2.3").runs;
  const results = run?.results ?? [];
  const about = (name: string) => results.filter(({ message }) => message.text?.startsWith(`${name}:`));

  it("has every finding that isn't accepted, with its rule, a place and a stable fingerprint", () => {
    expect(results).toHaveLength(report.findings.filter(({ suppression }) => suppression === undefined).length);
    for (const { ruleId, ruleIndex, partialFingerprints, locations } of results) {
      expect(run?.tool.driver.rules?.[ruleIndex ?? -1]?.id).toBe(ruleId);
      expect(partialFingerprints?.["palisade/v1"]).toMatch(/^[0-9a-f]{32}$/);
      expect(locations?.[0]?.physicalLocation?.region?.startLine).toBeGreaterThan(0);
    }
  });

  it("names the line that creates the resource, or otherwise the program", () => {
    const place = (name: string) => about(name)[0]?.locations?.[0]?.physicalLocation;
    expect(place(NASTY)).toMatchObject({ artifactLocation: { uri: "components/a%20b.ts" }, region: { startLine: 12 } });
    expect(place("b")).toMatchObject({ artifactLocation: { uri: "index.ts" }, region: { startLine: 1 } });
  });

  it("names the entry of the file if a suppression is invalid", () => {
    const ended = reportOf([one("a")], [rule()], { entries: [], problems: [{ line: 12, message: "expired" }] });
    expect(sarifLog(ended, "1.2.3").runs[0]?.results?.[0]?.locations?.[0]?.physicalLocation).toMatchObject({
      artifactLocation: { uri: "policy/suppressions.yaml" },
      region: { startLine: 12 },
    });
  });

  it("leaves out accepted findings, because code scanning would open alerts for them", () => {
    expect(report.findings.some(({ policy, urn }) => policy === "backup-must-be" && urn.endsWith("::c"))).toBe(true);
    expect(about("c").map(({ ruleId }) => ruleId)).not.toContain("backup-must-be");
  });

  it("marks advice as a note", () => {
    const levels = (policy: string) =>
      new Set(results.filter(({ ruleId }) => ruleId === policy).map(({ level }) => level));
    expect(levels("backup-must-be")).toEqual(new Set(["error"]));
    expect(levels("advice-must-be")).toEqual(new Set(["note"]));
  });

  it("distinguishes undecided findings from failed ones", () => {
    expect(about("b")[0]?.message.text).toBe("b: could not be decided: z is not known. Mend it.");
  });
});

it("JUnit has a test for each rule: failed, or skipped if it is accepted or has nothing to judge", () => {
  const xml = junitReport(report);
  expect(xml).toContain('<testsuites name="Palisade: test" tests="4" failures="1" errors="0" skipped="1">');
  expect(xml).toMatch(/<failure message="[^"]*&lt;b>[^"]*: it has &lt;x> \| y/);
  expect(xml).toContain("b: could not be decided: z is not known");
  expect(junitReport(reportOf([one("c", { fail: "x" })], [rule()], accepted("c")))).toContain("<skipped/>");
  expect(junitReport(reportOf([], [rule()]))).toContain("<skipped/>");
  expect(junitReport(reportOf([one("c", { fail: "x" })], [rule({ level: "advisory" })]))).not.toContain("<failure");
});

describe.each(["advisory", "disabled"] as const)("a policy that the environment has at %s", (level) => {
  const lowered = reportOf([one("a", { fail: "x" })], [rule()], undefined, {
    policies: new Map([["backup-must-be", level]]),
  });

  it("is neither a passed nor a failed test", () => {
    expect(junitReport(lowered)).toContain("<skipped/>");
    expect(junitReport(lowered)).not.toContain("<failure");
  });

  it("is only counted as lowered", () => {
    const counted = "| policies | 0 policies passed, 0 failed, 0 undecided, 1 lowered in this environment |";
    expect(markdownComment(lowered, undefined, false)).toContain(counted);
  });
});

it("JSON doesn't count advice as failed, and has the same numbers as the other formats", () => {
  const advised = reportOf([one("a", { fail: "x" })], [rule({ level: "advisory" }), rule({ name: "other-must-be" })]);
  expect(advised.counts).toMatchObject({ rules: 2, fail: 1, advice: 1 });
  expect(reportOf([one("a", { fail: "x" })], [rule({ level: "advisory" })])).toMatchObject({
    passed: true,
    counts: { fail: 0, advice: 1 },
  });
});

describe("Markdown", () => {
  it("has a summary of ten lines, with every finding folded", () => {
    const text = markdownComment(report, undefined, false);
    const [shown = ""] = text.split("<details>");
    expect(shown.trim().split("\n").length).toBeLessThanOrEqual(10);
    expect(shown).toContain("### Palisade: test **failed**");
    expect(shown).toContain("| findings | `backup-must-be` on 2 resources |");
    expect(text).toContain("2 findings");
    expect(text).toContain("**BCK-01** `backup-must-be` `b`: could not be decided: z is not known. Mend it.");
    expect(text).not.toContain("`c`");
  });

  it("escapes texts from the stack, so that they are neither markup nor mentions", () => {
    const text = markdownComment(report, undefined, false);
    expect(text).toContain("`a<b>|'*@org&'\"`: it has \\<x\\> \\| y (components/a b.ts:12). Mend it.");
  });

  it("lists what changed since the baseline", () => {
    const before = readBaseline(
      JSON.stringify(reportOf([one("b", { inconclusive: "z is not known", size: 1 }), one("old")])),
      "test",
    );
    if ("wrong" in before) throw new Error(before.wrong);
    const text = markdownComment(report, differenceOf(report, before), false);
    expect(text).toContain("| findings | 1 new, 0 worse, 1 known, 0 fixed: `backup-must-be` on `a<b>\\|'*@org&'\"` |");
    expect(text).toContain(
      "| resources | 3 added, 1 changed, 1 removed: `size` of `C` `b`, gone `C` `old`, new 3 `C` resources |",
    );
    expect(text).toContain("- ~ `b` (`test:a/b:C`): `size`");
    expect(text).toContain("- - `old` (`test:a/b:C`)");
    expect(text).toContain("1 new or worse findings");
  });

  it("lists what the change itself accepts or lowers", () => {
    const two = [rule(), rule({ name: "other-must-be" })];
    const before = readBaseline(JSON.stringify(reportOf([one("c")], two)), "test");
    if ("wrong" in before) throw new Error(before.wrong);
    const levels = { policies: new Map([["other-must-be", "disabled"]] as const) };
    const now = reportOf([one("c", { fail: "x" })], two, accepted("c"), levels);
    const text = markdownComment(now, differenceOf(now, before), true);
    expect(text).toContain(
      "| newly suppressed or less strict | `other-must-be` is disabled, `backup-must-be` suppressed on `c` |",
    );
    expect(text).toContain("1 newly suppressed findings");
    expect(markdownComment(report, differenceOf(report, before), true)).not.toContain("is disabled");
  });

  it("reports a problem of several resources once", () => {
    const made = (line: number) => ({ sourcePosition: `project:///a.ts#${line},1` });
    const same = reportOf([
      one("a", { fail: "x" }, made(1)),
      one("b", { fail: "x" }, made(1)),
      one("c", { fail: "x" }, made(2)),
      one("d", { fail: "y" }),
      one("e", { inconclusive: "x" }),
      one("f", { fail: "worker-a: y" }),
    ]);
    const text = markdownComment(same, undefined, false);
    expect(text).toContain("<summary>6 findings</summary>");
    expect(text.split("\n").filter((line) => line.startsWith("- "))).toEqual([
      "- **BCK-01** `backup-must-be` `a`, `b`, `c`: x (a.ts:1, a.ts:2). Mend it.",
      "- **BCK-01** `backup-must-be` `d`, `f: worker-a`: y. Mend it.",
      "- **BCK-01** `backup-must-be` `e`: could not be decided: x. Mend it.",
    ]);
  });

  it("begins with the worst findings, after problems of the suppressions file that may cause the rest", () => {
    const rules = [rule(), rule({ name: "critical-must-be", severity: "critical" })];
    const unread = { entries: [], problems: [{ line: 3, message: "is not YAML" }] };
    const text = markdownComment(reportOf([one("a", { fail: "x" })], rules, unread), undefined, false);
    expect(text.match(/^- \*\*[^`]+`[^`]+`/gm)).toEqual([
      "- **CMP-04** `suppressions-must-be-current`",
      "- **BCK-01** `critical-must-be`",
      "- **BCK-01** `backup-must-be`",
    ]);
  });

  it("counts the findings that it doesn't show", () => {
    const many = (messageOf: (place: number) => string) =>
      reportOf(Array.from({ length: 25 }, (_, place) => one(`r${place}`, { fail: messageOf(place) })));
    expect(markdownComment(many(String), undefined, false)).toContain("- and 5 more");
    expect(
      markdownComment(
        many(() => "x"),
        undefined,
        false,
      ),
    ).toContain("`r19` and 5 more: x. Mend it.");
  });
});
