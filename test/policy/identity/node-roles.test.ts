import type { StateResource } from "../../../cli/evaluate/state-view";
import { nodeRoles } from "../../../policy/identity/node-roles";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  type Told,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, document } from "../../support/policy/policy-documents";

const ROLE = "aws:iam/role:Role";
const PROFILE = "aws:iam/instanceProfile:InstanceProfile";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
const INLINE = "aws:iam/rolePolicy:RolePolicy";
const ATTACHED = "aws:iam/rolePolicyAttachment:RolePolicyAttachment";
const role = (name: string, inputs: Inputs = {}) => resource(ROLE, name, { name, ...inputs });
const profile = (name: string, of = name) => resource(PROFILE, `${name}-profile`, { name, role: of });
const controlPlane = (iamInstanceProfile: unknown = "main") =>
  resource("aws:ec2/instance:Instance", "control-plane", {
    iamInstanceProfile,
    tags: { "palisade:role": "control-plane" },
  });
const worker = (name: unknown = "worker", inputs: Inputs = {}) =>
  resource(TEMPLATE, "pool", { iamInstanceProfile: { name }, tags: { "palisade:role": "worker" }, ...inputs });
const NODES = [controlPlane(), worker(), profile("main"), profile("worker"), role("main")];
const SHARED = failed("pool: has the IAM role of control plane nodes; give it one of its own");

describe("roles of nodes", () => {
  test("pass if they differ, and for a worker without a role", () => {
    expect(told(nodeRoles, ...NODES, role("worker"))).toEqual(PASS);
    expect(told(nodeRoles, controlPlane(), worker("", { iamInstanceProfile: undefined }))).toEqual(PASS);
  });

  test("fail if they are the same, with one profile or two", () => {
    expect(told(nodeRoles, controlPlane(), worker("main"), profile("main"), role("main"))).toEqual(SHARED);
    expect(told(nodeRoles, controlPlane(), worker(), profile("main"), profile("worker", "main"), role("main"))).toEqual(
      SHARED,
    );
  });

  test("recognises a node without a tag by its machine configuration", () => {
    const userData = Buffer.from("version: v1alpha1\nmachine:\n  type: worker\ncluster: {}\n").toString("base64");
    const untagged = worker("main", { tags: {}, userData });
    expect(told(nodeRoles, controlPlane(), untagged, profile("main"), role("main"))).toEqual(SHARED);
  });

  test("prefer the machine configuration to the tag", () => {
    const userData = Buffer.from("version: v1alpha1\nmachine:\n  type: worker\ncluster: {}\n").toString("base64");
    for (const tag of ["batch", "control-plane"]) {
      const renamed = worker("main", { tags: { "palisade:role": tag }, userData });
      expect(told(nodeRoles, controlPlane(), renamed, profile("main"), role("main"))).toEqual(SHARED);
    }
  });

  test("can't be used by other machines", () => {
    const judged = (name: string, tags: Inputs) =>
      told(nodeRoles, ...NODES.filter(({ type }) => type !== TEMPLATE), role("worker"), worker(name, { tags }));
    expect(judged("main", { "palisade:role": "batch" })).toEqual(SHARED);
    expect(judged("main", {})).toEqual(
      undecided(
        "pool: has the IAM role of control plane nodes, but neither its machine configuration nor a tag says that it is one",
      ),
    );
    expect(judged("worker", { "palisade:role": "batch" })).toEqual(NOT_APPLICABLE);
  });

  test("are found before they have ids", () => {
    const shared = resource(ROLE, "main", {}, { id: null });
    const made = resource(PROFILE, "profile", { role: UNKNOWN }, { id: null, refersTo: { role: [shared] } });
    const refersTo = { iamInstanceProfile: [made] };
    const node = (type: string, name: string, kind: string, iamInstanceProfile: unknown) =>
      resource(type, name, { iamInstanceProfile, tags: { "palisade:role": kind } }, { refersTo });
    const main = node("aws:ec2/instance:Instance", "control-plane", "control-plane", UNKNOWN);
    expect(told(nodeRoles, shared, made, main, node(TEMPLATE, "pool", "worker", { name: UNKNOWN }))).toEqual(SHARED);
  });

  test("cannot be judged if one is not in the stack", () => {
    expect(told(nodeRoles, worker())).toEqual(undecided("pool: its role is not known or not in the stack"));
    expect(told(nodeRoles, controlPlane("elsewhere"), worker(), profile("worker"), role("worker"))).toEqual(
      undecided("pool: the role of a control plane is not known, and may be the same"),
    );
  });

  test("are those of workers", () => {
    expect(told(nodeRoles, controlPlane(), profile("main"), role("main"))).toEqual(NOT_APPLICABLE);
  });
});

