/** `allow` and `quota`, as arguments of ApplicationNamespace and in gitOps.repositories. */
import { formatProblem } from "../../config/error";
import { checkNamespaceArgs } from "../../config/schema/namespace-args";
import { listMessagesAfterEdits } from "../support/config/sample";

const ORDERS = { name: "orders-db", ports: [5432] };
const BLOCKED = "is blocked by the egress rules of the workers' security group";
const ports = [8080];

const check = (args: object): readonly string[] =>
  checkNamespaceArgs({ name: "shop", ...args }, [ORDERS]).map(formatProblem);

test.each([
  { from: { app: "web" }, to: { "app.kubernetes.io/name": "api", tier: "" }, ports },
  { to: {}, ports },
  { to: { namespace: "stock", app: "api" }, ports },
  { from: { namespace: "stock" }, ports },
  { from: { namespace: "shop" }, to: "aws" },
  { from: "kubernetes-api", ports },
  { from: "load-balancer", to: { app: "web" }, ports },
  { to: { destination: "orders-db" } },
  { to: { destination: "orders-db" }, ports: [5432] },
  { to: "internet", ports: [443] },
  { to: { host: "primary" }, ports },
  { to: { app: "api" }, ports: [] },
  { to: { namespace: "stock", podLabels: {} }, ports },
  { to: { podLabels: { namespace: "Orders", destination: "a", host: "a.example.com" } }, ports },
])("accepts %j", (entry) => {
  expect(check({ allow: { one: entry } })).toEqual([]);
});

test.each<readonly [unknown, string]>([
  [{ to: { "kubernetes.io/metadata.name": "stock" }, ports }, 'is not a pod label, got "stock"; write { namespace:'],
  [{ to: { destination: "warehouse" }, ports }, "write { podLabels: { KEY: VALUE } }"],
  [{ from: { destination: "warehouse" }, ports }, "write { podLabels: { KEY: VALUE } }"],
  [{ to: { namespace: "Orders" }, ports }, "write { podLabels: { KEY: VALUE } }"],
  [{ to: { cidr: "10.50.0.0/24" }, ports }, "to.cidr: is an address, not a pod label"],
  [{ to: { host: "api.example.com" }, ports }, "to.host: is an address, not a pod label"],
  [{ to: "internet", ports: [587] }, 'ports[0]: has no effect: "internet" opens only port 443, got 587; for a host'],
  [{ to: "dns", ports: [853] }, "opens only port 53"],
  [{ to: { app: "a b" }, ports }, "to.app: is not a valid label value"],
  [{ to: { app: "a".repeat(64) }, ports }, "to.app: is not a valid label value"],
  [{ to: { "a/b/c": "d" }, ports }, "is not a valid label key"],
  [{ to: { "Example.com/app": "d" }, ports }, "is not a valid label key"],
  [{ to: { matchLabels: { app: "api" } }, ports }, "to.matchLabels: must be a string"],
  [{ to: { namespace: "*" }, ports }, "to.namespace: must be a DNS label"],
  [{ to: { destination: "order-db" } }, `${BLOCKED}, got "order-db"; did you mean "orders-db"?`],
  [{ to: { destination: "orders-db" }, ports: [5433] }, `ports[0]: ${BLOCKED}, got 5433; use 5432`],
  [{ to: { destination: "orders-db", app: "a" } }, "to.app: has no effect on a destination"],
  [{ from: { destination: "orders-db" }, ports }, "from: cannot be a destination"],
  [{ from: "internet", ports }, "set reachable"],
  [{ to: "internt" }, 'did you mean "internet"?'],
  [{ from: { namespace: "a" }, to: { namespace: "b" }, ports }, "must have pods of this namespace on one side"],
  [{ from: "kubernetes-api", to: "internet" }, "must have pods of this namespace on one side"],
  [{ to: { app: "api" } }, "ports: is missing"],
  [{ to: { destination: "orders-db" }, ports: [] }, "at least one port"],
  [{ to: { namespace: "stock" }, ports: [] }, "at least one port"],
  [{ from: "load-balancer", ports: [] }, "at least one port"],
  [{ from: "load-balancer", to: { namespace: "stock", podLabels: {} }, ports }, "must have pods of this namespace"],
  [{ from: "loadbalancer", ports }, 'did you mean "load-balancer"?'],
  [{ from: "kubernetes-api", ports: [] }, "at least one port"],
  [{ to: { podLabels: {}, app: "api" }, ports }, "to.app: is a pod label outside podLabels"],
  [{ to: { podLabels: { app: "a b" } }, ports }, "to.podLabels.app: is not a valid label value"],
  [{ to: { app: "api" }, ports: ["80"] }, "must be a number from 1 to 65535"],
  [{ to: { app: "api" }, ports: [65536] }, "must be a number from 1 to 65535"],
  [{ to: "internet", port: 587 }, 'did you mean "ports"?'],
  [{ ports }, "has neither from nor to"],
  [null, "allow.one: must be a map"],
])("rejects %j", (entry, message) => {
  expect(check({ allow: { one: entry } })).toEqual([expect.stringContaining(message)]);
});

test("reports all problems of the arguments together", () => {
  const local = { to: { app: "api" }, ports };
  const allow = { ordersDb: local, api: local, "api-out": local };
  const args = {
    name: "Shop",
    allow,
    quota: { memory: "16 GB", cpus: 4, pods: 20 },
    hostnames: ["www"],
    reachble: true,
  };
  expect(check(args).map((line) => line.split(": ")[0])).toEqual([
    "name",
    "quota.memory",
    "quota.cpus",
    "reachble",
    "allow.ordersDb",
    "allow.api-out",
    "hostnames",
  ]);
});

test("checks a repository's entries against the stack file's destinations", () => {
  const allow = {
    orders: { to: { destination: "orders-db" } },
    mail: { to: { destination: "mail" } },
    api: { to: {} },
  };
  const repository = { namespace: "shop", url: "https://git.example.com/shop", allow, quota: { cpu: "many", pods: 9 } };
  const messages = listMessagesAfterEdits(
    ["network.destinations", [{ ...ORDERS, subnets: "database", reason: "Orders" }]],
    ["gitOps", { repositories: [repository] }],
  );
  expect(messages).toEqual([
    expect.stringContaining("palisade:gitOps.repositories[0].quota.cpu: must be a Kubernetes quantity"),
    expect.stringContaining(`repositories[0].allow.mail.to.destination: is not declared, so it ${BLOCKED}`),
    expect.stringContaining("repositories[0].allow.api.ports: is missing"),
  ]);
});

test("rejects the default service account as the scraper", () => {
  expect(
    listMessagesAfterEdits(["applications", { scraper: { namespace: "monitoring", serviceAccount: "default" } }]),
  ).toEqual([expect.stringContaining("scraper.serviceAccount: is the default service account")]);
});
