/** examples/shop as a project of its own: it passes the gate, and fails where a hop blocks one of its `allow` entries. */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../../../dev/example-project";
import { parseExportedState } from "../../../operations/state";
import { namespaceAllowRulesNotBlockedPolicy } from "../../../policy/kubernetes/blocked-traffic";
import { onlyScraperReachesMetricsPolicy } from "../../../policy/kubernetes/component-metrics";
import { componentArgumentsSafePolicy } from "../../../policy/machine-config/component-arguments";
import { controlPlaneHardenedPolicy } from "../../../policy/machine-config/control-plane";
import { EditableState } from "../../support/policy/recorded-states";

const project = copyExampleProject("shop");
afterAll(() => rmSync(project, { recursive: true }));

function run(...words: readonly string[]): string {
  return execFileSync(process.execPath, [...PALISADE_NODE_ARGS, ...words], {
    cwd: project,
    encoding: "utf8",
    stdio: "pipe",
  });
}

test("has fewer than 100 lines", () => {
  expect(readFileSync(join(project, "index.ts"), "utf8").split("\n").length).toBeLessThanOrEqual(100);
});

test("passes the gate, and has no unmet need", () => {
  const output = run("gate");
  expect(output).toContain("PASSED staging");
  expect(output).not.toContain("objects-must-have-what-they-need");
});

let state: PulumiStateForPolicies;
beforeAll(() => {
  run("preview", "staging");
  state = JSON.parse(
    readFileSync(join(project, ".palisade", "staging", "state.json"), "utf8"),
  ) as PulumiStateForPolicies;
});

describe("the metrics of the components", () => {
  const rules = [onlyScraperReachesMetricsPolicy, componentArgumentsSafePolicy, controlPlaneHardenedPolicy];
  const listMessages = (draft: EditableState): string =>
    JSON.stringify(evaluatePoliciesOnState(draft.state, rules).findings);
  const find = (name: RegExp): PulumiStateForPolicies["deployment"]["resources"][number] => {
    const found = state.deployment.resources.find(({ urn }) => name.test(urn));
    if (found === undefined) throw new Error(`no resource matches ${name}`);
    return found;
  };

  test("fail the policy if the denial exempts the scraper's whole namespace", () => {
    const [draft, denial] = [new EditableState(state), find(/pods-reach-no-component$/)];
    draft.change(denial, { specs: (denial.inputs["specs"] as never[]).slice(0, 1) });
    expect(listMessages(draft)).toContain("no cluster-wide network policy limits the nodes' metrics port 2381/tcp");
  });

  test("fail the policy if a security group opens them to a network", () => {
    const draft = new EditableState(state);
    const rule = { ipProtocol: "tcp", fromPort: 2381, toPort: 2381, cidrIpv4: "10.20.0.0/16" };
    draft.add("aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule", "opened", rule, {
      securityGroupId: draft.first("aws:ec2/securityGroup:SecurityGroup", { "palisade:role": "control-plane" }),
    });
    expect(listMessages(draft)).toContain("must open the metrics port 2381/tcp only to the workers' security group");
  });

  test("may be served beyond loopback only by those that the stack file lists", () => {
    const draft = new EditableState(state);
    const componentScraper = { namespace: "monitoring", serviceAccount: "prometheus", components: ["kube-scheduler"] };
    draft.changeOutputs(draft.first("palisade:index:Environment"), { componentScraper });
    expect(listMessages(draft)).toContain("list etcd in applications.scraper.components");
    expect(listMessages(draft)).toContain("list kube-controller-manager in");
    expect(listMessages(draft)).not.toContain("list kube-scheduler in");
  });
});

describe("an allow", () => {
  test.each([
    [/EgressRule::.*worker-to-.*orders-db/, "5432/tcp to orders-db is blocked by the egress rules of security group"],
    [/IngressRule::.*orders-db/, "5432/tcp to orders-db is blocked by the ingress rules of security group"],
    [/NetworkAclRule::.*database/, /5432\/tcp to orders-db is blocked by the .* network ACL/],
    [/:Route::|:VpcEndpoint::/, "443/tcp to the internet is blocked by the routes of subnet"],
    [/::stock-allow-shop$/, "8080/tcp to the namespace stock is blocked by the default deny of stock"],
  ])("without %s fails, and names the hop", (removed, message) => {
    const draft = new EditableState(state);
    for (const resource of state.deployment.resources.filter(({ urn }) => removed.test(urn))) draft.remove(resource);
    const { findings } = evaluatePoliciesOnState(draft.state, [namespaceAllowRulesNotBlockedPolicy]);
    const own = findings.filter(({ urn }) => urn.includes("::shop-allow-"));
    expect(own.map((finding) => finding.message)).toEqual([expect.stringMatching(message)]);
  });
});

test("ends its S3 replication as a replaced primary, and can be destroyed without the standby's data", () => {
  const file = join(project, "Pulumi.staging.yaml");
  const protection = "  palisade:protection:\n    replacedBy: staging2\n    disposable: true\n$&";
  writeFileSync(file, readFileSync(file, "utf8").replace("  palisade:tags:", protection));
  run("preview", "staging");
  const text = readFileSync(join(project, ".palisade", "staging", "state.json"), "utf8");
  const { resources = [] } = parseExportedState(text, "state.json").deployment;
  const isReplication = ({ urn }: { readonly urn: string }) => urn.endsWith("BucketReplicationConfig::uploads");
  expect([state.deployment.resources.some(isReplication), resources.some(isReplication)]).toEqual([true, false]);
  expect(resources.filter(({ protect }) => protect)).toEqual([]);
  const replicas = resources.filter(({ urn }) => /::(?:uploads-replica|orders-replica|orders-backup)$/.test(urn));
  expect(replicas.map(({ retainOnDelete }) => retainOnDelete)).toEqual([true, true, true, true]);
});