describe("a worker's role and the authority's secret", () => {
  const secret = resource("aws:secretsmanager/secret:Secret", "bundle", {
    namePrefix: "/palisade/test/talos-secrets-",
  });
  const judged = (inputs: Inputs, ...more: readonly StateResource[]) =>
    told(nodeRoles, environment(), secret, ...NODES, role("worker", inputs), ...more);
  const arn = (name: string) => `arn:aws:secretsmanager:eu-central-1:${ACCOUNT}:secret:${name}`;
  const read = (Resource: string, more: Inputs = {}) =>
    document({ Action: "secretsmanager:GetSecretValue", Resource, ...more });
  const inline = (policy: unknown) => ({ inlinePolicies: [{ name: "p", policy }] });
  const READS = failed("pool: its role worker may read a secret with the CA's key");
  const PARTIAL = undecided("pool: not all permissions of its role worker are known");

  test.each<[string, Told]>([
    [read(arn("/palisade/test/registry-*")), PASS],
    [read("arn:aws:s3:::bucket/*"), PASS],
    [read(`arn:aws:ssm:eu-central-1:${ACCOUNT}:*`), PASS],
    [read("*", { Action: "secretsmanager:Describe*" }), PASS],
    [read("*"), READS],
    [read(arn("*")), READS],
    [read(arn("/palisade/test/*")), READS],
    [read(arn("/palisade/test/talos-secrets-2026-AbCdEf")), READS],
    [read(arn("/palisade/test/talos-secrets-*"), { Action: "secretsmanager:Get*" }), READS],
    [read("*", { Action: undefined, NotAction: "iam:*" }), READS],
  ])("for policy %s", (policy, finding) => {
    expect(judged(inline(policy))).toEqual(finding);
  });

  test("fails for one action on one resource among others", () => {
    const Action = ["s3:GetObject", "secretsmanager:GetSecretValue"];
    const Resource = ["arn:aws:s3:::bucket/*", arn("/palisade/test/*")];
    expect(judged(inline(document({ Action: "s3:*", Resource }, { Action, Resource })))).toEqual(READS);
  });

  test("passes for a Deny, whatever else is allowed", () => {
    const denied = document(
      { Action: "*", Resource: "*" },
      { Effect: "Deny", Action: "secretsmanager:*", Resource: "*" },
    );
    expect(judged(inline(denied))).toEqual(PASS);
    const managedPolicyArns = ["arn:aws:iam::aws:policy/SecretsManagerReadWrite"];
    expect(judged({ ...inline(denied), managedPolicyArns })).toEqual(PASS);
    const Condition = { Bool: { "aws:SecureTransport": "false" } };
    expect(
      judged(
        inline(document({ Action: "*", Resource: "*" }, { Effect: "Deny", Action: "*", Resource: "*", Condition })),
      ),
    ).toEqual(READS);
  });

  test("reads all kinds of policies", () => {
    const policy = read("*");
    expect(judged({}, resource(INLINE, "p", { role: "worker", policy }))).toEqual(READS);
    expect(judged({}, resource(INLINE, "p", { role: "main", policy }))).toEqual(PASS);
    const managed = resource("aws:iam/policy:Policy", "managed", { policy }, { outputs: { arn: "arn:managed" } });
    expect(judged({ managedPolicyArns: ["arn:managed"] }, managed)).toEqual(READS);
    expect(judged({}, managed, resource(ATTACHED, "a", { role: "worker", policyArn: "arn:managed" }))).toEqual(READS);
    const ofAws = (name: string) => ({ role: "worker", policyArn: `arn:aws:iam::aws:policy/${name}` });
    expect(judged({}, resource(ATTACHED, "a", ofAws("SecretsManagerReadWrite")))).toEqual(READS);
    expect(judged({}, resource(ATTACHED, "a", ofAws("AmazonSSMManagedInstanceCore")))).toEqual(PASS);
  });

  test("cannot be judged if a policy is not known or not in the stack", () => {
    expect(judged({ inlinePolicies: UNKNOWN })).toEqual(PARTIAL);
    expect(judged(inline(UNKNOWN))).toEqual(PARTIAL);
    expect(judged({ managedPolicyArns: [`arn:aws:iam::${ACCOUNT}:policy/p`] })).toEqual(PARTIAL);
    expect(judged({}, resource(INLINE, "p", { role: UNKNOWN, policy: read("*") }))).toEqual(PARTIAL);
  });
});
