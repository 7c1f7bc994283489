/** The pack on a team's own Talos stack, and what must not follow from that for Palisade's. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../cli/evaluate/state-view";
import { renderPolicyEvaluation } from "../../cli/lib/render/evaluation";
import { POLICIES } from "../../policy/catalog";
import { findLevelsFileProblems, hasPalisadeStackFile, parseEnforcementLevels } from "../../policy/levels";
import { stopAtPalisadeComponent, toCrossGuardPolicies } from "../../policy/pack";
import { isOwnStack } from "../../policy/stack/origin";
import { ADVICE_WITHOUT_STACK_FILE } from "../../policy/stack-file-advice";
import { createEnvironmentResource, createResource, createState, UNKNOWN_STRING } from "../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigYaml,
} from "../support/policy/machine-config-fixture";
import {
  createNestedResource,
  createOwnStack,
  createPublicBucket,
  type OwnStackArgs,
  WEAKENING_PATCH,
} from "../support/policy/own-stack";
import {
  callSdkHandler,
  policySdkServer,
  toAnalyzeRequest,
  toAnalyzeStackRequest,
} from "../support/policy/sdk-handlers";
import { listNamedStackFileKeys } from "../support/policy/stack-file-keys";
import { SECRET } from "./machine-config-cases";

const ANONYMOUS = "anonymous-requests-must-be-refused";
const AUTHORIZATION = "authorization-must-be-by-node-and-role";
const LISTENERS = "listeners-must-use-current-tls";
const READABLE = "resources-must-be-in-a-form-that-rules-read";
const TALOS_API = "talos-api-must-admit-administrators-only";
const JOBS = ["etcd-must-be-saved-on-a-schedule", "restores-must-be-tested-on-a-schedule"];

const HARDENED = createHardenedDocuments("1.13");
const WEAK = toMachineConfigYaml(
  applyDocumentChanges(HARDENED, ["", "cluster/apiServer/extraArgs/anonymous-auth", "true"]),
);
const DEPLOYED: OwnStackArgs = {
  machineConfigurationInput: "machine:\n  type: controlplane\n",
  configPatches: ["machine:\n  sysctls:\n    kernel.kptr_restrict: '2'\n"],
  machineConfiguration: toMachineConfigYaml(HARDENED),
};
const UNKNOWN = { machineConfigurationInput: UNKNOWN_STRING, machineConfiguration: UNKNOWN_STRING };

function evaluate(changes: Partial<OwnStackArgs> = {}, ...more: readonly UntypedStateResource[]) {
  const evaluation = evaluatePoliciesOnState(createState(...createOwnStack({ ...DEPLOYED, ...changes }), ...more));
  return {
    ...evaluation,
    outcomeOf: (name: string) => evaluation.rules.find(({ policy }) => policy === name)?.outcome,
    /** The findings about the second node, which has none of those about the whole cluster. */
    ofNode: evaluation.findings.filter(({ urn, level }) => urn.endsWith("::apply-2") && level === "mandatory"),
  };
}

it("fails the stack for a listener that forwards plain HTTP, as it does one with Environment", () => {
  const arn = "arn:aws:elasticloadbalancing:eu-central-1:111122223333:loadbalancer/app/web/1";
  const balancer = createResource("aws:lb/loadBalancer:LoadBalancer", "web", { arn, internal: false });
  const listener = createResource("aws:lb/listener:Listener", "http", {
    loadBalancerArn: arn,
    protocol: "HTTP",
    port: 80,
    defaultActions: [{ type: "forward" }],
  });
  const policies = POLICIES.filter(({ name }) => name === LISTENERS);
  const evaluation = evaluatePoliciesOnState(createState(...createOwnStack(DEPLOYED), balancer, listener), policies);
  expect(evaluation).toMatchObject({
    passed: false,
    findings: [{ urn: listener.urn, level: "mandatory", outcome: "fail" }],
  });
});

