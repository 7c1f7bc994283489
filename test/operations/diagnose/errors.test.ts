import { parse } from "yaml";
import { loadEnvironment, validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { renderDiagnosis, sanitizeCheckResult } from "../../../cli/lib/render/diagnosis";
import type { StackConfig } from "../../../config/schema/schema";
import { buildDeployRolePolicies } from "../../../model/deploy-role/policies";
import { buildDeployRoleInlinePolicy } from "../../../model/deploy-role/team-permissions";
import type { DiagnosisFinding } from "../../../operations/diagnose/finding";
import { explainRunErrors } from "../../../operations/diagnose/run-errors";
import {
  FAILED_LOAD_BALANCER_ERROR,
  FAILED_NAT_GATEWAY_ERROR,
  formatFailedFunctionError,
  formatLoadBalancerTimeout,
} from "../../rigs/mock-cloud/provider-errors";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import { ALL_RESOURCE_TYPES } from "../../support/model/deploy-role/decision";
import { type IamDecision, simulateSinglePolicy } from "../../support/model/iam-evaluator";

const { config, stackFile } = loadEnvironment({
  environment: "staging",
  file: "test/support/stack/files/Pulumi.staging.yaml",
});
const { id, region } = config.account;
const QUEUE = `arn:aws:sqs:${region}:${id}:orders`;
const URN = "urn:pulumi:staging::palisade::palisade:index:Environment$aws:sqs/queue:Queue::orders";

function deny(action: string, resource: string, reason?: string, role = "palisade-staging-deploy"): string {
  const user = `User: arn:aws:sts::${id}:assumed-role/${role}/alice`;
  const because = reason ?? `because no identity-based policy allows the ${action} action`;
  return `creating it: operation error SQS: CreateQueue, https response error StatusCode: 403, api error AccessDenied: ${user} is not authorized to perform: ${action}${resource && ` on resource: ${resource}`} ${because}`;
}

function explain(messages: readonly string[], of = config): readonly DiagnosisFinding[] {
  const errors = messages.map((message) => ({ urn: URN, message }));
  return explainRunErrors(of, errors).causes.map((finding) => sanitizeCheckResult({ check: "", ...finding }));
}

/** Throws if the stack file is invalid with the printed entry. */
function addEntry([finding]: readonly DiagnosisFinding[]): StackConfig {
  const key = "palisade:account";
  const added = (parse(finding?.entry?.join("\n") ?? "") as Record<string, object>)[key];
  const account = JSON.stringify({ ...(JSON.parse(stackFile.values[key] ?? "") as object), ...added });
  return validateAndPlanEnvironment({ ...stackFile, values: { ...stackFile.values, [key]: account } }).config;
}

function evaluate(of: StackConfig, action: string, resource: string): IamDecision {
  const policies = [
    ...buildDeployRolePolicies(of, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND),
    buildDeployRoleInlinePolicy(of),
  ];
  return simulateSinglePolicy(
    { Statement: policies.flatMap((policy) => policy?.document.Statement ?? []) },
    { action, resource },
  );
}

describe("the entry for a denied call is valid, and IAM allows the call with it", () => {
  const secret = `arn:aws:secretsmanager:${region}:${id}:secret:shop/db-AbC123`;
  test.each([
    ["an ARN", "sqs:CreateQueue", QUEUE, QUEUE],
    ["a prefix in upper case", "SNS:CreateTopic", `arn:aws:sns:${region}:${id}:a`, `arn:aws:sns:${region}:${id}:a`],
    ["an ARN in quotes", "s3:CreateBucket", '"arn:aws:s3:::shop"', "arn:aws:s3:::shop"],
    [
      "a wildcard",
      "ec2:CreateKeyPair",
      `arn:aws:ec2:${region}:${id}:key-pair/*`,
      `arn:aws:ec2:${region}:${id}:key-pair/a`,
    ],
    ["a secret's ARN", "secretsmanager:DescribeSecret", secret, secret],
    ["a secret's name", "secretsmanager:CreateSecret", "shop/db", secret],
    ["a role's name", "iam:GetRole", "role shop", `arn:aws:iam::${id}:role/team/shop`],
    ["a profile's name", "iam:GetInstanceProfile", "instance profile shop", `arn:aws:iam::${id}:instance-profile/shop`],
    ["a kind and an ARN", "iam:TagPolicy", `policy arn:aws:iam::${id}:policy/shop`, `arn:aws:iam::${id}:policy/shop`],
    ["no resource", "rds:DescribeDBEngineVersions", "", "*"],
  ])("%s", (_, action, named, resource) => {
    expect(evaluate(config, action, resource)).toBe("not allowed");
    expect(evaluate(addEntry(explain([deny(action, named)])), action, resource)).toBe("allowed");
  });

  test("a permission that GuardDuty asks of the caller", () => {
    const findings = explain(["BadRequestException: ... because you do not have the required iam:GetRole permission."]);
    expect(evaluate(addEntry(findings), "iam:GetRole", `arn:aws:iam::${id}:role/other`)).toBe("allowed");
    expect(findings[0]?.next).toContain("Review the entry");
  });

  test("all denials of a run, and nothing else", () => {
    const findings = explain(["CreateQueue", "TagQueue", "TagQueue"].map((name) => deny(`sqs:${name}`, QUEUE)));
    expect(findings.map(({ summary }) => summary)).toEqual([`AWS denied sqs:CreateQueue on ${QUEUE}, and 1 more`]);
    const fixed = addEntry(findings);
    expect(["CreateQueue", "TagQueue", "DeleteQueue"].map((name) => evaluate(fixed, `sqs:${name}`, QUEUE))).toEqual([
      "allowed",
      "allowed",
      "not allowed",
    ]);
    expect(evaluate(fixed, "sqs:CreateQueue", `${QUEUE}2`)).toBe("not allowed");
  });
});

describe("no entry is offered where it would not help", () => {
  test.each([
    ["with an explicit deny in a service control policy", "organization"],
    ["because no service control policy allows the sqs:CreateQueue action", "organization"],
    ["with an explicit deny in a resource control policy", "organization"],
    ["because no permissions boundary allows the sqs:CreateQueue action", "boundary's owner"],
    ["with an explicit deny in a permissions boundary", "boundary's owner"],
    ["with an explicit deny in an identity-based policy", "Deny statement"],
    ["with an explicit deny in a resource-based policy", "resource's own policy"],
    ["because no resource-based policy allows the sqs:CreateQueue action", "resource's own policy"],
    ["because no session policy allows the sqs:CreateQueue action", "session policy"],
    ["because no VPC endpoint policy allows the sqs:CreateQueue action", "VPC endpoint policy"],
    [
      "because public policies are blocked by the BlockPublicPolicy block public access setting.",
      "Block Public Access",
    ],
  ])("%s", (reason, advice) => {
    expect(explain([deny("sqs:CreateQueue", QUEUE, reason)])).toEqual([
      {
        check: "",
        status: "fail",
        summary: `AWS denied sqs:CreateQueue on ${QUEUE}`,
        evidence: expect.anything(),
        next: expect.stringContaining(advice),
      },
    ]);
  });

  test("IAM agrees: an entry doesn't override Palisade's denial", () => {
    const [action, role] = ["iam:PutRolePolicy", `arn:aws:iam::${id}:role/palisade-staging-deploy`];
    expect(evaluate(addEntry(explain([deny(action, role)])), action, role)).toBe("denied");
  });

  test("another role", () => {
    const explainFor = (reason?: string) =>
      explain([deny("sqs:CreateQueue", QUEUE, reason, "palisade-staging-worker")]);
    expect(explainFor()[0]?.next).toContain("account.deployPermissions doesn't apply");
    expect(explainFor("because no permissions boundary allows it")[0]?.next).toContain("bootstrap staging");
  });

  test("a function's role is never offered as a deploy role", () => {
    const reason = "because no resource-based policy allows the kms:Decrypt action";
    const key = `arn:aws:kms:${region}:${id}:key/1`;
    const [finding] = explain([deny("kms:Decrypt", key, reason, "palisade-staging-provisioning")]);
    expect(finding?.next).toContain("--refresh");
    expect(finding?.next).not.toContain("deployRoleArns");
  });

  test.each([
    "with an explicit deny in a resource-based policy",
    "because no permissions boundary allows it",
    "with an explicit deny in a service control policy",
    undefined,
  ])("a read of the secrets bundle is meant to be denied: %s", (reason) => {
    const bundle = "/palisade/staging/talos-secrets-1";
    for (const secret of [bundle, `arn:aws:secretsmanager:${region}:${id}:secret:${bundle}-AbC123`]) {
      const [finding] = explain([deny("secretsmanager:GetSecretValue", secret, reason, "palisade-staging-pod-shop")]);
      expect(finding?.next).toContain("Grant palisade-staging-pod-shop nothing");
      expect(finding?.entry).toBeUndefined();
    }
  });

  test("an entry that the stack file has already", () => {
    const messages = [deny("sqs:CreateQueue", QUEUE)];
    const [finding] = explain(messages, addEntry(explain(messages)));
    expect([finding?.entry, finding?.next]).toEqual([undefined, expect.stringContaining("has this entry")]);
  });

  test("a denial without an action", () => {
    const message =
      "operation error EC2: RunInstances, api error UnauthorizedOperation: You are not authorized to perform this operation. Encoded authorization failure message: x";
    expect(explain([message])).toMatchObject([
      { summary: "AWS denied the call RunInstances of EC2", next: expect.stringContaining("decode-authorization") },
    ]);
  });

  test("a denial that a pod has printed", () => {
    const urn = "urn:pulumi:staging::palisade::kubernetes:helm.sh/v3:Release::falco";
    const { causes, symptoms } = explainRunErrors(config, [{ urn, message: deny("iam:CreateUser", "*") }]);
    expect([causes, symptoms.map(({ summary }) => summary)]).toEqual([
      [],
      ["kubernetes:helm.sh/v3:Release falco failed"],
    ]);
  });
});

test.each([
  ["'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to 512", "512 MB"],
  ["OperationNotPermitted: This AWS account currently does not support creating load balancers.", "load balancers"],
  ["api error VcpuLimitExceeded", "vCPUs"],
  ["api error AddressLimitExceeded", "Elastic IPs"],
  ["api error VpcLimitExceeded", "VPCs"],
  ["api error NatGatewayLimitExceeded", "(NatGatewayLimitExceeded)"],
  [FAILED_LOAD_BALANCER_ERROR, "could not start a new Load Balancer"],
  [formatLoadBalancerTimeout("provisioning"), "aws:sqs/queue:Queue orders failed"],
  [FAILED_NAT_GATEWAY_ERROR, "could not start a new NAT Gateway"],
  [formatFailedFunctionError("reconcile"), "could not start a new function"],
  ["api error RequestLimitExceeded", "aws:sqs/queue:Queue orders failed"],
])("%s", (message, summary) => {
  expect(explain([message])).toMatchObject([{ status: "fail", summary: expect.stringContaining(summary) }]);
});

test("a limit comes before an error that has no known fix", () => {
  expect(explain(["api error InternalFailure", "api error VcpuLimitExceeded"])[0]?.summary).toContain("vCPUs");
});

describe("an unreachable Kubernetes API", () => {
  const fail = (type: string, message: string, name = "web") => ({
    urn: `urn:pulumi:staging::palisade::${type}::${name}`,
    message,
  });
  // The messages are those of pulumi-kubernetes 4 (provider/pkg/provider), and of Go's HTTP client.
  const advice =
    'you can remove this resource from Pulumi state by rerunning the operation with the PULUMI_K8S_DELETE_UNREACHABLE environment variable set to "true"';
  const refused = 'Get "https://127.0.0.1:16443/openapi/v2?timeout=32s": dial tcp 127.0.0.1:16443: connection refused';
  const configMap = "kubernetes:core/v1:ConfigMap";
  const errors = [
    fail(configMap, `failed to read resource state due to unreachable cluster. If the cluster was deleted, ${advice}`),
    fail(configMap, `configured Kubernetes cluster is unreachable. If the cluster was deleted, ${advice}`),
    fail(configMap, `configured Kubernetes cluster is unreachable: unable to load schema information: ${refused}`),
    fail("kubernetes:helm.sh/v3:Release", `can't update Helm Release with unreachable cluster: ${refused}`),
    fail("kubernetes:helm.sh/v3:Release", "Kubernetes cluster unreachable: the server has asked for credentials"),
    fail("pulumi:pulumi:Stack", `kubernetes:helm.sh/v4:Chart web: configured Kubernetes cluster is unreachable: EOF`),
    fail(configMap, 'Patch "https://127.0.0.1:16443/api/v1/namespaces/shop/configmaps/web": unexpected EOF'),
  ];

  test.each(errors)("is explained without the provider's advice: $message", (error) => {
    const explained = explainRunErrors(config, [error]);
    expect(explained).toMatchObject({ causes: [], symptoms: [{ summary: expect.stringContaining("unreachable") }] });
    expect(JSON.stringify(explained)).not.toMatch(/DELETE_UNREACHABLE|you can remove|own advice/);
  });

  test("is one problem, however many objects failed", () => {
    const many = Array.from({ length: 59 }, (_, index) => fail(configMap, errors[0]?.message ?? "", `map-${index}`));
    const { symptoms } = explainRunErrors(config, [fail(configMap, "is invalid", "other"), ...many, ...errors]);
    expect(symptoms.map(({ summary }) => summary)).toEqual([
      expect.stringContaining("the Kubernetes API was unreachable"),
      `${configMap} other failed`,
    ]);
  });

  test("warns against the provider's advice also if another check fails first", () => {
    const rows = explainRunErrors(config, errors).symptoms.map((finding) => ({ ...finding, check: "last up" }));
    const output = renderDiagnosis([{ check: "control plane", status: "fail", summary: "b is down" }, ...rows]);
    expect(output.replaceAll(/\s+/g, " ")).toContain("don't remove resources from the state");
  });

  test.each([
    `failed calling webhook "check.example.com": Post "https://check.shop.svc:443/validate": connection refused`,
    `container web terminated: Get "https://10.96.0.1:443/api/v1/pods": dial tcp 10.96.0.1:443: i/o timeout`,
  ])("is not the cause of %s", (message) => {
    expect(explainRunErrors(config, [fail(configMap, message)]).symptoms[0]?.summary).not.toContain("unreachable");
  });
});
