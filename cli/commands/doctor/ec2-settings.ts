/**
 * Implements the `doctor` check of what EC2 decides for a whole account and region: VPC Block Public Access, Allowed
 * AMIs, and the zones of endpoint services.
 */
import { EC2 } from "@aws-sdk/client-ec2";
import { formatSkipSetting } from "../../../model/change/skippable-checks";
import type { Plan } from "../../../model/plan";
import { AwsError } from "../../../operations/aws-error";
import { findNewestAmi } from "../../lib/aws/catalog";
import { createRetryingAwsClient } from "../../lib/aws/client";
import { listPlannedInstances } from "../../lib/instances";
import { collectDoctorResults, type DoctorContext, type DoctorResults, toDoctorResults } from "./result";

/**
 * Checks that the account's EC2 settings allow the plan. A setting that can't be read only causes a warning, because
 * the deployment needs no permission to read it.
 */
export function checkEc2Settings(plan: Plan, getManaged: DoctorContext["getManaged"]): Promise<DoctorResults> {
  const ec2 = createRetryingAwsClient(EC2, plan.account);
  const checks = {
    "VPC Block Public Access": checkVpcBlockPublicAccess(ec2, plan, getManaged),
    "Allowed AMIs": checkAllowedAmis(ec2, plan),
    "the zones of endpoint services": checkEndpointZones(ec2, plan),
  };
  return collectDoctorResults(
    Object.entries(checks).map(([name, check]) =>
      check.catch((error: unknown) => {
        if (!(error instanceof AwsError)) throw error;
        return toDoctorResults("warn", `not checked: ${name}, because ${error.message}`);
      }),
    ),
    "VPC Block Public Access, Allowed AMIs and the zones of endpoint services allow the plan",
  );
}

/** Checks that VPC Block Public Access drops neither the traffic of NAT gateways nor that of public load balancers. */
async function checkVpcBlockPublicAccess(
  ec2: EC2,
  { network, apiLoadBalancers, gateways }: Plan,
  getManaged: DoctorContext["getManaged"],
): Promise<DoctorResults> {
  const needsEgress = network.mode === "public-egress";
  const loadBalancers = [...apiLoadBalancers, ...gateways.map(({ loadBalancer }) => loadBalancer)];
  const needsIngress = loadBalancers.some(({ internal }) => !internal);
  if (!needsEgress && !needsIngress) return [];
  const { VpcBlockPublicAccessOptions: options } = await ec2.describeVpcBlockPublicAccessOptions({});
  const mode = options?.InternetGatewayBlockMode ?? "off";
  if (mode === "off" || (mode === "block-ingress" && !needsIngress)) return [];
  const exclusions = await listOwnExclusions(ec2, network, getManaged);
  const ofVpc = exclusions.find(({ id }) => id.startsWith("vpc-"))?.mode;
  const blocksEgress = needsEgress && mode === "block-bidirectional" && ofVpc === undefined;
  const blocksIngress = needsIngress && ofVpc !== "allow-bidirectional";
  if (!blocksEgress && !blocksIngress) return [];
  const blocked = [
    ...(blocksEgress ? ["the nodes' connections to the internet"] : []),
    ...(blocksIngress ? ["connections to public load balancers"] : []),
  ];
  // The traffic of an existing VPC may leave through another VPC, and exclusions of subnets may be enough.
  const isCertain = network.vpcId === undefined && exclusions.every(({ id }) => id.startsWith("vpc-"));
  const owner = options?.ManagedBy === "declarative-policy" ? "the organization's" : "the account's";
  return toDoctorResults(
    blocksEgress && isCertain ? "fail" : "warn",
    `VPC Block Public Access (${mode}) ${isCertain ? "drops" : "may drop"} ${blocked.join(" and ")}; ask ${owner} administrators to set it to ${needsIngress ? "off" : "block-ingress"}, or to give the VPC an exclusion with ${needsIngress ? "allow-bidirectional" : "allow-egress"} once it exists. With ${formatSkipSetting("account")}, up creates the VPC`,
  );
}

/** Lists the exclusions from VPC Block Public Access that are in effect for the environment's VPC or its subnets. */
async function listOwnExclusions(
  ec2: EC2,
  { vpcId }: Plan["network"],
  getManaged: DoctorContext["getManaged"],
): Promise<readonly { readonly id: string; readonly mode: string | undefined }[]> {
  const { VpcBlockPublicAccessExclusions: all = [] } = await ec2.describeVpcBlockPublicAccessExclusions({});
  const active = all
    .filter(({ State }) => State === "create-complete" || State === "update-complete")
    .map(({ ResourceArn = "", InternetGatewayExclusionMode: mode }) => ({ id: ResourceArn.replace(/.*\//, ""), mode }));
  if (active.length === 0) return [];
  const own = vpcId === undefined ? await getManaged() : new Set([vpcId]);
  return active.filter(({ id }) => own.has(id));
}

/** Checks that the Allowed AMIs setting hides none of the planned AMIs, and warns if it would once it is enabled. */
async function checkAllowedAmis(ec2: EC2, plan: Plan): Promise<DoctorResults> {
  const { State } = await ec2.getAllowedImagesSettings({});
  if (State !== "enabled" && State !== "audit-mode") return [];
  const images = new Map(listPlannedInstances(plan).map(({ image }) => [JSON.stringify(image), image]));
  const checks = [...images.values()].map(async (image): Promise<DoctorResults> => {
    const ami = await findNewestAmi(ec2, image);
    const isRejected = ami === undefined ? State === "enabled" : ami.ImageAllowed === false;
    if (!isRejected || ami?.OwnerId === plan.account.id) return [];
    const name = "id" in image ? image.id : `${image.name} of owner ${image.owner}`;
    const fix =
      "have it added to the criteria that aws ec2 get-allowed-images-settings shows, or use an AMI of this account";
    return State === "enabled"
      ? toDoctorResults("fail", `Allowed AMIs is enabled, and may be what hides ${name}; ${fix}`)
      : toDoctorResults("warn", `Allowed AMIs is in audit mode, and would hide ${name}; ${fix}`);
  });
  return (await Promise.all(checks)).flat();
}

/** Checks that each planned interface endpoint's service is available in the zones of the endpoints' subnets. */
async function checkEndpointZones(ec2: EC2, { endpoints, network }: Plan): Promise<DoctorResults> {
  const names = endpoints.interfaces.map(({ serviceName }) => serviceName);
  if (names.length === 0) return [];
  const { ServiceDetails = [] } = await ec2.describeVpcEndpointServices({
    Filters: [{ Name: "service-name", Values: names }],
  });
  const zones = network.segments.find(({ name }) => name === "endpoints")?.subnets.map(({ zone }) => zone) ?? [];
  return names.flatMap((name) => {
    const offered = ServiceDetails.find(({ ServiceName }) => ServiceName === name)?.AvailabilityZones ?? [];
    const missing = zones.filter((zone) => !offered.includes(zone));
    if (missing.length === 0) return [];
    const fixes = [
      offered.length === 0 ? "use another region" : `choose from ${offered.join(", ")}`,
      ...(network.mode === "isolated" ? [] : ["set network.endpoints to s3"]),
    ];
    return toDoctorResults(
      "fail",
      `account.zones: the endpoint service ${name} is not available in ${missing.join(", ")}; ${fixes.join(", or ")}`,
    );
  });
}