describe("the configuration that a node gets", () => {
  it("is the merged one, and neither a patch nor the input", () => {
    const { ofNode, outcomeOf } = evaluate({ machineConfigurationInput: WEAK });
    expect(ofNode).toEqual([]);
    expect(outcomeOf(ANONYMOUS)).toBe("pass");
    expect(evaluate({ machineConfiguration: WEAK }).ofNode).toMatchObject([{ policy: ANONYMOUS, outcome: "fail" }]);
  });

  it("is the input if nothing patches it", () => {
    const { ofNode } = evaluate({ ...UNKNOWN, machineConfigurationInput: WEAK, configPatches: [] });
    expect(ofNode).toMatchObject([{ policy: ANONYMOUS, outcome: "fail" }]);
  });

  it.each<[string, Partial<OwnStackArgs>, string]>([
    ["before a first up", UNKNOWN, "the update"],
    ["if only the result is unknown", { machineConfiguration: UNKNOWN_STRING }, "the update"],
    ["if the output is that of the last deployment", { configPatches: [UNKNOWN_STRING] }, "the update"],
    ["if it is encrypted", { machineConfigurationInput: SECRET, machineConfiguration: SECRET }, "--show-secrets"],
  ])("has one undecided finding, and passes nothing, %s", (_, changes, advice) => {
    const { ofNode, outcomeOf } = evaluate(changes);
    expect(ofNode).toMatchObject([
      { policy: READABLE, outcome: "inconclusive", severity: "high", remediation: expect.stringContaining(advice) },
    ]);
    expect(outcomeOf(ANONYMOUS)).toBe("not-applicable");
  });

  it("is found by its properties, because each way to install the provider has other type names", () => {
    const inputs = { machineConfigurationInput: UNKNOWN_STRING, configPatches: [WEAKENING_PATCH] };
    const { findings } = evaluate({}, createResource("talos:index/apply:Apply", "other", inputs));
    const policies = findings.filter(({ urn }) => urn.endsWith("::other")).map(({ policy }) => policy);
    expect(policies.toSorted()).toEqual([ANONYMOUS, AUTHORIZATION, READABLE]);
  });

  it("doesn't pass for the known nodes while another's user data is unknown", () => {
    const { outcomeOf } = evaluate(
      {},
      createResource("aws:ec2/instance:Instance", "new", { userData: UNKNOWN_STRING }),
    );
    expect([outcomeOf(ANONYMOUS), outcomeOf(READABLE)]).toEqual(["not-applicable", "inconclusive"]);
  });

  it.each<[string, readonly string[], readonly string[]]>([
    ["by itself", [WEAKENING_PATCH], [ANONYMOUS, AUTHORIZATION]],
    ["after an unknown patch", [UNKNOWN_STRING, WEAKENING_PATCH], [ANONYMOUS, AUTHORIZATION]],
    [
      "unless a later patch corrects it",
      [WEAKENING_PATCH, '{"cluster": {"apiServer": {"extraArgs": {"anonymous-auth": "false"}}}}'],
      [AUTHORIZATION],
    ],
    ["unless a later patch is unknown", [WEAKENING_PATCH, UNKNOWN_STRING], []],
    ["unless a JSON patch follows", [WEAKENING_PATCH, '[{"op": "remove", "path": "/cluster/apiServer"}]'], []],
    ["unless a deletion follows", [WEAKENING_PATCH, "cluster:\n  apiServer:\n    $patch: delete\n"], []],
  ])("fails in a preview for an argument that a patch sets %s", (_, configPatches, policies) => {
    const failed = evaluate({ ...UNKNOWN, configPatches }).ofNode.filter(({ outcome }) => outcome === "fail");
    expect(failed.map(({ policy }) => policy)).toEqual(policies);
  });
});

