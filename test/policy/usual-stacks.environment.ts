/** What teams write beside a cluster, and the verdict that helps them. */

import { judge } from "../../cli/evaluate/judge";
import type { StateResource } from "../../cli/evaluate/state-view";
import { RULES } from "../../policy/catalogue";
import { environment, type Inputs, idOf, resource, stateOf } from "../support/policy/fixture";
import { GROUP } from "../support/policy/openings";
import { nameOf } from "../support/stack/recorded-environment";

/** "INF-05 nodes", for each finding of an item. */
function found(ids: readonly string[], ...resources: readonly StateResource[]): readonly string[] {
  const rules = RULES.filter(({ id }) => ids.includes(id));
  return judge(stateOf(...resources), rules).findings.map((finding) => `${finding.id} ${nameOf(finding)}`);
}
const group = (...ingress: readonly Inputs[]) => resource(GROUP, "nodes", { ingress });
const tcp = (port: number, more: Inputs) => ({ protocol: "tcp", fromPort: port, toPort: port, ...more });

test("a group may admit itself to etcd, as control planes need", () => {
  expect(found(["INF-05"], group(tcp(2379, { self: true }), tcp(2380, { self: true })))).toEqual([]);
  expect(found(["INF-05"], group(tcp(2379, { cidrBlocks: ["10.0.0.0/16"] })))).toEqual(["INF-05 nodes"]);
});

test("a secret of an application isn't treated as a CA of the cluster", () => {
  const secret = resource("aws:secretsmanager/secret:Secret", "orders-database", { name: "orders/database" });
  expect(found(["CRT-04", "CRT-05"], environment(), secret)).toEqual([]);
});

// Put together here, so that no scanner takes them for real ones.
const ACCESS_KEY = `AKIA${"IOSFODNN7EXAMPLE"}`;
const PASSWORD = ["correct", "horse", "battery"].join("-");

test.each<[string, string, Inputs]>([
  ["an access key in user data", "aws:ec2/instance:Instance", { userData: `export AWS_ACCESS_KEY_ID=${ACCESS_KEY}` }],
  ["a password in an address", "aws:ssm/parameter:Parameter", { value: `postgres://orders:${PASSWORD}@db:5432` }],
  ["one in a ConfigMap", "kubernetes:core/v1:ConfigMap", { data: { "app.yaml": `db:\n  password: ${PASSWORD}\n` } }],
  [
    "one in a variable",
    "kubernetes:core/v1:Pod",
    { spec: { containers: [{ env: [{ name: "DB_PASSWORD", value: PASSWORD }] }] } },
  ],
  [
    "one in the values of a chart",
    "kubernetes:helm.sh/v3:Release",
    { values: { grafana: { adminPassword: PASSWORD } } },
  ],
])("%s is found, and not repeated", (_, type, inputs) => {
  const verdict = judge(stateOf(resource(type, "made", inputs)), RULES);
  const own = verdict.findings.filter(({ policy }) => policy === "credentials-must-not-be-in-plain-text");
  expect(own).toHaveLength(1);
  expect(JSON.stringify(own)).not.toMatch(new RegExp(`${ACCESS_KEY}|${PASSWORD}`));
});

test.each<[string, Inputs]>([
  ["aws:lambda/function:Function", { environment: { variables: { PASSWORD_FILE: "/run/secrets/database" } } }],
  ["aws:ssm/parameter:Parameter", { type: "SecureString", value: PASSWORD, name: "database-password" }],
  ["kubernetes:core/v1:Secret", { stringData: { password: PASSWORD } }],
  ["kubernetes:core/v1:ConfigMap", { data: { "app.yaml": "password: $(DB_PASSWORD)\nminPasswordLength: 12\n" } }],
  ["kubernetes:core/v1:ConfigMap", { data: { ENABLE_PASSWORD: "false", DATABASE_URL: "postgres://db/app" } }],
])("a name, a path or a secret in its place is accepted: %s", (type, inputs) => {
  const verdict = judge(stateOf(resource(type, "made", inputs)), RULES);
  expect(verdict.findings.filter(({ policy }) => policy === "credentials-must-not-be-in-plain-text")).toEqual([]);
});

test("an open Kubernetes API behind port 443 of a load balancer is found", () => {
  const balancer = resource("aws:lb/loadBalancer:LoadBalancer", "api", {
    internal: false,
    securityGroups: [idOf("nodes")],
  });
  const targets = resource("aws:lb/targetGroup:TargetGroup", "api", { port: 6443, protocol: "TCP" });
  const listener = resource("aws:lb/listener:Listener", "api", {
    loadBalancerArn: idOf("api"),
    port: 443,
    defaultActions: [{ type: "forward", targetGroupArn: idOf("api") }],
  });
  const open = (cidr: string) => group(tcp(443, { cidrBlocks: [cidr] }));
  expect(found(["INF-13"], environment(), balancer, targets, listener, open("0.0.0.0/0"))).toEqual(["INF-13 api"]);
  expect(found(["INF-13"], environment(), balancer, targets, listener, open("198.51.100.0/24"))).toEqual([]);
});
