/** Which of a waiting standby's dropped resources `up` deletes. standby.engine.ts deletes them with the real engine. */
import { findDroppedAccess } from "../../model/change/dropped-access";
import { getResourceNameFromUrn, type StateResource } from "../../model/state";

const ROLE = "aws:iam/role:Role";
const RULE = "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule";
const ACL_RULE = "aws:ec2/networkAclRule:NetworkAclRule";
const ENDPOINT = "aws:ec2/vpcEndpoint:VpcEndpoint";

function buildResource(type: string, name: string, more: Partial<StateResource> = {}): StateResource {
  return { urn: `urn:pulumi:prod2::shop::palisade:index:Environment$${type}::${name}`, type, id: name, ...more };
}

const GUARD = {
  urn: "urn:pulumi:prod2::shop::palisade:index:DestroyGuard::guard",
  type: "palisade:index:DestroyGuard",
};

function find(declared: readonly StateResource[], dropped: readonly StateResource[]) {
  const live = [...declared, GUARD];
  const { deleted, needed, state } = findDroppedAccess([...live, ...dropped], new Set(live.map(({ urn }) => urn)));
  const name = ({ urn }: StateResource): string => getResourceNameFromUrn(urn);
  return { deleted: deleted.map(name), needed: needed.map(name), state };
}

it("selects Palisade's dropped rules and roles, but not the program's, other types or a default denial", () => {
  const policy = (name: string) =>
    buildResource("kubernetes:networking.k8s.io/v1:NetworkPolicy", name, { inputs: { metadata: { name } } });
  const podRole = { urn: `urn:pulumi:prod2::shop::palisade:kubernetes:PodRole$${ROLE}::web`, type: ROLE };
  const dropped = [buildResource(ROLE, "tunnel"), policy("allow-mail"), policy("default-deny"), podRole];
  const bucket = buildResource("aws:s3/bucket:Bucket", "logs");
  const scraper = buildResource("kubernetes:cilium.io/v2:CiliumClusterwideNetworkPolicy", "scraper");
  const { deleted } = find([buildResource(ROLE, "worker")], [...dropped, bucket, scraper]);
  expect(deleted).toEqual(["tunnel", "allow-mail", "scraper"]);
});

it("selects nothing if the run has not registered the whole environment", () => {
  expect(findDroppedAccess([buildResource(ROLE, "worker"), GUARD], new Set()).deleted).toEqual([]);
});

it("selects only the old copy of a replaced rule", () => {
  const rule = buildResource(RULE, "api", { id: "new" });
  const { deleted, state } = find([rule], [{ ...rule, id: "old", delete: true }]);
  expect(deleted).toEqual(["api-old"]);
  expect(state[0]).toEqual(rule);
});

it("leaves a dropped instance its role, without the role's policy and without its dependency on deleted rules", () => {
  const role = buildResource(ROLE, "role");
  const ofRole = { propertyDependencies: { role: [role.urn] } };
  const policy = buildResource("aws:iam/rolePolicy:RolePolicy", "policy", ofRole);
  const profile = buildResource("aws:iam/instanceProfile:InstanceProfile", "profile", ofRole);
  const rule = buildResource(RULE, "rule");
  const bastion = buildResource("aws:ec2/instance:Instance", "bastion", {
    dependencies: [policy.urn, profile.urn, rule.urn],
    propertyDependencies: { iamInstanceProfile: [profile.urn] },
  });
  const { deleted, needed, state } = find([], [role, policy, profile, rule, bastion]);
  expect({ deleted, needed }).toEqual({ deleted: ["policy", "rule"], needed: ["role", "profile"] });
  expect(state.at(-1)).toEqual({ ...bastion, dependencies: [profile.urn] });
});

it("leaves a dropped network ACL its rules", () => {
  const [declared, dropped] = ["kept", "dropped"].map((name) => buildResource("aws:ec2/networkAcl:NetworkAcl", name));
  const rules = ["kept", "dropped"].map((id) => buildResource(ACL_RULE, `of-${id}`, { inputs: { networkAclId: id } }));
  expect(find([declared as StateResource], [dropped as StateResource, ...rules])).toMatchObject({
    deleted: ["of-kept"],
    needed: ["of-dropped"],
  });
});

it("keeps the path to the interface endpoints if all of them are dropped", () => {
  const endpoint = (name: string) => buildResource(ENDPOINT, name, { inputs: { securityGroupIds: ["sg-e"] } });
  const dropped = [
    buildResource(RULE, "in", { inputs: { securityGroupId: "sg-e" } }),
    buildResource(RULE, "out", { inputs: { securityGroupId: "sg-w", referencedSecurityGroupId: "sg-e" } }),
    buildResource(ACL_RULE, "acl", { inputs: { networkAclId: "acl-w" } }),
    buildResource(RULE, "api", { inputs: { securityGroupId: "sg-a" } }),
    endpoint("sts"),
  ];
  expect(find([], dropped)).toMatchObject({ deleted: ["api"], needed: ["in", "out", "acl"] });
  expect(find([endpoint("kms")], dropped).needed).toEqual([]);
});