describe("what only Palisade's program provides", () => {
  it("is not applicable, in one line", () => {
    const { outcomeOf, notEvaluated } = evaluate();
    for (const policy of [TALOS_API, ...JOBS]) expect(outcomeOf(policy)).toBe("not-applicable");
    expect(notEvaluated.notApplicable).toMatch(/^Not applicable without a Palisade environment: /);
    expect(evaluate({}, createEnvironmentResource()).notEvaluated.notApplicable).toBeUndefined();
  });

  it.each(["0.0.0.0/0", "0.0.0.0/1", "198.51.0.0/16", "198.51.100.0/23", "10.0.0.0/8"])(
    "doesn't excuse a Talos API that is open to %s",
    (talosApiCidr) => expect(evaluate({ talosApiCidr }).outcomeOf(TALOS_API)).toBe("fail"),
  );

  it.each([
    [["palisade:aws:ControlPlane"]],
    [["acme:index:Platform", "palisade:aws:Workers"]],
    [["palisade:index:Environment", "aws:sns/topic:Topic"]],
  ])("is still required beside %j", (types) => {
    const part = createNestedResource(...types);
    for (const policy of JOBS) expect(evaluate({}, part).outcomeOf(policy)).toBe("fail");
    for (const policy of [TALOS_API, ANONYMOUS]) expect(evaluate(UNKNOWN, part).outcomeOf(policy)).toBe("inconclusive");
  });

  it("is in no advice", () => {
    const texts = [
      ...evaluate().findings.map(({ remediation }) => remediation),
      ...Object.values(ADVICE_WITHOUT_STACK_FILE),
    ];
    expect(texts.filter((text) => /stack file|cluster\.aws|palisade [a-z]/.test(text))).toEqual([]);
    expect(texts.flatMap((text) => listNamedStackFileKeys(text.replaceAll("palisade:role", "")))).toEqual([]);
    expect(POLICIES.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(ADVICE_WITHOUT_STACK_FILE)));
  });
});

it.each(["", "palisade:aws:LogGroups$"])(
  "the engine and the gate give a log group in %j the same advice",
  async (parent) => {
    const type = "aws:cloudwatch/logGroup:LogGroup";
    const group = {
      ...createResource(type, "logs", { retentionInDays: 14 }),
      urn: `urn:pulumi:prod::own::${parent}${type}::logs`,
    };
    const policies = POLICIES.filter(({ name }) => name === "log-groups-must-be-kept-long-enough");
    const args = ["palisade", "0.1.0", "mandatory", toCrossGuardPolicies(policies)] as const;
    const answers = [
      await callSdkHandler(policySdkServer.makeAnalyzeRpcFun(...args), toAnalyzeRequest(group)),
      await callSdkHandler(policySdkServer.makeAnalyzeStackRpcFun(...args), toAnalyzeStackRequest(createState(group))),
    ];
    const advice = "Set retentionInDays: 365 or more in production.";
    const messages = answers.flatMap((answer) => answer.getDiagnosticsList()).map((one) => one.getMessage());
    expect(messages.map((message) => message.split("\n").at(-1))).toEqual([advice]);
    expect(evaluatePoliciesOnState(createState(group), policies).findings).toMatchObject([{ remediation: advice }]);
  },
);

describe("the gate's text", () => {
  const text = renderPolicyEvaluation(
    evaluate({ machineConfiguration: WEAK }, ...createPublicBucket()),
    "with-findings",
  );

  it("begins with what is public", () => {
    expect(text).toMatch(/^Public\ns3\.Bucket uploads: is public: its policy allows every principal/);
  });

  it.each([
    ["in a team's own stack", [], "its policy must deny all requests from other accounts"],
    ["beside an environment", [createEnvironmentResource()], "only its public access block keeps it private"],
  ])("doesn't call a bucket public whose own block overrides its policy, %s", (_, more, message) => {
    const blocked = renderPolicyEvaluation(evaluate({}, ...more, ...createPublicBucket(true)), "with-findings");
    expect(blocked).toContain(`s3.Bucket uploads: ${message}`);
    expect(blocked).not.toMatch(/^Public\n|is public/);
  });

  it("shows one cause once", () => {
    expect(text.match(/anonymous-auth must be false/g)).toHaveLength(1);
  });

  it("prints one suppression as an example, and those that the advice for public resources mentions", () => {
    expect(text.match(/- urn: .*/g)).toEqual([expect.any(String), expect.stringContaining("::uploads")]);
  });
});

