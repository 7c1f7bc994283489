import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { imdsV2RequiredPolicy } from "../../../policy/stack/instances";
import {
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";

const TYPES = ["aws:ec2/instance:Instance", "aws:ec2/launchTemplate:LaunchTemplate"];
const TOKENS = 'node: metadataOptions.httpTokens must be "required", to turn IMDSv1 off';
const HOPS = "node: metadataOptions.httpPutResponseHopLimit must be 1";

describe.each(TYPES)("instance-metadata of %s", (type) => {
  const judged = (inputs: FixtureProperties) =>
    getPolicyReport(imdsV2RequiredPolicy, createResource(type, "node", inputs));

  test.each<[string, unknown]>([
    ["a session and one hop", { httpTokens: "required", httpPutResponseHopLimit: 1 }],
    ["no metadata service at all", { httpEndpoint: "disabled" }],
  ])("passes for %s", (_, metadataOptions) => {
    expect(judged({ metadataOptions })).toEqual(PASSED_REPORT);
  });

  test.each<[string, FixtureProperties, readonly string[]]>([
    ["nothing", {}, [TOKENS, HOPS]],
    ["an empty list", { metadataOptions: [] }, [TOKENS, HOPS]],
    ["optional tokens", { metadataOptions: { httpTokens: "optional", httpPutResponseHopLimit: 1 } }, [TOKENS]],
    [
      "a value that AWS does not have",
      { metadataOptions: { httpTokens: "Required", httpPutResponseHopLimit: 1 } },
      [TOKENS],
    ],
    ["two hops", { metadataOptions: { httpTokens: "required", httpPutResponseHopLimit: 2 } }, [HOPS]],
    ["hops left to the image", { metadataOptions: { httpTokens: "required" } }, [HOPS]],
    [
      "tokens left to the account",
      { metadataOptions: { httpEndpoint: "enabled", httpPutResponseHopLimit: 1 } },
      [TOKENS],
    ],
  ])("fails for %s", (_, inputs, findings) => {
    expect(judged(inputs)).toEqual(toFailedReport(...findings));
  });

  test("cannot evaluate unknown values", () => {
    expect(judged({ metadataOptions: UNKNOWN_STRING }).outcome).toBe("inconclusive");
    expect(judged({ metadataOptions: { httpTokens: UNKNOWN_STRING, httpPutResponseHopLimit: 1 } })).toEqual(
      toUndecidedReport("node: metadataOptions.httpTokens is not known"),
    );
    expect(judged({ metadataOptions: { httpTokens: "required", httpPutResponseHopLimit: UNKNOWN_STRING } })).toEqual(
      toUndecidedReport("node: metadataOptions.httpPutResponseHopLimit is not known"),
    );
    const unknownAndWrong = judged({ metadataOptions: { httpTokens: UNKNOWN_STRING, httpPutResponseHopLimit: 64 } });
    expect(unknownAndWrong).toEqual({
      outcome: "fail",
      findings: ["inconclusive node: metadataOptions.httpTokens is not known", `fail ${HOPS}`],
    });
  });

  test("quotes no value", () => {
    const told = judged({ metadataOptions: { httpTokens: "marker-value", httpPutResponseHopLimit: 4711 } });
    expect(JSON.stringify(told)).not.toMatch(/marker-value|4711/);
  });
});

test("instance-metadata ignores other types", () => {
  expect(getPolicyReport(imdsV2RequiredPolicy, createResource("aws:autoscaling/group:Group", "group", {}))).toEqual(
    NOT_APPLICABLE_REPORT,
  );
});

test("an instance is told why the region's defaults don't count", () => {
  const inputs = { httpTokens: "required", httpPutResponseHopLimit: 1 };
  const defaults = createResource("aws:ec2/instanceMetadataDefaults:InstanceMetadataDefaults", "region", inputs);
  const state = createState(defaults, createResource("aws:ec2/instance:Instance", "node", {}));
  const { passed, findings } = evaluatePoliciesOnState(state, [imdsV2RequiredPolicy]);
  expect([passed, findings.map(({ remediation }) => remediation.includes("only to later launches"))]).toEqual([
    false,
    [true, true],
  ]);
});
