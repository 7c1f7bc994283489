/** No policy reads "passed" if another one has found its statement false. */
import { buildChecklistResults } from "../../cli/commands/report/items";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { renderPolicyEvaluation } from "../../cli/lib/render/evaluation";
import { renderJunitReport } from "../../cli/review/junit";
import { buildGateReport } from "../../cli/review/report";
import { POLICIES } from "../../policy/catalog";
import type { EnforcementLevels } from "../../policy/levels";
import { OVERLAPPING_POLICIES } from "../../policy/overlaps";
import { parseSuppressions, type Suppressions } from "../../policy/suppressions";
import type { FixtureProperties } from "../support/policy/fixture";
import { EditableState, getRecordedState } from "../support/policy/recorded-states";
import { MUTATIONS } from "./mutations";

type Edit = (draft: EditableState) => unknown;

const INGRESS = "security-groups-must-not-admit-the-internet";
const TALOS = "talos-api-must-admit-administrators-only";
const PUBLIC = "resources-must-not-be-public";
const BLOCKS = "public-access-blocks-must-stay-on";
const AT_REST = "data-must-be-encrypted-at-rest";
const ACCOUNTS = "data-must-refuse-plain-text-and-other-accounts";
const NAMED = "permissions-must-be-named";
const SECRETS = "secret-reads-must-be-limited-to-some-secrets";
const POD_ROLES = "pod-roles-must-name-their-resources";
const ADMINS = "cluster-administrators-must-be-listed";
const ROLES = "kubernetes-roles-must-not-lead-to-more-rights";
const EVERYBODY = "cluster-rights-must-not-be-for-everybody";
const RBAC = "kubernetes:rbac.authorization.k8s.io/v1";

let recorded: PulumiStateForPolicies;
beforeAll(async () => {
  recorded = await getRecordedState("staging", "recorded");
});

function evaluate(edit: Edit, names: readonly string[], suppressions?: Suppressions, levels?: EnforcementLevels) {
  const draft = new EditableState(recorded);
  edit(draft);
  const policies = POLICIES.filter(({ name }) => names.includes(name));
  const evaluation = evaluatePoliciesOnState(draft.state, policies, suppressions, levels);
  const [own, other] = names.map((name) => evaluation.rules.find(({ policy }) => policy === name));
  return { state: draft.state, evaluation, own, other };
}

const mutate =
  (change: string): Edit =>
  (draft) =>
    MUTATIONS.find((mutation) => mutation.change === change)?.apply(draft);
const add =
  (type: string, inputs: FixtureProperties): Edit =>
  (draft) =>
    draft.add(type, "own", inputs, {});
const toDocument = (statement: object): string => JSON.stringify({ Statement: [{ Effect: "Allow", ...statement }] });

const admit =
  (port: number, cidrIpv4 = "0.0.0.0/0", toPort = port): Edit =>
  (draft) => {
    const securityGroupId = draft.first("aws:ec2/securityGroup:SecurityGroup", { "palisade:role": "control-plane" });
    const rule = { ipProtocol: "tcp", fromPort: port, toPort, cidrIpv4, description: "A test" };
    draft.add("aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule", "own", rule, { securityGroupId });
  };

/** The port matrix differs only if somebody can use the port. */
const admitAndSend =
  (port: number): Edit =>
  (draft) => {
    admit(port)(draft);
    const securityGroupId = draft.first("aws:ec2/securityGroup:SecurityGroup", { "palisade:role": "worker" });
    const rule = { ipProtocol: "tcp", fromPort: port, toPort: port, cidrIpv4: "0.0.0.0/0", description: "A test" };
    draft.add("aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule", "own", rule, { securityGroupId });
  };

const addBucket =
  (type: string, inputs: FixtureProperties): Edit =>
  (draft) => {
    draft.add("aws:s3/bucket:Bucket", "files", { bucket: "files" }, {});
    const bucket = draft.named("aws:s3/bucket:Bucket", "files");
    draft.add("aws:s3/bucketPublicAccessBlock:BucketPublicAccessBlock", "files", {}, { bucket });
    draft.add(type, "files", inputs, { bucket });
  };
