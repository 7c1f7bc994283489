import { noPublicDatabaseServicesPolicy } from "../../../policy/kubernetes/kubernetes-traffic";
import { type FixtureProperties, getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import { createObjectResource } from "../../support/policy/kubernetes-fixture";
import { describeObjectPolicy, findings } from "../kubernetes-cases";

const PREFIX = "service.beta.kubernetes.io/aws-load-balancer-";
const service = (annotations: FixtureProperties, spec: FixtureProperties = {}) =>
  createObjectResource(
    "v1",
    "Service",
    "db",
    { spec: { type: "LoadBalancer", ports: [{ port: 80 }, { port: 5432 }], ...spec } },
    { namespace: "shop", annotations },
  );
const PUBLIC = { [`${PREFIX}type`]: "external", [`${PREFIX}scheme`]: "internet-facing" };

describeObjectPolicy(noPublicDatabaseServicesPolicy, {
  clean: [service({}, { type: "ClusterIP" })],
  needsAddOns: false,
});

describe("a load balancer of a Service", () => {
  const refused = findings("db", ["spec.ports.1 must not open PostgreSQL to the internet"]);

  test.each<[string, FixtureProperties, FixtureProperties]>([
    ["by its annotation", PUBLIC, {}],
    ["by the cloud controller's default", {}, {}],
    ["for everybody by name", PUBLIC, { loadBalancerSourceRanges: ["0.0.0.0/0"] }],
  ])("opens a database to the internet %s", (_, annotations, spec) => {
    expect(getPolicyReport(noPublicDatabaseServicesPolicy, service(annotations, spec))).toEqual(refused);
  });

  test("may open a database behind another port", () => {
    expect(
      getPolicyReport(noPublicDatabaseServicesPolicy, service(PUBLIC, { ports: [{ port: 443, targetPort: 3306 }] })),
    ).toEqual(findings("db", ["spec.ports.0 must not open MySQL to the internet"]));
  });

  test.each<[string, FixtureProperties, FixtureProperties]>([
    ["internal", { [`${PREFIX}internal`]: "true" }, {}],
    ["internal by the controller's default", { [`${PREFIX}type`]: "external" }, {}],
    ["for named clients", PUBLIC, { loadBalancerSourceRanges: ["203.0.113.0/24"] }],
    ["of a web server", PUBLIC, { ports: [{ port: 443, targetPort: 8443 }] }],
  ])("passes if it is %s", (_, annotations, spec) => {
    expect(getPolicyReport(noPublicDatabaseServicesPolicy, service(annotations, spec))).toEqual(PASSED_REPORT);
  });
});
