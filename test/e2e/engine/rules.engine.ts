/** The engine with the pack says of every small stack in the tests of the rules what the offline evaluator says of it. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { getPolicyReport } from "../../support/policy/fixture";
import { engineOfGroup } from "./engine-evaluator";
import { withOrigins } from "./exported-state";
import { compare } from "./parity";

interface Case {
  readonly test: string | undefined;
  readonly state: PulumiStateForPolicies;
}

const mockCases: Case[] = [];

// The stacks that the tests below evaluate are kept, because every test of a policy evaluates through this function.
jest.mock("../../support/policy/fixture", () => {
  const actual = jest.requireActual<typeof import("../../support/policy/fixture")>("../../support/policy/fixture");
  const keeping: typeof getPolicyReport = (rule, ...resources) => {
    mockCases.push({ test: expect.getState().currentTestName, state: actual.createState(...resources) });
    return actual.getPolicyReport(rule, ...resources);
  };
  return { ...actual, getPolicyReport: keeping };
});

const TESTS = join(__dirname, "../../policy");
for (const file of readdirSync(TESTS, { recursive: true, encoding: "utf8" })) {
  // In a folder of a subject: its tests become tests of this file.
  if (/\/.*\.test\.ts$/.test(file) && readFileSync(join(TESTS, file), "utf8").includes("getPolicyReport("))
    require(join(TESTS, file));
}

describe("in the engine", () => {
  const engine = engineOfGroup();

  test("at least 1000 stacks get the same results as offline", async () => {
    const differences = [];
    for (const { test: name, state } of mockCases) {
      const { engine: said, offline } = await compare(engine(), withOrigins(state));
      if (!isSame(said, offline)) differences.push({ name, said, offline });
    }
    // Only the offline evaluator sees what was added outside Pulumi (see `omitCopiedEntries`).
    expect(differences).toMatchObject([{ name: expect.stringContaining("a peer that was added by hand") }]);
    expect(mockCases.length).toBeGreaterThanOrEqual(1000);
  });
});

function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
