/** Policies and results for an existing VPC and for central egress. */
import { gunzipSync, gzipSync } from "node:zlib";
import { traceConnection } from "../../cli/commands/reach/connection-trace";
import { buildChecklistResults } from "../../cli/commands/report/items";
import { buildOscalAssessmentResults } from "../../cli/commands/report/oscal";
import { renderReportPage } from "../../cli/commands/report/page";
import type { StackEvaluation } from "../../cli/evaluate/evaluation";
import {
  evaluatePoliciesOnState,
  getStackViewForPolicies,
  type PulumiStateForPolicies,
} from "../../cli/evaluate/evaluator";
import { listReachableFlows } from "../../cli/evaluate/flows";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { buildGateReport } from "../../cli/review/report";
import { renderGateReport } from "../../cli/review/report-formats";
import { POLICIES } from "../../policy/catalog";
import { analyzeReachability } from "../../policy/reachability/port-matrix-comparison";
import { portRangeToTraffic } from "../../policy/reachability/traffic";
import {
  CENTRAL_EGRESS_STACK_FILE,
  EXISTING_VPC_STACK_FILE,
  recordStackFileState,
  VIOLATING_ACCESS_CHANGES,
  VIOLATING_VPC_CHANGES,
} from "../support/policy/company-networks";
import { EGRESS_RULE_TOKEN } from "../support/policy/openings";
import { EditableState, ID_RECORDING_MODES, toFirstPreviewState } from "../support/policy/recorded-states";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { getLogicalResourceName } from "../support/stack/recorded-environment";

const MATRIX = "reachability-must-equal-the-port-matrix";
const OF_NETWORK = POLICIES.filter(({ id }) => /^INF-(?:0\d|1[29]|2[13])$|^ACC-11$/.test(id));

function listFindings({ findings }: StackEvaluation): readonly string[] {
  return findings
    .filter(({ level }) => level === "mandatory")
    .map((finding) => `${finding.policy} ${getLogicalResourceName(finding)}: ${finding.message}`);
}

function listAssumed({ rules }: StackEvaluation): readonly string[] {
  return rules.flatMap(({ policy, outcome }) => (outcome === "assumed" ? policy : [])).sort();
}

function evaluateChange(state: PulumiStateForPolicies, apply: (draft: EditableState) => void): StackEvaluation {
  const draft = new EditableState(state);
  apply(draft);
  return evaluatePoliciesOnState(draft.state, OF_NETWORK);
}

describe.each(ID_RECORDING_MODES)("an existing VPC with ids %s", (ids) => {
  let state: PulumiStateForPolicies;
  beforeAll(async () => {
    state = await recordStackFileState(EXISTING_VPC_STACK_FILE, ids);
  });

  test("passes without suppressions, and what depends on the VPC is assumed", () => {
    const evaluation = evaluatePoliciesOnState(ids === "unknown" ? toFirstPreviewState(state) : state);
    expect(listFindings(evaluation)).toEqual([]);
    expect(evaluation.passed).toBe(true);
    expect(listAssumed(evaluation)).toEqual([
      "default-security-group-must-be-empty",
      "endpoint-must-have-a-narrow-policy",
      "environments-must-have-a-stack-and-network-each",
      "flow-log-must-record-all-traffic",
      "nodes-must-be-in-private-subnets",
      "parts-of-a-cluster-must-be-apart",
      MATRIX,
      "resources-must-be-in-private-subnets",
      "services-must-be-reached-by-endpoints",
    ]);
  });

  // These name the VPC by literal ids, which are the same in both recordings.
  test.each([...VIOLATING_ACCESS_CHANGES, ...(ids === "unknown" ? VIOLATING_VPC_CHANGES : [])])(
    "fails with $change",
    ({ apply, finding }) => {
      const evaluation = evaluateChange(state, apply);
      expect(listFindings(evaluation)).toContainEqual(expect.stringMatching(finding));
      expect(evaluation.passed).toBe(false);
    },
  );

  test.each(["10.60.0.224/27", "10.60.0.64/26"])("fails if a node in maintenance mode admits %s", (cidr) => {
    const evaluation = evaluateChange(state, (draft) => {
      const node = draft.first("aws:ec2/instance:Instance", { "palisade:role": "control-plane" });
      const boot = gunzipSync(Buffer.from(String(node.inputs["userDataBase64"]), "base64")).toString();
      draft.change(node, { userDataBase64: gzipSync(boot.replace("10.60.0.64/28", cidr)).toString("base64") });
    });
    expect(listFindings(evaluation)).toEqual([
      expect.stringMatching(/^maintenance-mode-must-admit-only-provisioning /),
    ]);
  });

  test("may have a second VPC of its own, and tags on other things", () => {
    const evaluation = evaluateChange(state, (draft) => {
      draft.add("aws:ec2/vpc:Vpc", "second", { cidrBlock: "172.20.0.0/16" }, {});
      draft.add("aws:ec2/routeTable:RouteTable", "second", {}, { vpcId: draft.first("aws:ec2/vpc:Vpc") });
      draft.add("aws:ec2/tag:Tag", "volume", { resourceId: "vol-0fffffff" }, {});
    });
    expect(evaluation.rules.find(({ policy }) => policy === "existing-vpc-must-not-be-changed")?.outcome).toBe("pass");
  });

  test("reach calls open paths assumed, and blocks by security group", () => {
    const proof = analyzeReachability(getStackViewForPolicies(state));
    const ask = (from: string, to: string, port: number) =>
      traceConnection(proof, from, to, portRangeToTraffic("tcp", port, port)).state;
    expect(ask("admin-network", "control-plane", 50000)).toBe("assumed");
    expect(ask("worker", "control-plane", 6443)).toBe("assumed");
    expect(ask("worker", "s3", 443)).toBe("assumed");
    expect(ask("other-hosts", "control-plane", 50000)).toBe("blocked");
    const flows = listReachableFlows(getStackViewForPolicies(state));
    expect(flows.filter(({ from }) => /^(?:other-|internet)/.test(from))).toEqual([]);
    expect(flows.filter(({ to, assumed }) => to === "internet" && !assumed)).toEqual([]);
  });

  test("no result calls an assumption passed", () => {
    const evaluation = evaluatePoliciesOnState(state);
    const report = buildGateReport("prod", "Pulumi.prod.yaml", state, evaluation);
    const result = { report, evaluation, difference: undefined, passed: true, disposable: false };
    const subject = { report, plan: validateAndPlanEnvironment(EXISTING_VPC_STACK_FILE).plan, made: new Date() };
    const texts = [
      ...(["text", "markdown", "json", "sarif", "junit"] as const).map((format) => renderGateReport(format, result)),
      renderReportPage(subject),
      JSON.stringify(buildOscalAssessmentResults(subject, "0.0.0")),
    ];
    for (const text of texts) expect(text.replace(/\s+/g, " ")).toMatch(/The routes and network ACLs of vpc-\w+ allow/);
    expect(renderGateReport("junit", result)).toMatch(new RegExp(`${MATRIX}">\\s*<skipped`));
    const assumed = buildChecklistResults(report).flatMap(({ items }) =>
      items.filter(({ result }) => result === "assumed"),
    );
    expect(assumed.map(({ id }) => id).join(" ")).toBe(
      "INF-01 INF-02 INF-08 INF-12 INF-21 INF-23 CRT-05 ACC-11 ACC-15 MON-01 MON-07",
    );
    const findings = buildOscalAssessmentResults(subject, "0.0.0")["assessment-results"].results[0]?.findings ?? [];
    const states = assumed.map(({ id }) => findings.find(({ title }) => title === id)?.target.status.state);
    expect(new Set(states)).toEqual(new Set(["not-satisfied"]));
    expect(/by NAT|>NAT /.exec(renderReportPage(subject))?.[0]).toBeUndefined();
  });
});

