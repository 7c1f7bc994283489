import { ConfigError, formatProblem } from "../../config/error";
import { checkConfig } from "../../config/read/check";
import { buildPlan, planProblems } from "../../model/plan";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { createEditedSample } from "../support/config/sample";

function evaluate(keys: object): string {
  const values = toFlatConfigMap(createEditedSample(Object.entries(keys)));
  try {
    const { config } = checkConfig({ environment: "staging", values, isSecret: () => false }, planProblems);
    const warnings = buildPlan(config).warnings.filter((one) => /hides|be reached/.test(one));
    return warnings.map((one) => `warning ${one}`).join("\n");
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map((one) => `error ${formatProblem(one)}`).join("\n");
  }
}

const signOnAt = (host: string) => ({ "access.singleSignOn": { issuerUrl: `https://${host}`, clientId: "a" } });
const cloneFrom = (url: string) => ({ "gitOps.repositories": [{ namespace: "shop", url: `${url}/shop` }] });
const pullFrom = (host: string) => ({ "applications.images": [`${host}/shop/`] });
const mirrorAt = (host: string, registry = "docker.io") => ({
  registryMirrors: [{ registry, endpoint: `https://${host}` }],
});
const serve = (more: object) => ({
  applications: { exposure: "internet", pool: "general", domain: "apps.example.org", ...more },
});
const ZONE = { "network.dnsZone": "example.com" };
const TRANSIT = { "access.transitGatewayId": "tgw-0a1b2c3d4e5f60718" };
const INTERNAL = { ...TRANSIT, ...serve({ exposure: "networks", cidrs: ["10.200.0.0/16"] }) };
const open = (port: number) => ({
  ...TRANSIT,
  "network.destinations": [{ name: "company", reason: "r", cidrs: ["10.50.0.0/24"], ports: [port] }],
});

it.each<[object, string]>([
  [{ ...ZONE, ...signOnAt("login.example.com") }, "hides names of login.example.com"],
  [{ ...ZONE, ...cloneFrom("oci://git.example.com") }, "hides names of git.example.com"],
  [{ ...ZONE, ...pullFrom("images.example.com") }, "hides names of images.example.com"],
  [signOnAt("dex.dex.svc.cluster.local"), "only pods resolve it"],
  [{ ...open(443), ...signOnAt("10.50.0.5") }, "control plane nodes: port 443 is closed at their route table"],
  [cloneFrom("oci://10.50.0.5"), "control plane nodes: port 443 is closed at their route table"],
  [pullFrom("images.example.com:5000"), "port 5000 is closed at their security group"],
])("rejects %j", (keys, reason) => {
  expect(evaluate(keys)).toMatch(new RegExp(`^error .*${reason}.*$`));
});

it.each([{ additionalNames: [{ name: "example.com" }] }, { secondGateway: { domain: "in.example.com" } }])(
  "rejects a zone that hides %j",
  (more) => expect(evaluate({ ...ZONE, ...serve(more) })).toMatch(/^error .*hides names of/m),
);

it.each<[object, string]>([
  [signOnAt("login.corp.internal"), "no private network"],
  [{ ...INTERNAL, ...cloneFrom("https://git.apps.example.org") }, "control plane nodes: the internal gateway"],
  [{ ...INTERNAL, ...mirrorAt("harbor.apps.example.org") }, "internal gateway"],
  [{ ...serve({ allowList: { cidrs: ["198.51.100.0/24"] } }), ...signOnAt("dex.apps.example.org") }, "allowList"],
])("warns of %j", (keys, reason) => {
  expect(evaluate(keys)).toMatch(new RegExp(`^warning .*${reason}.*$`));
});

it.each<object>([
  { ...INTERNAL, ...signOnAt("dex.apps.example.org") },
  { ...open(5000), ...pullFrom("images.corp.internal:5000") },
  { ...ZONE, ...pullFrom("images.example.com:5000"), ...mirrorAt("mirror.example.org", "images.example.com:5000") },
  open(53),
])("accepts %j", (keys) => expect(evaluate(keys)).toBe(""));

it("rejects a repository that only workers reach", () => {
  const keys = { ...open(443), ...cloneFrom("https://10.50.0.5") };
  expect(evaluate(keys)).toMatch(/^error .*Flux runs on control plane nodes/);
});