describe("every policy as advisory", () => {
  const ADVISORY = '{"all": "advisory"}';
  const PROBLEMS = ["policy/config/test.json: all: would lower critical policies"];
  const resources = createOwnStack({ ...DEPLOYED, machineConfiguration: WEAK });
  const policies = stopAtPalisadeComponent(toCrossGuardPolicies(POLICIES), PROBLEMS);
  const args = ["palisade", "0.1.0", "mandatory", policies] as const;
  const analyze = (resource: UntypedStateResource) =>
    callSdkHandler(policySdkServer.makeAnalyzeRpcFun(...args), toAnalyzeRequest(resource));
  const analyzeStack = (...all: readonly UntypedStateResource[]) =>
    callSdkHandler(policySdkServer.makeAnalyzeStackRpcFun(...args), toAnalyzeStackRequest(createState(...all)));

  it("passes a team's own stack, and shows its findings", () => {
    const levels = parseEnforcementLevels(ADVISORY, POLICIES, isOwnStack({ resources }));
    if ("problems" in levels) throw new Error(levels.problems.join("\n"));
    const { passed, findings } = evaluatePoliciesOnState(createState(...resources), POLICIES, undefined, levels);
    expect(passed).toBe(true);
    expect(findings).toContainEqual(expect.objectContaining({ policy: ANONYMOUS, level: "advisory" }));
  });

  it.each(['{"all": "disabled"}', `{"${ANONYMOUS}": "disabled"}`])("doesn't extend to %s", (text) => {
    expect(parseEnforcementLevels(text, POLICIES, true)).toHaveProperty("problems");
  });

  it("lets the pack run on a team's own stack, where it reports one cause once", async () => {
    for (const resource of resources) await analyze(resource);
    const violations = (await analyzeStack(...resources)).getDiagnosticsList();
    expect(violations.filter((one) => one.getPolicyname() === ANONYMOUS).map((one) => one.getMessage())).toEqual([
      expect.stringMatching(/\nAlso on: ConfigurationApply apply-2, ConfigurationApply apply-3$/),
    ]);
  });

  it.each([
    ["an environment", ["palisade:index:Environment"]],
    ["one component", ["palisade:aws:Network"]],
    ["a wrapped component", ["acme:index:Platform", "palisade:talos:Secrets"]],
    ["a resource whose component is missing from the state", ["palisade:index:Environment", "aws:ec2/vpc:Vpc"]],
  ])("is rejected beside %s", async (_, types) => {
    const part = createNestedResource(...types);
    expect(isOwnStack({ resources: [...resources, part] })).toBe(false);
    await expect(analyze(part)).rejects.toThrow(
      /critical policies cannot be advisory\n.*would lower critical policies$/,
    );
    // After --target, the stack may have resources that no resource policy has seen.
    await expect(analyzeStack(...resources, part)).rejects.toThrow(PROBLEMS[0]);
  });

  it.each<[string, string | Buffer, number]>([
    ["Palisade's keys", "config:\n  palisade:account:\n    id: '1'\n", 1],
    ["Palisade's keys in UTF-16", Buffer.from('\ufeffconfig:\r\n  "palisade:account": {}\r\n', "utf16le"), 1],
    ["the team's keys", "# palisade:account\nconfig:\n  aws:region: eu-west-1\n", 0],
  ])("is decided before the program runs, for a stack file with %s", (_, content, problems) => {
    const project = mkdtempSync(join(tmpdir(), "palisade-own-"));
    try {
      mkdirSync(join(project, "config"));
      writeFileSync(join(project, "config", "prod.json"), ADVISORY);
      writeFileSync(join(project, "Pulumi.prod.yaml"), content);
      const mayBeOwn = (name: string) => !hasPalisadeStackFile(project, name);
      expect(findLevelsFileProblems(join(project, "config"), POLICIES, mayBeOwn)).toHaveLength(problems);
    } finally {
      rmSync(project, { recursive: true, force: true });
    }
  });
});
