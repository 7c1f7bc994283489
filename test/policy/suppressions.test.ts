/** What somebody answers for: only what is written well, for the time that is written, and only what is found. */
import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { fail, type ResourceScopedPolicy, toPolicyResults } from "../../policy/definition";
import { findSuppression, listUnusedSuppressions } from "../../policy/suppression-matching";
import { formatUtcDay, NO_SUPPRESSIONS, parseSuppressions } from "../../policy/suppressions";
import { createResource, createState } from "../support/policy/fixture";

const TODAY = "2026-11-25";
const POLICY_METADATA = { statement: "A holds", level: "mandatory", references: [], remediation: "Mend it." } as const;

const createTestPolicy = (
  name: string,
  severity: "high" | "critical" = "high",
  id: ResourceScopedPolicy["id"] = "BCK-01",
): ResourceScopedPolicy => ({
  ...POLICY_METADATA,
  id,
  name,
  severity,
  scope: "resource",
  types: ["test:a/b:C"],
  evaluate: ({ urn }) => toPolicyResults(urn, [fail("it is wrong")]),
});

const TEST_POLICIES = [
  createTestPolicy("backup-must-be"),
  createTestPolicy("etcd-must-be-closed", "critical", "INF-05"),
];
const STACK = createResource("pulumi:pulumi:Stack", "palisade-test", {}, { id: null });
const FIRST_RESOURCE = createResource("test:a/b:C", "one");
const TWO = createResource("test:a/b:C", "two");

const VALID = {
  id: "BCK-01",
  urn: "urn:pulumi:test::palisade::test:a/b:C::one",
  reason: "the backup's function is not built yet",
  owner: "platform team",
  created: "2026-11-01",
  expires: "2027-01-31",
};

/** The file with one entry a record; undefined takes a key out. */
function file(...entries: readonly Readonly<Record<string, unknown>>[]): string {
  return JSON.stringify({ suppressions: entries.map((entry) => ({ ...VALID, ...entry })) });
}

const read = (text: string, today = TODAY) => parseSuppressions(text, TEST_POLICIES, today);
const problems = (entry: Readonly<Record<string, unknown>>, today?: string) =>
  read(file(entry), today).problems.map(({ message }) => message);

describe("an entry", () => {
  it("is valid from its creation to its last day", () => {
    expect(read(file({})).entries).toEqual([{ ...VALID, line: 1 }]);
    expect(problems({}, "2026-11-01")).toEqual([]);
    expect(problems({}, "2027-01-31")).toEqual([]);
    expect(problems({}, "2026-10-31")).toEqual(["created: 2026-11-01 is in the future"]);
    expect(problems({}, "2027-02-01")).toEqual([
      "expires: the suppression of BCK-01 was valid until 2027-01-31; fix the findings, or renew created and expires",
    ]);
  });

  it.each([
    ["another key", { note: "x" }, [expect.stringContaining("note")]],
    ["no reason", { reason: undefined }, ["reason: is missing"]],
    ["a number for an owner", { owner: 7 }, ["owner: must be a string, got 7"]],
    [
      "a short reason",
      { reason: "because of this    " },
      ['reason: must have 20 characters or more, got "because of this    "'],
    ],
    ["no owner", { owner: " " }, ['owner: must name the person or team that accepts the finding, got " "']],
    ["no URN", { urn: "*" }, ['urn: must begin with "urn:pulumi:<stack>::", got "*"']],
    ["no day", { created: "2026-02-30" }, ['created: must be a date as YYYY-MM-DD, got "2026-02-30"']],
    [
      "a moment",
      { expires: "2027-01-31T00:00:00Z" },
      ['expires: must be a date as YYYY-MM-DD, got "2027-01-31T00:00:00Z"'],
    ],
    [
      "days that are turned round",
      { expires: "2026-10-31" },
      [
        "expires: 2026-10-31 is before created, 2026-11-01",
        "expires: the suppression of BCK-01 was valid until 2026-10-31; fix the findings, or renew created and expires",
      ],
    ],
    ["181 days", { expires: "2027-05-01" }, ["expires: must be at most 180 days after created, got 181"]],
    ["an id that there is not", { id: "BCK-99" }, ["id, policy: no policy matches BCK-99; copy both from the finding"]],
    [
      "a policy of another id",
      { policy: "etcd-must-be-closed" },
      ["id, policy: no policy matches BCK-01 etcd-must-be-closed; copy both from the finding"],
    ],
    ["a critical id", { id: "INF-05" }, ["id: INF-05 is critical and cannot be suppressed"]],
  ])("with %s is reported, and suppresses nothing", (_, entry, expected) => {
    const { entries, problems: found } = read(file(entry));
    expect(found.map(({ message }) => message)).toEqual(expected);
    expect(entries).toEqual([]);
  });

  it.each(["test::*", "*::**", "*::*:*", "*::*::*", "test::palisade::*", "test::palisade::*e*::*", "*::*a*"])(
    "for %s is too wide",
    (urn) => {
      expect(problems({ urn: `urn:pulumi:${urn}` })).toEqual([
        `urn: must name a type or a resource in full, not with * alone, got "urn:pulumi:${urn}"`,
      ]);
    },
  );

  it("may last 180 days", () => {
    expect(problems({ expires: "2027-04-30" })).toEqual([]);
  });

  it("is reported with its line, and others still work", () => {
    const text = `suppressions:\n${[VALID, { ...VALID, owner: "" }, VALID]
      .map((entry) =>
        Object.entries(entry)
          .map(([key, value], place) => `${place === 0 ? "  - " : "    "}${key}: "${value}"`)
          .join("\n"),
      )
      .join("\n")}\n`;
    expect(read(text).entries.map(({ line }) => line)).toEqual([2, 14]);
    expect(read(text).problems).toEqual([
      { line: 8, message: 'owner: must name the person or team that accepts the finding, got ""' },
    ]);
  });
});

