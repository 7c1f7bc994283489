import type { Allowed } from "../../../config/schema/allow";
import { buildNamespaceObjects, type NamespaceOptions } from "../../../model/kubernetes/namespace";
import { describeNamespaceAccess } from "../../../model/kubernetes/namespace-access";
import type { EgressDestinationPlan } from "../../../model/network/destinations";

const declare = (name: string, cidr: string, ...ports: number[]): EgressDestinationPlan => ({
  name,
  reason: "A test",
  protocol: "tcp",
  ports,
  cidrs: [cidr],
  hosts: [],
});
const ENDPOINTS = "10.20.2.0/24";

/** "cidr-except:port" of each denial. */
function listDenied(destinations: readonly EgressDestinationPlan[], ...allow: readonly Allowed[]): readonly string[] {
  type Rule = { toCIDRSet: { cidr: string; except?: string[] }[]; toPorts: { ports: { port: string }[] }[] };
  const options = { name: "team", allow: Object.fromEntries(allow.entries()) };
  return buildNamespaceObjects(options, { destinations, awsEndpoints: ENDPOINTS })
    .flatMap(({ spec }) => (spec as { egressDeny?: Rule[] } | undefined)?.egressDeny ?? [])
    .flatMap(({ toCIDRSet, toPorts }) =>
      toCIDRSet.map(({ cidr, except = [] }) => `${[cidr, ...except].join("-")}:${toPorts[0]?.ports[0]?.port}`),
    );
}

describe("a namespace's denial of destinations", () => {
  const erp = declare("erp", "10.50.0.0/24", 1521, 1522);
  const office = declare("office", "10.50.0.0/16", 1521);

  test("has each port without an allow", () => {
    expect(listDenied([erp])).toEqual(["10.50.0.0/24:1521", "10.50.0.0/24:1522"]);
    expect(listDenied([erp], { to: { destination: "erp" }, ports: [1521] })).toEqual(["10.50.0.0/24:1522"]);
    expect(listDenied([erp], { to: { destination: "erp" } })).toEqual([]);
  });

  test("keeps open what an allow for an overlapping destination opens", () => {
    expect(listDenied([erp, office], { to: { destination: "erp" } })).toEqual(["10.50.0.0/16-10.50.0.0/24:1521"]);
    expect(listDenied([erp, office], { to: { destination: "office" } })).toEqual(["10.50.0.0/24:1522"]);
  });

  test("doesn't take an allow for UDP for one of TCP", () => {
    const udp = { ...office, name: "udp", protocol: "udp" } as const;
    expect(listDenied([office, udp], { to: { destination: "udp" } })).toEqual(["10.50.0.0/16:1521"]);
  });

  test("keeps open HTTPS to AWS and to the internet", () => {
    const https = [
      declare("link", ENDPOINTS, 443),
      declare("partner", "203.0.113.0/24", 443),
      declare("intranet", "10.50.0.0/24", 443),
    ];
    expect(listDenied(https)).toHaveLength(3);
    expect(listDenied(https, { to: "aws" })).toEqual(["203.0.113.0/24:443", "10.50.0.0/24:443"]);
    expect(listDenied(https, { to: "internet" })).toEqual(["10.50.0.0/24:443"]);
  });
});

test("a quota for ephemeral storage brings its default limit", () => {
  const objects = buildNamespaceObjects({ name: "team", quota: { ephemeralStorage: "5Gi" } }, {});
  expect(objects.slice(1, 3)).toMatchObject([
    { spec: { hard: { "limits.ephemeral-storage": "5Gi" } } },
    { spec: { limits: [{ default: { "ephemeral-storage": "1Gi" } }] } },
  ]);
});

describe("the default limits", () => {
  const build = (quota: NamespaceOptions["quota"] = {}) =>
    buildNamespaceObjects({ name: "team", quota }, {}).slice(1, 3);

  test("count what teams share, and reject a memory limit of 0", () => {
    const hard = {
      "count/services": "100",
      "count/persistentvolumeclaims": "100",
      "count/httproutes.gateway.networking.k8s.io": "100",
      "count/grpcroutes.gateway.networking.k8s.io": "100",
      "count/networkpolicies.networking.k8s.io": "300",
    };
    expect(build()).toMatchObject([{ spec: { hard } }, { spec: { limits: [{ min: { memory: "1Mi" } }] } }]);
  });

  test("can be set", () => {
    expect(build({ services: "400" })[0]).toMatchObject({ spec: { hard: { "count/services": "400" } } });
  });
});

test("a baseline namespace differs from a restricted one only in the enforced level", () => {
  const build = (podSecurity: "baseline" | "restricted"): string =>
    JSON.stringify(buildNamespaceObjects({ name: "team", podSecurity }, {}));
  expect(build("baseline")).toBe(build("restricted").replace('enforce":"restricted', 'enforce":"baseline'));
  expect(describeNamespaceAccess({ name: "team", podSecurity: "baseline" }, {})).toEqual(["may run pods as root"]);
});

describe("a namespace's groups", () => {
  const listRbac = (groups: NamespaceOptions["groups"]) =>
    buildNamespaceObjects({ name: "team", groups }, {}).filter(({ apiVersion }) => apiVersion.startsWith("rbac."));
  const bind = (role: string, ...groups: readonly string[]) => ({
    kind: "RoleBinding",
    metadata: { namespace: "team" },
    roleRef: { name: role },
    subjects: groups.map((name) => ({ kind: "Group", name })),
  });

  test("are absent by default", () => {
    expect([listRbac(undefined), listRbac({ view: [], edit: [] })]).toEqual([[], []]);
  });

  test("get only RoleBindings, and can't name a group of Kubernetes", () => {
    expect(listRbac({ view: ["system:authenticated"] })).toMatchObject([
      bind("view", "sso:system:authenticated"),
      bind("palisade:developers", "sso:system:authenticated"),
    ]);
  });

  test("manage routes and snapshots if they edit", () => {
    expect(listRbac({ view: ["support", "shop"], edit: ["shop"] })).toMatchObject([
      bind("view", "sso:support", "sso:shop"),
      bind("palisade:developers", "sso:support", "sso:shop"),
      bind("edit", "sso:shop"),
      { kind: "Role", rules: [{ resources: ["grpcroutes", "httproutes"] }, { resources: ["volumesnapshots"] }] },
      bind("palisade-edit-add-ons", "sso:shop"),
    ]);
  });
});
