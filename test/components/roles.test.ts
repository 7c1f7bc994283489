import { Roles } from "../../components/access/roles";
import { getAutoScalingRoleSuffix } from "../../model/arns";
import { planRoles } from "../../model/iam/roles";
import { getBaseTags } from "../../model/names";
import { ProgramRecording } from "../support/components/recording";
import { prodConfig } from "../support/model/environments";

const BOUNDARY = "arn:aws:iam::111122223333:policy/palisade-prod-boundary";
const plans = planRoles(prodConfig);
const tags = getBaseTags(prodConfig);

function build(roles = plans): Promise<ProgramRecording> {
  return ProgramRecording.of(() => {
    const made = new Roles("roles", {
      roles,
      autoscalingRoleSuffix: getAutoScalingRoleSuffix(prodConfig),
      tags,
      protect: true,
    });
    return { arns: made.arns };
  });
}

describe("Roles", () => {
  it("copies each role with its trust and inline policies, and attaches nothing else", async () => {
    const recording = await build();
    expect(recording.all("aws:iam/role:Role")).toHaveLength(plans.length);
    for (const plan of plans) {
      const inputs = recording.inputs("aws:iam/role:Role", `roles-${plan.key}`);
      expect(inputs["name"]).toBe(plan.name);
      expect(JSON.parse(String(inputs["assumeRolePolicy"]))).toEqual(plan.trust);
      for (const policy of plan.policies) {
        const attached = recording.inputs("aws:iam/rolePolicy:RolePolicy", `roles-${plan.key}-${policy.name}`);
        expect(attached["role"]).toBe(plan.name);
        expect(JSON.parse(String(attached["policy"]))).toEqual(policy.document);
      }
    }
    expect(recording.all("aws:iam/rolePolicyAttachment:RolePolicyAttachment")).toEqual([]);
    expect(recording.orphans()).toEqual([]);
  });

  it("sets a boundary on every role if the configuration has one, and otherwise on none", async () => {
    const config = { ...prodConfig, account: { ...prodConfig.account, permissionsBoundaryArn: BOUNDARY } };
    const boundaries = (recording: ProgramRecording) =>
      recording.all("aws:iam/role:Role").map(({ inputs }) => inputs["permissionsBoundary"]);
    expect(boundaries(await build(planRoles(config)))).toEqual(plans.map(() => BOUNDARY));
    expect(boundaries(await build())).toEqual(plans.map(() => undefined));
  });

  it("creates instance profiles only for instance roles", async () => {
    const profiles = (await build()).all("aws:iam/instanceProfile:InstanceProfile").map((one) => one.inputs["name"]);
    expect(profiles.sort()).toEqual(["palisade-prod-bastion", "palisade-prod-control-plane", "palisade-prod-worker"]);
  });

  it("creates the environment's own Auto Scaling service-linked role", async () => {
    const inputs = (await build()).inputs("aws:iam/serviceLinkedRole:ServiceLinkedRole", "roles-autoscaling");
    expect(inputs).toMatchObject({ awsServiceName: "autoscaling.amazonaws.com", customSuffix: "palisade-prod" });
  });

  it("tags everything that IAM can tag", async () => {
    const types = ["role:Role", "instanceProfile:InstanceProfile", "serviceLinkedRole:ServiceLinkedRole"];
    expect(
      (await build()).untagged(
        types.map((type) => `aws:iam/${type}`),
        tags,
      ),
    ).toEqual([]);
  });
});