it.each([
  ["", []],
  ["# nothing\n", []],
  ["suppressions: []\n", []],
  ["suppressions:\n  # - id: CMP-06\n  #   owner: a\n", []],
  ["---\n# suppressions:\n", []],
  ["\ufeff# none\rsuppressions:\r", []],
  ["other:\n", ['must be a list under the one key "suppressions"']],
  ["suppressions: []\n  - id: CMP-06\n", ["has entries below an empty list: remove the [] after suppressions:"]],
  ["suppressions: []\n- id: CMP-06\n", ["has entries below an empty list: remove the [] after suppressions:"]],
  [Buffer.from("suppressions: []", "utf16le").toString(), ['must be a list under the one key "suppressions"']],
  ["suppressions: [\n", [expect.stringMatching(/^is not valid YAML /)]],
  ["- a\n", ['must be a list under the one key "suppressions"']],
  ["suppressions: {}\n", ['must be a list under the one key "suppressions"']],
  ["suppressions: []\nmore: 1\n", ['must be a list under the one key "suppressions"']],
  ["suppressions: [text]\n", ['the entry: must be a map, got "text"']],
  ["suppressions: [null]\n", [expect.stringMatching(/^the entry: /)]],
])("reads the file %j", (text, expected) => {
  expect(read(text).problems.map(({ message }) => message)).toEqual(expected);
  expect(read(text).entries).toEqual([]);
});

it("follows aliases and merge keys", () => {
  const first = `- &first { ${JSON.stringify({ ...VALID, owner: undefined }).slice(1, -1)}, owner: &team platform }`;
  const { entries } = read(`suppressions:\n${first}\n- { <<: *first, owner: *team, expires: 2027-01-01 }\n`);
  expect(entries.map(({ line, owner, expires }) => [line, owner, expires])).toEqual([
    [2, "platform", "2027-01-31"],
    [3, "platform", "2027-01-01"],
  ]);
});

it("takes the day in UTC", () => {
  expect(formatUtcDay(new Date("2026-11-25T23:59:59-01:00"))).toBe("2026-11-26");
});

describe("a pattern", () => {
  const finding = (urn: string, policy = "backup-must-be") => ({ id: "BCK-01", policy, urn }) as const;
  const answers = (entry: Readonly<Record<string, unknown>>, urn: string, policy?: string) =>
    findSuppression(read(file(entry)), finding(urn, policy)) !== undefined;

  it.each([
    ["urn:pulumi:test::palisade::test:a/b:C::one", "urn:pulumi:test::palisade::test:a/b:C::one", true],
    ["urn:pulumi:test::palisade::test:a/b:C::one", "urn:pulumi:test::palisade::test:a/b:C::one-more", false],
    ["urn:pulumi:test::palisade::*::one", "urn:pulumi:test::palisade::a$b::one", true],
    ["urn:pulumi:*::palisade::test:a/b:C::one", "urn:pulumi:prod::palisade::test:a/b:C::one", true],
    ["urn:pulumi:test::p.l::*::x", "urn:pulumi:test::pal::a:b:C::x", false],
    ["urn:pulumi:test::a:b:C::(*", "urn:pulumi:test::a:b:C::(x", true],
    ["urn:pulumi:test::*$a:b/c:D::web-*", "urn:pulumi:test::palisade::x:y:Z$a:b/c:D::web-1", true],
  ])("%s: %s is %s", (urn, found, expected) => {
    expect(answers({ urn }, found)).toBe(expected);
  });

  it("applies to one policy if it names one", () => {
    expect(answers({ policy: "backup-must-be" }, VALID.urn)).toBe(true);
    expect(answers({ policy: "backup-must-be" }, VALID.urn, "another-must-be")).toBe(false);
  });

  it("that matches nothing is reported only for its own stack", () => {
    const entries = read(file({ urn: "urn:pulumi:prod::*::gone" }, { urn: "urn:pulumi:*::*::gone" }, {}));
    const found = [finding(VALID.urn)];
    const dead = (stack: string, ...names: readonly string[]) =>
      listUnusedSuppressions(
        entries,
        names.map((name) => `urn:pulumi:${stack}::palisade::test:a/b:C::${name}`),
        found,
      ).map(({ urn }) => urn);
    expect(dead("test", "one")).toEqual([]);
    expect(dead("prod", "one")).toEqual(["urn:pulumi:prod::*::gone"]);
    // One for every stack is another's where there is no such resource.
    expect(dead("test", "one", "gone")).toEqual(["urn:pulumi:*::*::gone"]);
    expect(dead("prod", "one", "gone")).toHaveLength(2);
  });
});

