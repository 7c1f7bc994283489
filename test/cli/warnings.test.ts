/** Every form of a result has the warnings, as text, and they fail nothing. */
import { formOf } from "../../cli/commands/gate/forms";
import { gateReport } from "../../cli/commands/gate/report";
import { assessmentResults } from "../../cli/commands/report/oscal";
import { reportPage } from "../../cli/commands/report/page";
import { judge } from "../../cli/evaluate/judge";
import { resource, stateOf } from "../support/policy/fixture";

const TYPE = "palisade:kubernetes:ApplicationNamespace";
const WARNING = "allow.db is ambiguous";

function evaluate(warning: string) {
  const state = stateOf(
    { ...resource(TYPE, "shop"), outputs: { warnings: [warning] } },
    { ...resource("shop:index:Service", "own"), outputs: { warnings: ["an output of the team"] } },
  );
  const verdict = judge(state);
  const report = gateReport("test", "Pulumi.test.yaml", state, verdict);
  return { report, verdict, difference: undefined, passed: true, disposable: false };
}

test("only Palisade's components have warnings, and they are no findings", () => {
  const { warnings, findings } = evaluate(WARNING).verdict;
  expect(warnings).toEqual([WARNING]);
  expect(findings).toEqual([]);
});

test.each(["text", "json", "sarif", "junit", "markdown"] as const)("the gate's %s has them", (format) => {
  expect(formOf(format, evaluate(WARNING))).toContain(WARNING);
});

test("the report has them", () => {
  const subject = { report: evaluate(WARNING).report, made: new Date(0) };
  expect(reportPage(subject)).toContain(WARNING);
  expect(JSON.stringify(assessmentResults(subject, "0.0.0"))).toContain(WARNING);
});

test("markup in a warning stays text", () => {
  const judged = evaluate("<img src=x> @team");
  expect(formOf("markdown", judged)).toContain("- \\<img src=x\\> @&#8203;team\n");
  expect(formOf("junit", judged)).not.toContain("<img");
  expect(reportPage({ report: judged.report, made: new Date(0) })).not.toContain("<img src=x");
});