const publicPolicy = addBucket("aws:s3/bucketPolicy:BucketPolicy", {
  policy: toDocument({ Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::files/*" }),
});
const publicAcl = addBucket("aws:s3/bucketAcl:BucketAcl", { acl: "public-read" });
const unblockBackups: Edit = (draft) => {
  const blocks = draft.state.deployment.resources.filter(({ urn }) => /BucketPublicAccessBlock::.*backup/.test(urn));
  for (const block of blocks) draft.change(block, { blockPublicAcls: false });
};

const addRole = (trust: object, inputs: FixtureProperties = {}): Edit =>
  add("aws:iam/role:Role", { assumeRolePolicy: toDocument({ Action: "sts:AssumeRole", ...trust }), ...inputs });
const PODS = { Principal: { Service: "pods.eks.amazonaws.com" } };
const allow = (Action: string) => ({ inlinePolicies: [{ policy: toDocument({ Action, Resource: "*" }) }] });

const bind =
  (role: string, subject: object, rule?: object, namespace?: string): Edit =>
  (draft) => {
    if (rule) draft.add(`${RBAC}:ClusterRole`, "own", { metadata: { name: role }, rules: [rule] }, {});
    const binding = { metadata: { name: "own", namespace }, roleRef: { kind: "ClusterRole", name: role } };
    draft.add(`${RBAC}:${namespace ? "" : "Cluster"}RoleBinding`, "own", { ...binding, subjects: [subject] }, {});
  };
const ACCOUNT = { kind: "ServiceAccount", name: "controller", namespace: "argocd" };
const SIGNED_IN = { kind: "Group", name: "system:authenticated" };
const EVERYTHING = { apiGroups: ["*"], resources: ["*"], verbs: ["*"] };

const bindEditors: Edit = (draft) => {
  bind("cluster-admin", ACCOUNT)(draft);
  const metadata = { name: "palisade-edit", namespace: "argocd" };
  const subjects = [{ kind: "Group", name: "sso:shop" }];
  draft.add(`${RBAC}:RoleBinding`, "edit", { metadata, roleRef: { kind: "ClusterRole", name: "edit" }, subjects }, {});
};

/** The policy, the other policy, and a change for which only the other one has a finding. */
const CONTRADICTIONS: readonly (readonly [string, string, Edit])[] = [
  [INGRESS, TALOS, admit(50000)],
  [INGRESS, "kubernetes-api-must-admit-the-cluster-and-administrators-only", admit(6443)],
  [INGRESS, "etcd-must-admit-control-planes-only", admit(2379)],
  [INGRESS, "kubelet-must-admit-control-planes-only", admit(10250)],
  [INGRESS, "trustd-must-admit-nodes-only", admit(50001)],
  [INGRESS, "reachability-must-equal-the-port-matrix", admitAndSend(40000)],
  [INGRESS, "ingress-must-list-its-ports", admit(0, "0.0.0.0/0", 65535)],
  [
    "maintenance-mode-must-admit-only-provisioning",
    "host-firewall-must-block-by-default",
    (draft) => {
      const node = draft.first("aws:ec2/instance:Instance", { "palisade:role": "control-plane" });
      const config = "apiVersion: v1alpha1\nkind: NetworkDefaultActionConfig\ningress: accept\n";
      draft.change(node, { userDataBase64: Buffer.from(config).toString("base64") });
    },
  ],
  [
    PUBLIC,
    "services-must-not-open-databases-to-the-internet",
    add("kubernetes:core/v1:Service", {
      metadata: { name: "db", namespace: "shop" },
      spec: { type: "LoadBalancer", ports: [{ port: 5432 }] },
    }),
  ],
  [PUBLIC, ACCOUNTS, publicPolicy],
  [BLOCKS, "audit-bucket-must-be-private-and-locked", mutate("an audit bucket that may be public")],
  [BLOCKS, "backups-must-be-locked-and-kept-by-generation", unblockBackups],
  [BLOCKS, ACCOUNTS, publicPolicy],
  [BLOCKS, PUBLIC, publicAcl],
  [AT_REST, "volumes-must-be-encrypted-with-own-key", mutate("a worker's volume without encryption")],
  [AT_REST, "topics-and-queues-must-be-encrypted", mutate("alarms in plain text")],
  [ACCOUNTS, "key-policies-must-name-who-is-let-in", mutate("a key for everybody who comes over TLS")],
  [ACCOUNTS, "topics-and-queues-must-not-be-public", mutate("alarms that anybody may read")],
  [ACCOUNTS, PUBLIC, publicAcl],
  [NAMED, SECRETS, mutate("an IAM policy that reads every secret over TLS")],
  [POD_ROLES, NAMED, addRole(PODS, allow("s3:*"))],
  [POD_ROLES, NAMED, addRole(PODS, { managedPolicyArns: ["arn:aws:iam::aws:policy/AdministratorAccess"] })],
  [SECRETS, NAMED, addRole(PODS, allow("secretsmanager:GetSecretValue"))],
  ["trust-in-other-accounts-must-need-an-external-id", "trust-must-name-who-and-when", addRole({ Principal: "*" })],
  [ADMINS, EVERYBODY, bind("cluster-admin", SIGNED_IN)],
  [ADMINS, ROLES, bind("own", ACCOUNT, EVERYTHING)],
  [ADMINS, ROLES, bind("own", ACCOUNT, { apiGroups: [""], resources: ["secrets"], verbs: ["get"] })],
  ["namespace-access-must-not-lead-to-more-rights", ADMINS, bindEditors],
  [
    "functions-must-be-encrypted-and-called-by-named-sources",
    "functions-must-be-maintained-and-not-public",
    add("aws:lambda/functionUrl:FunctionUrl", { authorizationType: "NONE" }),
  ],
];

it.each(CONTRADICTIONS)("%s fails with %s", (name, otherName, edit) => {
  const { own, evaluation } = evaluate(edit, [name, otherName]);
  expect(evaluation.findings.filter(({ policy }) => policy === name)).toEqual([]);
  expect(own).toMatchObject({ outcome: "fail", level: "mandatory", contradictedBy: [otherName] });
});

it("has a case for each pair of policies", () => {
  const pairs = Object.entries(OVERLAPPING_POLICIES).flatMap(([name, others]) =>
    Object.keys(others).map((other) => `${name} ${other}`),
  );
  expect(new Set(CONTRADICTIONS.map(([name, other]) => `${name} ${other}`))).toEqual(new Set(pairs));
});

it.each<readonly [string, string, Edit]>([
  [INGRESS, TALOS, admit(50000, "192.168.0.0/16")],
  [AT_REST, "volumes-must-be-encrypted-with-own-key", add("aws:ebs/volume:Volume", { encrypted: true })],
  [ACCOUNTS, "key-policies-must-name-who-is-let-in", add("aws:kms/key:Key", {})],
  [ACCOUNTS, PUBLIC, mutate("a database with a public address")],
  [BLOCKS, PUBLIC, mutate("a database with a public address")],
  [POD_ROLES, NAMED, (draft) => [addRole(PODS)(draft), mutate("every action for a role")(draft)]],
  [SECRETS, NAMED, addRole(PODS, allow("s3:*"))],
  [ADMINS, EVERYBODY, bind("view", SIGNED_IN)],
  [ADMINS, ROLES, bind("own", ACCOUNT, EVERYTHING, "shop")],
  [ADMINS, ROLES, bind("own", ACCOUNT, { ...EVERYTHING, apiGroups: ["argoproj.io"] })],
])("%s passes if a failure of %s leaves its statement true", (name, otherName, edit) => {
  const { own, other } = evaluate(edit, [name, otherName]);
  expect([own?.outcome, other?.outcome]).toEqual(["pass", "fail"]);
});

it("names the other policy in the terminal and in JUnit, and fails the checklist item", () => {
  const { state, evaluation } = evaluate(admit(50000), [INGRESS, TALOS]);
  const report = buildGateReport("staging", "a test", state, evaluation);
  expect(renderPolicyEvaluation(evaluation, "with-findings")).toMatch(/^INF-23 .*FAILED\n.*See\s+the\s+findings/ms);
  expect(renderJunitReport(report)).toContain(`See the findings of ${TALOS}.`);
  const items = buildChecklistResults(report).flatMap((group) => group.items);
  expect(items.find(({ id }) => id === "INF-23")?.result).toBe("failed");
});

it("is advice if the other policy is lowered, so that the stack still passes", () => {
  const levels: EnforcementLevels = { policies: new Map([[ROLES, "advisory"]]) };
  const { own, evaluation } = evaluate(bind("own", ACCOUNT, EVERYTHING), [ADMINS, ROLES], undefined, levels);
  expect(own).toMatchObject({ outcome: "fail", level: "advisory", advised: true });
  expect(evaluation).toMatchObject({ passed: true, counts: { pass: 0, fail: 0, advice: 1 } });
});

it("is suppressed with the other policy's finding", () => {
  const urn = `urn:pulumi:test::palisade::${RBAC}:ClusterRole::own`;
  const entry = { id: "ACC-09", urn, reason: "Argo CD deploys every kind of object", owner: "platform" };
  const file = JSON.stringify({ suppressions: [{ ...entry, created: "2027-01-01", expires: "2027-01-31" }] });
  const suppressions = parseSuppressions(file, POLICIES, "2027-01-02");
  const { own, evaluation } = evaluate(bind("own", ACCOUNT, EVERYTHING), [ADMINS, ROLES], suppressions);
  expect([own?.outcome, evaluation.passed]).toEqual(["suppressed", true]);
});