test("an existing VPC passes with public load balancers, destinations and no interface endpoints", async () => {
  const { subnets } = JSON.parse(EXISTING_VPC_STACK_FILE.values["palisade:network"] ?? "") as {
    readonly subnets: object[];
  };
  const more = ["public", "database"].flatMap((tier, row) =>
    ["a", "b", "c"].map((zone, index) => ({
      tier,
      zone: `eu-central-1${zone}`,
      id: `subnet-0000000${row * 3 + index}`,
      cidr: `10.60.${4 + row}.${index * 32}/27`,
    })),
  );
  const network = changeStackFileSection(EXISTING_VPC_STACK_FILE, "network", {
    vpcCidr: "10.60.0.0/16",
    subnets: [...subnets, ...more],
    endpoints: "s3",
    endpointCidrs: undefined,
    destinations: [
      { name: "orders", subnets: "database", ports: [5432], reason: "Database of the shop" },
      { name: "ledger", cidrs: ["10.60.9.0/24"], ports: [8443], reason: "Another team in this VPC" },
    ],
  });
  const api = changeStackFileSection(network, "access", {
    api: { exposure: "allow-list", cidrs: ["198.51.100.0/24"] },
  });
  const applications = {
    exposure: "internet",
    pool: "general",
    domain: "apps.example.com",
    hostedZoneId: "Z0ABCDEFGHIJ",
  };
  expect(
    listFindings(
      evaluatePoliciesOnState(
        await recordStackFileState(changeStackFileSection(api, "applications", applications), "unknown"),
      ),
    ),
  ).toEqual([]);
});

describe.each([
  ["recorded", "all", [MATRIX]],
  ["unknown", "s3", [MATRIX, "services-must-be-reached-by-endpoints"]],
] as const)("central egress with ids %s and endpoints %s", (ids, endpoints, assumed) => {
  const stackFile = changeStackFileSection(CENTRAL_EGRESS_STACK_FILE, "network", { endpoints });
  let state: PulumiStateForPolicies;
  beforeAll(async () => {
    state = await recordStackFileState(stackFile, ids);
  });

  test("passes, and what lies behind the transit gateway is assumed", () => {
    const evaluation = evaluatePoliciesOnState(state);
    expect(listFindings(evaluation)).toEqual([]);
    expect(listAssumed(evaluation)).toEqual(assumed);
    const { state: result, steps } = traceConnection(
      analyzeReachability(getStackViewForPolicies(state)),
      "worker",
      "internet",
      portRangeToTraffic("tcp", 443, 443),
    );
    expect(result).toBe("assumed");
    expect(steps.filter((step) => step.state === "assumed").map(({ what }) => what)).toEqual([
      "network behind the transit gateway of subnet",
    ]);
  });

  test("fails without the workers' default route", () => {
    const evaluation = evaluateChange(state, (draft) => {
      const route = draft.state.deployment.resources.find(
        (one) => one.inputs["destinationCidrBlock"] === "0.0.0.0/0" && getLogicalResourceName(one).includes("worker"),
      );
      if (route !== undefined) draft.remove(route);
    });
    expect(listFindings(evaluation)).toContainEqual(expect.stringMatching(/worker does not reach internet on 443/));
  });

  test("fails without the workers' egress rule", () => {
    const evaluation = evaluateChange(state, (draft) =>
      draft.remove(draft.named(EGRESS_RULE_TOKEN, "security-groups-worker-egress-worker-to-internet-https")),
    );
    expect(listFindings(evaluation)).toContainEqual(expect.stringMatching(/worker does not reach internet on 443/));
  });
});
