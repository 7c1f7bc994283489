import type { StateResource } from "../../../cli/evaluate/state-view";
import { serviceEndpoints } from "../../../policy/network/endpoints";
import {
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { associate, INSTANCE, route, subnet, TABLE, vpc } from "../../support/policy/network-fixture";

const node = resource(INSTANCE, "node", { tags: { "palisade:role": "worker" }, subnetId: idOf("private") });
const endpoint = (service: string, inputs: Inputs = {}) =>
  resource("aws:ec2/vpcEndpoint:VpcEndpoint", service, {
    vpcId: idOf("vpc"),
    serviceName: `com.amazonaws.eu-central-1.${service}`,
    ...(service === "s3" ? {} : { vpcEndpointType: "Interface", privateDnsEnabled: true }),
    ...inputs,
  });
const judged = (...resources: readonly StateResource[]) =>
  told(serviceEndpoints, vpc, subnet("private"), node, ...resources);
const missing = (...services: readonly string[]) =>
  failed(...services.map((service) => `vpc: has no endpoint of ${service}, so calls to it leave the VPC`));
const wayOut = [
  resource(TABLE, "table", { vpcId: idOf("vpc") }),
  associate("private", idOf("table")),
  route(idOf("table"), { natGatewayId: "nat-1" }),
];

describe("service-endpoints", () => {
  test("require only S3 with a NAT gateway", () => {
    expect(judged(endpoint("s3"), ...wayOut)).toEqual(PASS);
    expect(judged(...wayOut)).toEqual(missing("s3"));
    expect(judged(endpoint("s3", { vpcId: "vpc-elsewhere" }), ...wayOut)).toEqual(missing("s3"));
  });

  test("require every service that clusters call without a NAT gateway", () => {
    expect(judged(endpoint("s3"))).toEqual(missing("ec2", "sts"));
    expect(judged(endpoint("s3"), endpoint("ec2"), endpoint("sts"))).toEqual(PASS);
    // No name leads to it.
    expect(judged(endpoint("s3"), endpoint("ec2"), endpoint("sts", { privateDnsEnabled: false }))).toEqual(
      missing("sts"),
    );
  });

  test("cannot be judged if an endpoint is not known", () => {
    const unclear = undecided("vpc: it is not known whether an endpoint leads to s3");
    expect(judged(endpoint("s3", { serviceName: UNKNOWN }), ...wayOut)).toEqual(unclear);
    expect(judged(endpoint("s3", { vpcId: UNKNOWN }), ...wayOut)).toEqual(unclear);
  });

  test("are not asked for without nodes", () => {
    expect(told(serviceEndpoints, vpc, subnet("private"))).toEqual(NOT_APPLICABLE);
  });
});
