/** Secrets that would reach the audit log or a plain stack output, which only an offline evaluation can recognize. */
import { listBlockingFindings } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { formatProposedSuppression } from "../../../cli/lib/render/proposed-suppressions";
import { buildAuditPolicy } from "../../../model/machine/audit-policy";
import { POLICIES } from "../../../policy/catalog";
import { isContentLogged, noSecretsInAuditLogPolicy } from "../../../policy/keys/logged-secrets";
import { noPlainTextCredentialsPolicy } from "../../../policy/keys/plain-secrets";
import { noOwnWorkerAttachmentsPolicy } from "../../../policy/network/worker-attachments";
import { toCrossGuardPolicies } from "../../../policy/pack";
import { parseSuppressions, type Suppressions } from "../../../policy/suppressions";
import { runProgram } from "../../e2e/released/run";
import {
  callSdkHandler,
  policySdkServer,
  toAnalyzeRequest,
  toAnalyzeStackRequest,
} from "../../support/policy/sdk-handlers";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readTestStackFile } from "../../support/stack/test-environments";

const SELECTED = [noSecretsInAuditLogPolicy, noPlainTextCredentialsPolicy, noOwnWorkerAttachmentsPolicy];
const TODAY = "2027-01-05";

const PROGRAM = `
import * as aws from "@pulumi/aws";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { deploy } from "./program/deploy";

export = async () => {
  const cluster = await deploy();
  const secret = pulumi.secret("made-up-value");
  const metadata = (name) => ({ name, namespace: "shop" });
  const run = (container) => ({ template: { spec: { containers: [{ name: "web", ...container }] } } });
  const createDeployment = (name, container) =>
    new k8s.apps.v1.Deployment(name, { metadata: metadata(name), spec: run(container) }, cluster.kubernetes);
  createDeployment("web", { env: [{ name: "SENTRY_DSN", value: secret }], args: [pulumi.interpolate\`--license=\${secret}\`] });
  createDeployment("generated", { args: [new random.RandomPassword("word", { length: 20 }).result] });

  const stored = new k8s.core.v1.Secret("dsn", { metadata: metadata("dsn"), stringData: { dsn: secret } }, cluster.kubernetes);
  createDeployment("harmless", {
    env: [{ name: "SENTRY_DSN", valueFrom: { secretKeyRef: { name: stored.metadata.name, key: "dsn" } } }],
    args: [pulumi.unsecret(secret.apply(({ length }) => String(length)))],
  });
  const custom = { apiVersion: "example.com/v1", kind: "Service", metadata: metadata("custom"), spec: { secret } };
  new k8s.apiextensions.CustomResource("custom", custom, cluster.kubernetes);

  const job = (args) => ({ apiVersion: "batch/v1", kind: "Job", metadata: metadata("job"), spec: run({ args }) });
  const holder = { apiVersion: "v1", kind: "Secret", metadata: metadata("holder"), stringData: { secret } };
  new k8s.yaml.v2.ConfigGroup("objects", { objs: [holder, job([secret])] }, cluster.kubernetes);
  new k8s.yaml.v2.ConfigGroup("harmless", { objs: [holder, job([])] }, cluster.kubernetes);
  new k8s.yaml.v2.ConfigGroup("text", { yaml: pulumi.jsonStringify(job([secret])) }, cluster.kubernetes);
  new k8s.yaml.v2.ConfigGroup("harmless-text", { yaml: pulumi.jsonStringify(holder) }, cluster.kubernetes);

  const opts = { provider: cluster.aws };
  const { arn } = new aws.lb.TargetGroup("own", { port: 30050, protocol: "TCP", vpcId: cluster.network.vpcId }, opts);
  const own = new aws.autoscaling.Group("own", { name: "own", minSize: 0, maxSize: 1 }, opts);
  new aws.autoscaling.Attachment("workers", { autoscalingGroupName: "palisade-prod-worker-general-a", lbTargetGroupArn: arn }, opts);
  new aws.autoscaling.Attachment("harmless", { autoscalingGroupName: own.name, lbTargetGroupArn: arn }, opts);

  const config = new pulumi.Config("shop");
  createDeployment("unmarked", { args: [\`--word=\${config.require("dbPassword")}\`] });
  const toUrl = (password) => \`postgres://shop:\${password}@db.example.com/shop\`;
  return {
    ...cluster.outputs,
    databaseUrl: toUrl(config.require("dbPassword")),
    other: toUrl("made-up-word"),
    database: { word: config.require("dbPassword") },
    harmless: {
      url: config.requireSecret("dbPassword").apply(toUrl),
      nested: pulumi.secret({ password: "made-up-word" }),
      password: "arn:aws:secretsmanager:eu-central-1:111122223333:secret:shop",
      address: "postgres://shop@db.example.com/shop",
    },
  };
};`;

function record(logs: Readonly<Record<string, boolean>> = {}): Promise<PulumiStateForPolicies> {
  const { values, secretKeys, ...rest } = changeStackFileSection(readTestStackFile("prod"), "logs", logs);
  const key = "shop:dbPassword";
  return runProgram(PROGRAM, { ...rest, values: { ...values, [key]: "[secret]" }, secretKeys: [...secretKeys, key] });
}

let state: PulumiStateForPolicies;
beforeAll(async () => {
  state = await record();
});