describe("a verdict", () => {
  const verdict = (text: string, ...resources: readonly (typeof FIRST_RESOURCE)[]) =>
    evaluatePoliciesOnState(createState(STACK, ...resources), TEST_POLICIES.slice(0, 1), read(text));

  it("passes with accepted findings, counts them as open, and says who accepted them and why", () => {
    const { passed, rules, counts, findings } = verdict(file({}), FIRST_RESOURCE);
    expect(passed).toBe(true);
    expect(counts).toMatchObject({ pass: 1, suppressed: 1, fail: 0 });
    expect(rules).toMatchObject([
      { outcome: "suppressed", checked: 1, passed: 0, failed: 0, suppressed: 1 },
      { id: "CMP-04", outcome: "pass" },
    ]);
    const { reason, owner, expires } = VALID;
    expect(findings).toMatchObject([{ message: "it is wrong", suppression: { reason, owner, expires } }]);
  });

  it("reports an owner and a reason as one line, without control characters", () => {
    const entry = { owner: "shop\n::error::x", reason: "it is \u001b[31mnot built yet,\nand follows\n" };
    expect(verdict(file(entry), FIRST_RESOURCE).findings[0]?.suppression).toMatchObject({
      owner: "shop ::error::x",
      reason: "it is \\u001b[31mnot built yet, and follows",
    });
  });

  it("fails for the resource beside it", () => {
    const { passed, rules } = verdict(file({}), FIRST_RESOURCE, TWO);
    expect(passed).toBe(false);
    expect(rules[0]).toMatchObject({ outcome: "fail", checked: 2, failed: 1, suppressed: 1 });
  });

  it("fails for an entry with a problem, which suppresses nothing", () => {
    const { passed, findings } = verdict(file({ reason: "short" }), FIRST_RESOURCE);
    expect(passed).toBe(false);
    expect(findings.map(({ id, message }) => [id, message])).toEqual([
      ["BCK-01", "it is wrong"],
      ["CMP-04", 'policy/suppressions.yaml:1: reason: must have 20 characters or more, got "short"'],
    ]);
  });

  it("only warns of an entry that finds nothing", () => {
    const { passed, warnings } = verdict(file({}, { urn: "urn:pulumi:test::*::gone" }), FIRST_RESOURCE);
    expect(passed).toBe(true);
    expect(warnings).toEqual(["policy/suppressions.yaml:1: BCK-01 finds nothing that this entry accepts; remove it"]);
  });

  it("says why an entry doesn't apply to the critical policy of an item that has others too", () => {
    const critical = createTestPolicy("copies-must-exist", "critical");
    const suppressions = parseSuppressions(file({}), [...TEST_POLICIES, critical], TODAY);
    const { passed, warnings } = evaluatePoliciesOnState(createState(FIRST_RESOURCE), [critical], suppressions);
    expect(passed).toBe(false);
    expect(warnings).toEqual([
      "policy/suppressions.yaml:1: copies-must-exist is critical and cannot be suppressed; remove the entry, and fix the finding",
    ]);
  });

  it("has no rule about the file if there is none", () => {
    expect(
      evaluatePoliciesOnState(createState(FIRST_RESOURCE), TEST_POLICIES.slice(0, 1), NO_SUPPRESSIONS).rules,
    ).toHaveLength(1);
    expect(verdict("suppressions: []", FIRST_RESOURCE).rules[1]).toMatchObject({
      id: "CMP-04",
      outcome: "not-applicable",
    });
  });
});
