/** Every form of a result names the resource types and the costs that were not evaluated. */
import { formOf } from "../../cli/commands/gate/forms";
import { gateReport } from "../../cli/commands/gate/report";
import { assessmentResults } from "../../cli/commands/report/oscal";
import { reportPage } from "../../cli/commands/report/page";
import { judge } from "../../cli/evaluate/judge";
import type { StateResource } from "../../cli/evaluate/state-view";
import { RULES } from "../../policy/catalogue";
import { policiesOf } from "../../policy/pack";
import { type Inputs, resource, stateOf } from "../support/policy/fixture";
import { call, server, stackRequest } from "../support/policy/sdk-handlers";

const custom = (type: string, inputs: Inputs = {}): StateResource => ({
  ...resource(type, "shop", inputs),
  custom: true,
});
const DATABASE = "aws:rds/instance:Instance";
const RECORD = "cloudflare:index/record:Record";
const OPERATED = "kubernetes:postgresql.cnpg.io/v1:Cluster";
const ZONE = "aws:route53/zone:Zone";

const state = stateOf(
  custom(DATABASE, { storageEncrypted: true }),
  custom(RECORD),
  custom(OPERATED),
  custom("aws:sqs/queue:Queue"),
  custom("kubernetes:core/v1:ConfigMap"),
  resource("shop:index:Service", "component", {}, { id: null }),
  { ...custom(ZONE), urn: `urn:pulumi:test::palisade::palisade:index:Environment$${ZONE}::own` },
);
const verdict = judge(state);
const report = gateReport("test", "Pulumi.test.yaml", state, verdict);
const SENTENCES = [
  `No policy for ${RECORD}`,
  `Only general checks for ${DATABASE}, ${OPERATED}`,
  `No price for ${DATABASE}, ${RECORD}`,
];

test("JSON has the team's types, without components, covered types and Palisade's own", () => {
  const json = formOf("json", { report, verdict, difference: undefined, passed: true, disposable: false });
  expect(JSON.parse(json).notEvaluated).toEqual({
    types: [RECORD],
    generalChecksOnly: [DATABASE, OPERATED],
    costs: [DATABASE, RECORD],
  });
});

test.each(["text", "sarif", "junit", "markdown"] as const)("the gate's %s names them", (format) => {
  const text = formOf(format, { report, verdict, difference: undefined, passed: true, disposable: false });
  for (const sentence of SENTENCES) expect(text.replaceAll(/\s+/g, " ")).toContain(sentence);
});

test("the report names them, and says whose checklist it is", () => {
  const subject = { report, made: new Date(0) };
  for (const text of [reportPage(subject), JSON.stringify(assessmentResults(subject, "0.0.0"))]) {
    for (const sentence of [...SENTENCES, "It is not an industry standard"]) expect(text).toContain(sentence);
  }
});

test("the policy pack names the types once for each stack", async () => {
  const notices: string[] = [];
  const policies = policiesOf(RULES, undefined, (notice) => notices.push(notice));
  await call(server.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies), stackRequest(state));
  expect(notices).toEqual([expect.stringContaining(`${SENTENCES[1]}. No costs`)]);
});