function listMessages(policy: { readonly name: string }, evaluated = state): readonly string[] {
  const { findings } = evaluatePoliciesOnState(evaluated, SELECTED);
  return listBlockingFindings({ findings })
    .filter((finding) => finding.policy === policy.name)
    .map(({ urn, message }) => `${urn.split("::").at(-1)}: ${message.replace(/,.*/, "")}`)
    .sort();
}

test("a secret fails only in an object whose content is logged, and its value is not shown", () => {
  expect(listMessages(noSecretsInAuditLogPolicy)).toEqual([
    "generated: spec.template.spec.containers.0.args.0 is a Pulumi secret",
    "objects: objs.1.spec.template.spec.containers.0.args.0 is a Pulumi secret",
    "text: yaml is a Pulumi secret with a Job",
    "unmarked: spec.template.spec.containers.0.args.0 is a Pulumi secret",
    "web: spec.template.spec.containers.0.args.0 is a Pulumi secret",
    "web: spec.template.spec.containers.0.env.0.value is a Pulumi secret",
  ]);
  expect(JSON.stringify(evaluatePoliciesOnState(state, SELECTED))).not.toContain("made-up");
});

test("without logs.auditWrites, a secret in an object passes", async () => {
  expect(listMessages(noSecretsInAuditLogPolicy, await record({ auditWrites: false }))).toEqual([]);
});

test("a password fails only in an output that is no secret", () => {
  expect(listMessages(noPlainTextCredentialsPolicy).map((text) => text.replace(/^\S+ /, ""))).toEqual([
    "the output database.word holds an encrypted key's value",
    "the output databaseUrl holds an encrypted key's value",
    "the output other holds a password",
  ]);
});

test("an attachment fails only on a group of Palisade", () => {
  expect(listMessages(noOwnWorkerAttachmentsPolicy)).toEqual([
    expect.stringMatching(/^workers: attaches to Palisade's group .*general-a$/),
  ]);
});

describe("suppressions", () => {
  const leaks = [noSecretsInAuditLogPolicy, noPlainTextCredentialsPolicy];
  let suppressions: Suppressions;
  beforeAll(() => {
    const { proposedSuppressions = [] } = evaluatePoliciesOnState(state, leaks);
    const lasting = proposedSuppressions.flatMap((proposal) => formatProposedSuppression(proposal, new Date(TODAY)));
    const dated = ["pulumi:pulumi:Stack::palisade-prod", "kubernetes:yaml/v2:ConfigGroup::text"].map((urn) => ({
      id: "CRT-02",
      urn: `urn:pulumi:prod::palisade::${urn}`,
      reason: "The database has only test data",
      owner: "shop",
      created: TODAY,
      expires: "2027-03-20",
    }));
    const text = ["suppressions:", ...lasting, ...dated.map((entry) => `  - ${JSON.stringify(entry)}`)]
      .join("\n")
      .replaceAll('reason: ""', "reason: the values are for tests")
      .replaceAll('owner: ""', "owner: shop");
    suppressions = parseSuppressions(text, POLICIES, TODAY);
  });

  test("accept both findings offline, and count as used", () => {
    const { passed, warnings, findings } = evaluatePoliciesOnState(state, leaks, suppressions);
    expect([suppressions.problems, listBlockingFindings({ findings }), passed]).toEqual([[], [], true]);
    expect(warnings.filter((warning) => warning.includes("suppressions.yaml"))).toEqual([]);
  });

  test("get neither a violation nor a warning from the policy pack", async () => {
    const notices: string[] = [];
    const policies = toCrossGuardPolicies(leaks, suppressions, (notice) => notices.push(notice));
    const one = policySdkServer.makeAnalyzeRpcFun("palisade", "0.1.0", "advisory", policies);
    const whole = policySdkServer.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
    const responses = [
      ...(await Promise.all(state.deployment.resources.map((made) => callSdkHandler(one, toAnalyzeRequest(made))))),
      await callSdkHandler(whole, toAnalyzeStackRequest(state)),
    ];
    expect(responses.flatMap((response) => response.getDiagnosticsList().map((item) => item.getMessage()))).toEqual([]);
    expect(notices.filter((notice) => notice.startsWith("warning"))).toEqual([]);
  });
});

test("the policy knows every kind whose writes the audit policy logs", () => {
  const { rules } = buildAuditPolicy({ auditWrites: true }) as {
    rules: { level: string; verbs?: string[]; resources?: { group: string; resources?: string[] }[] }[];
  };
  const logged = rules.filter(({ level, verbs }) => level.startsWith("Request") && verbs?.includes("create"));
  const kinds = `Binding LimitRange Namespace Node PersistentVolumeClaim PersistentVolume Pod ReplicationController
    ResourceQuota ServiceAccount Service DaemonSet Deployment ReplicaSet StatefulSet CiliumClusterwideNetworkPolicy
    CiliumNetworkPolicy CiliumNodeConfig`.split(/\s+/);
  const unknown = logged
    .flatMap(({ resources = [] }) => resources)
    .flatMap(({ group, resources = ["any"] }) => resources.map((resource) => ({ group, resource })))
    .filter(({ group, resource }) => {
      const kind = kinds.find((name) => `${name.toLowerCase().replace(/y$/, "ie")}s` === resource) ?? "Any";
      return !resource.includes("/") && !isContentLogged({ apiVersion: group === "" ? "v1" : `${group}/v1`, kind });
    });
  expect([logged.length, unknown]).toEqual([2, []]);
});
