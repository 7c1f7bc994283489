/** What an organization brings to a stack file: its tags, and the roles of its Identity Center. */
import { checkConfig } from "../../config/read/check";
import { getNestedValue } from "../../config/read/schema-walk";
import type { StackConfig } from "../../config/schema/schema";
import { applyHelmReleaseOverrides } from "../../model/add-ons/values";
import { planEbsDriver } from "../../model/add-ons/volumes";
import { buildEbsDriverPolicy } from "../../model/iam/pod-role-policies";
import { buildPlan, planProblems } from "../../model/plan";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { type ConfigEdit, createEditedSample } from "../support/config/sample";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

function load(...edits: readonly ConfigEdit[]): StackConfig {
  const source = { environment: "staging", values: toFlatConfigMap(createEditedSample(edits)), isSecret: () => false };
  return checkConfig(source, planProblems).config;
}

function readVolumeTags(config: StackConfig): unknown {
  return getNestedValue(applyHelmReleaseOverrides(config, planEbsDriver(config)).values, [
    "controller",
    "extraVolumeTags",
  ]);
}

it("warns of a tag name outside GuardDuty's pattern", () => {
  const config = load(["tags", { "Cost Center": "1", "cost-center2": "a b" }], ["logs.threatDetection", "own"]);
  expect(buildPlan(config).warnings).toEqual([
    expect.stringMatching(/Cost Center.*GuardDuty may reject, so up may fail/),
  ]);
});

describe("the volumes of PVCs", () => {
  const tags = { owner: "platform", "Cost Center": "a=4711" };

  it("get the stack file's tags, and the driver's values stay the same without any", () => {
    expect([readVolumeTags(load(["tags", tags])), readVolumeTags(load())]).toEqual([tags, undefined]);
  });

  it.each([
    ["CreateVolume", "111122223333:volume/vol-1"],
    ["CopyVolumes", "111122223333:volume/vol-1"],
    ["CreateSnapshot", ":snapshot/snap-1"],
  ])("may be tagged in %s", (call, resource) => {
    const requested = { ...tags, "kubernetes.io/cluster/palisade-staging": "owned" };
    const context = {
      ...Object.fromEntries(Object.entries(requested).map(([key, value]) => [`aws:RequestTag/${key}`, value])),
      "aws:TagKeys": Object.keys(requested),
      "ec2:CreateAction": call,
    };
    const policy = buildEbsDriverPolicy(load(["tags", tags]));
    for (const action of [`ec2:${call}`, "ec2:CreateTags"])
      expect(simulateSinglePolicy(policy, { action, resource: `arn:aws:ec2:eu-central-1:${resource}`, context })).toBe(
        "allowed",
      );
  });

  it.each(["CSIVolumeName", "kubernetes.io/team", "ebs.csi.aws.com/cluster", "a=b"])("don't get %s", (key) => {
    const config = load(["tags", { ...tags, [key]: "x" }]);
    expect(readVolumeTags(config)).toEqual(tags);
    expect(buildPlan(config).warnings).toEqual([expect.stringContaining("the EBS driver cannot set this one")]);
  });

  it("keep room for the driver's own tags", () => {
    const config = load(["tags", Object.fromEntries(Array.from({ length: 31 }, (_, at) => [`t${40 - at}`, "x"]))]);
    expect(Object.keys(readVolumeTags(config) ?? {})).toHaveLength(30);
    expect(buildPlan(config).warnings).toEqual([expect.stringMatching(/^palisade:tags.t40: is not set on/)]);
  });

  it("keep a value that the stack file gives the chart", () => {
    const values: ConfigEdit = ["addOns.aws-ebs-csi-driver.values.controller.extraVolumeTags", { owner: "storage" }];
    expect(readVolumeTags(load(["tags", tags], values))).toEqual({ ...tags, owner: "storage" });
  });
});

describe("a role of Identity Center", () => {
  const ROLE = "arn:aws:iam::111122223333:role/";
  const NAME = "AWSReservedSSO_Admin_0123456789abcdef";
  const warn = (key: string, name: string) => buildPlan(load([key, [ROLE + name]])).warnings;

  it.each([
    ["access.talos.admin", `write ${ROLE}aws-reserved/sso.amazonaws.com/*${NAME}`],
    ["access.talos.reader", `write ${ROLE}aws-reserved/sso.amazonaws.com/*${NAME}`],
    ["account.deployRoleArns", `aws iam get-role --role-name ${NAME}`],
  ])("needs its path in %s", (key, fix) => {
    const warnings = warn(key, NAME);
    expect(warnings).toEqual([expect.stringContaining(`palisade:${key}[0]: matches nobody`)]);
    expect(warnings[0]).toContain(fix);
  });

  it.each([`aws-reserved/sso.amazonaws.com/*${NAME}`, `*${NAME}`])("is accepted as %s", (name) => {
    expect(warn("access.talos.admin", name)).toEqual([]);
  });
});
