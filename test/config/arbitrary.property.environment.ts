import fc from "fast-check";
import { ConfigError, type Problem } from "../../config/error";
import { checkConfig } from "../../config/read/check";
import { environmentNameArbitrary, toFlatConfigMap, validConfigArbitrary } from "../support/config/arbitrary";
import { mutatedConfigArbitrary } from "../support/config/changed-config";

function problemsOf(environment: string, values: Record<string, string>): readonly Problem[] {
  try {
    checkConfig({ environment, values, isSecret: () => false });
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
}

test("a generated valid configuration has no problem", () => {
  fc.assert(
    fc.property(environmentNameArbitrary, validConfigArbitrary, (environment, input) => {
      expect(problemsOf(environment, toFlatConfigMap(input))).toEqual([]);
    }),
    { numRuns: 100 },
  );
});

test("changed configurations load, or every problem has its path, a message and a fix, and no secret is in any", () => {
  let runs = 0;
  let refused = 0;
  fc.assert(
    fc.property(
      fc.oneof(environmentNameArbitrary, fc.string({ maxLength: 14 })),
      mutatedConfigArbitrary,
      (environment, input) => {
        const problems = problemsOf(environment, toFlatConfigMap(input));
        runs += 1;
        refused += problems.length > 0 ? 1 : 0;
        for (const { path, message, fix } of problems) {
          if (path === "" || message === "" || fix === "")
            throw new Error(`incomplete problem at ${path}: ${message}; ${fix}`);
        }
        const told = JSON.stringify(problems);
        if (told.includes("AKIAABCDEFGHIJKLMNOP")) throw new Error(told);
      },
    ),
    { numRuns: 200 },
  );
  expect(refused).toBeGreaterThan(runs / 2);
  expect(refused).toBeLessThan(runs);
});
