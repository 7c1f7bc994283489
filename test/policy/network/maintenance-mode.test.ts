import { encodeUserData, renderDocuments } from "../../../model/user-data";
import { maintenanceMode } from "../../../policy/network/maintenance-mode";
import { FUNCTION, INSTANCE, SUBNET } from "../../../policy/stack/aws-types";
import { failed, idOf, PASS, resource, type Told, told } from "../../support/policy/fixture";

const tag = (role: string): object => ({ tags: { "palisade:role": role } });
const MANAGEMENT = { "palisade:segment": "management" };
const IN_SUBNET = { vpcConfig: { subnetIds: [idOf("provisioning")] } };
const FAILED = failed(
  "node: NetworkRuleConfig.0.ingress.0.subnet must admit only subnets that the provisioning function has to itself",
);

function evaluate(
  subnet: string,
  more: readonly ReturnType<typeof resource>[] = [],
  ignoreChanges: readonly string[] = [],
): Told {
  const rule = { apiVersion: "v1alpha1", kind: "NetworkRuleConfig", name: "talos-api", ingress: [{ subnet }] };
  return told(
    maintenanceMode,
    resource("aws:ec2/vpc:Vpc", "vpc", { cidrBlock: "10.0.0.0/16" }),
    resource(SUBNET, "management", { cidrBlock: "10.0.32.0/23", tags: MANAGEMENT }),
    resource(SUBNET, "worker", { cidrBlock: "10.0.128.0/20" }),
    resource(SUBNET, "provisioning", { cidrBlock: "10.0.44.0/28", ...tag("provisioning") }),
    resource(FUNCTION, "reconcile", { ...IN_SUBNET, ...tag("provisioning") }),
    {
      ignoreChanges,
      ...resource(INSTANCE, "node", {
        userDataBase64: encodeUserData(renderDocuments([rule]), "node"),
        ...tag("control-plane"),
      }),
    },
    ...more,
  );
}

test("accepts the function's own block", () => {
  expect(evaluate("10.0.44.0/22")).toEqual(PASS);
});

test.each(["10.0.32.0/20", "10.0.32.9/32", "10.8.0.0/16", "nonsense"])("rejects the source %s", (subnet) => {
  expect(evaluate(subnet)).toEqual(FAILED);
});

test.each([
  [FUNCTION, IN_SUBNET],
  [INSTANCE, { subnetId: idOf("provisioning") }],
  [SUBNET, { cidrBlock: "10.0.45.0/24" }],
])("rejects another %s in that block", (type, inputs) => {
  expect(evaluate("10.0.44.0/22", [resource(type, "other", inputs)])).toEqual(FAILED);
});

test("lets an instance that is not replaced keep the management segment, and no more", () => {
  expect(evaluate("10.0.32.0/20", [], ["userDataBase64"])).toEqual(PASS);
  expect(evaluate("10.0.0.0/16", [], ["userDataBase64"])).toEqual(FAILED);
});
