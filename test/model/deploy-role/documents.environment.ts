/** The documents fit IAM's limits, and there are things that the role may never do. */

import fc from "fast-check";
import { checkConfig } from "../../../config/read/check";
import type { StackConfig } from "../../../config/schema/schema";
import { listDeployRoleArns } from "../../../model/arns";
import { METADATA_WILDCARDS, omitOptionalReads } from "../../../model/deploy-role/optional-reads";
import { buildDeployRolePolicies, MANAGED_POLICY_LIMITS } from "../../../model/deploy-role/policies";
import { collectRequiredActions } from "../../../model/deploy-role/type-actions";
import { planRoles } from "../../../model/iam/roles";
import { environmentNameArbitrary, toFlatConfigMap, validConfigArbitrary } from "../../support/config/arbitrary";
import { listAuthorizedResourceTypes } from "../../support/model/deploy-role/authorization-reference";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import {
  ALL_RESOURCE_TYPES,
  listDeployRoleStatements,
  simulateDeployRoleRequest,
} from "../../support/model/deploy-role/decision";
import { disposableConfig, prodConfig, stagingConfig } from "../../support/model/environments";
import type { SimulatedRequest } from "../../support/model/iam-evaluator";

const CONFIGS = [stagingConfig, prodConfig, disposableConfig];

function expectWellFormed(config: StackConfig): void {
  const policies = buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND);
  expect(policies.length).toBeLessThanOrEqual(MANAGED_POLICY_LIMITS.perRole);
  for (const { name, document } of policies) {
    expect(document.Version).toBe("2012-10-17");
    expect([name, document.Statement.length > 0]).toEqual([name, true]);
    expect([name, JSON.stringify(document).length <= MANAGED_POLICY_LIMITS.characters]).toEqual([name, true]);
    expect(name.length).toBeLessThanOrEqual(128);
    const sids = document.Statement.map(({ Sid }) => Sid);
    expect(new Set(sids).size).toBe(sids.length);
    expect(sids.filter((sid) => !/^[A-Za-z0-9]+$/.test(sid))).toEqual([]);
  }
}

describe("the documents", () => {
  it("fit IAM for generated configurations", () => {
    fc.assert(
      fc.property(environmentNameArbitrary, validConfigArbitrary, (environment, input) => {
        expectWellFormed(checkConfig({ environment, values: toFlatConfigMap(input), isSecret: () => false }).config);
      }),
      { numRuns: 20 },
    );
  });

  it("name only existing actions, and none twice in a statement", () => {
    for (const { Action } of CONFIGS.flatMap((config) =>
      listDeployRoleStatements(buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND)),
    )) {
      const actions = [Action].flat().filter((action) => !METADATA_WILDCARDS.includes(action));
      expect(actions.filter((action) => !/^[a-z0-9]+:[A-Z]\w+$/.test(action))).toEqual([]);
      expect(new Set(actions).size).toBe(actions.length);
    }
    for (const action of collectRequiredActions(ALL_RESOURCE_TYPES))
      expect(listAuthorizedResourceTypes(action).length).toBeGreaterThan(0);
  });

  it("allow an action on all resources only if AWS can't limit it, and then only in the environment's regions or VPCs", () => {
    const unscoped = omitOptionalReads(
      listDeployRoleStatements(buildDeployRolePolicies(prodConfig, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND)),
    ).filter(({ Resource }) => Resource === "*");
    expect(unscoped.filter(({ Condition }) => Condition === undefined)).toEqual([]);
    const limited = unscoped
      .flatMap(({ Action }) => Action)
      .filter((action) => listAuthorizedResourceTypes(action).some(({ type, required }) => type !== "*" && required));
    // AWS authorizes these together with the creation, before the resource has an ARN.
    expect(limited.sort()).toEqual(["dlm:TagResource", "kms:TagResource"]);
  });

  it("leave out the actions of types that the program doesn't create", () => {
    const policies = buildDeployRolePolicies(stagingConfig, ["aws:ec2/vpc:Vpc"], TEST_STATE_BACKEND);
    const allowed = listDeployRoleStatements(policies).filter(({ Effect }) => Effect === "Allow");
    const actions = new Set(allowed.flatMap(({ Action }) => Action));
    expect(actions.has("ec2:CreateVpc")).toBe(true);
    expect([...actions].filter((action) => /^(?:rds|iam|secretsmanager|elasticloadbalancing):/.test(action))).toEqual(
      [],
    );
    expect(actions.has("ec2:RunInstances")).toBe(false);
  });

  it("can't be created for an unknown type", () => {
    expect(() => buildDeployRolePolicies(stagingConfig, ["aws:rds/cluster:Cluster"], TEST_STATE_BACKEND)).toThrow(
      "aws:rds/cluster:Cluster",
    );
  });
});

/** With its own tags, a request can make a tag condition true. That must not extend to the resource that the new one is created in. */
it("a tag in a request never replaces one on a resource", () => {
  const grants = listDeployRoleStatements(
    buildDeployRolePolicies(prodConfig, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND),
  ).filter(({ Sid }) => Sid.startsWith("Make"));
  expect(grants.length).toBe(5);
  for (const { Action, Resource } of grants) {
    const named = [Resource].flat().map((arn) => arn.split(":")[5]?.split("/")[0] ?? "");
    const around = [Action]
      .flat()
      .flatMap((action) => listAuthorizedResourceTypes(action).filter(({ keys }) => keys.includes("aws:ResourceTag")));
    expect(around.filter(({ type }) => named.includes(type)).map(({ type }) => type)).toEqual([]);
  }
});

describe("the role may never", () => {
  const ROLE = "arn:aws:iam::111122223333:role/palisade-prod-deploy";
  const role = (name: string) => `arn:aws:iam::111122223333:role/${name}`;

  it.each([
    ["make a user", { action: "iam:CreateUser", resource: "arn:aws:iam::111122223333:user/eve" }],
    ["make an access key", { action: "iam:CreateAccessKey", resource: "arn:aws:iam::111122223333:user/eve" }],
    ["make a role of another name", { action: "iam:CreateRole", resource: role("admin") }],
    ["change another environment's role", { action: "iam:PutRolePolicy", resource: role("palisade-staging-worker") }],
    ["attach a managed policy", { action: "iam:AttachRolePolicy", resource: role("palisade-prod-worker") }],
    ["make a managed policy", { action: "iam:CreatePolicy", resource: "arn:aws:iam::111122223333:policy/x" }],
    ["assume another role", { action: "sts:AssumeRole", resource: role("palisade-prod-worker") }],
    [
      "lift the bucket lock of a protected environment",
      {
        action: "s3:BypassGovernanceRetention",
        resource: "arn:aws:s3:::palisade-prod-audit-111122223333-eu-central-1/x",
      },
    ],
    [
      "write or replace a backup",
      { action: "s3:PutObject", resource: "arn:aws:s3:::palisade-prod-backups-111122223333-eu-central-1/etcd/x" },
    ],
    [
      "read anything but backups and records in their bucket",
      { action: "s3:GetObject", resource: "arn:aws:s3:::palisade-prod-backups-111122223333-eu-central-1/x" },
    ],
    [
      "read another environment's bucket",
      { action: "s3:GetBucketPolicy", resource: "arn:aws:s3:::palisade-staging-audit-111122223333-eu-central-1" },
    ],
    [
      "read another environment's secrets",
      {
        action: "secretsmanager:GetSecretValue",
        resource: "arn:aws:secretsmanager:eu-central-1:111122223333:secret:/palisade/staging/talos-secrets-x-AbCdEf",
      },
    ],
    [
      "delete a foreign key",
      { action: "kms:ScheduleKeyDeletion", resource: "arn:aws:kms:eu-central-1:111122223333:key/0123" },
    ],
    [
      "use a key directly",
      {
        action: "kms:Decrypt",
        resource: "arn:aws:kms:eu-central-1:111122223333:key/0123",
        context: { "aws:ResourceTag/palisade:environment": "prod" },
      },
    ],
    [
      "end a foreign instance",
      { action: "ec2:TerminateInstances", resource: "arn:aws:ec2:eu-central-1:111122223333:instance/i-0123" },
    ],
  ] satisfies readonly (readonly [string, SimulatedRequest])[])("%s", (_, request) => {
    expect(simulateDeployRoleRequest(request)).toBe("not allowed");
  });

  it.each([
    "iam:PutRolePolicy",
    "iam:AttachRolePolicy",
    "iam:UpdateAssumeRolePolicy",
    "iam:DeleteRolePermissionsBoundary",
    "iam:PassRole",
  ])("%s on itself, whatever other policies it has", (action) => {
    expect(simulateDeployRoleRequest({ action, resource: ROLE })).toBe("denied");
    const own = role("ci/deployer");
    const config = { ...prodConfig, account: { ...prodConfig.account, deployRoleArns: [own] } };
    expect(simulateDeployRoleRequest({ action, resource: own }, config)).toBe("denied");
  });

  it("change its own policies, or the keys of its state and configuration, even if they carried its tag", () => {
    const policy = "arn:aws:iam::111122223333:policy/palisade-prod-deploy-roles";
    expect(simulateDeployRoleRequest({ action: "iam:CreatePolicyVersion", resource: policy })).toBe("denied");
    for (const resource of [TEST_STATE_BACKEND.stateKeyArn, TEST_STATE_BACKEND.configKeyArn]) {
      const context = { "aws:ResourceTag/palisade:environment": "prod" };
      expect(simulateDeployRoleRequest({ action: "kms:ScheduleKeyDeletion", resource, context })).toBe("denied");
      expect(simulateDeployRoleRequest({ action: "kms:TagResource", resource, context })).toBe("denied");
    }
  });

  it("give a resource to another environment, or remove the tag that says who owns it", () => {
    const tag = (action: string, value: string, keys: readonly string[]) =>
      simulateDeployRoleRequest({
        action,
        resource: "arn:aws:ec2:eu-central-1:111122223333:subnet/subnet-0123",
        context: {
          "aws:ResourceTag/palisade:environment": "prod",
          ...(value === "" ? {} : { "aws:RequestTag/palisade:environment": value }),
          "aws:TagKeys": keys,
        },
      });
    expect(tag("ec2:CreateTags", "prod", ["palisade:environment"])).toBe("allowed");
    expect(tag("ec2:CreateTags", "staging", ["palisade:environment"])).toBe("not allowed");
    expect(tag("ec2:DeleteTags", "", ["owner"])).toBe("allowed");
    expect(tag("ec2:DeleteTags", "", ["owner", "palisade:environment"])).toBe("not allowed");
  });

  it("delete a network interface of another environment, though it deletes those that Lambda leaves, which have no tag", () => {
    const remove = (context: SimulatedRequest["context"]) =>
      simulateDeployRoleRequest({
        action: "ec2:DeleteNetworkInterface",
        resource: "arn:aws:ec2:eu-central-1:111122223333:network-interface/eni-0123",
        ...(context === undefined ? {} : { context }),
      });
    expect(remove({ "aws:ResourceTag/palisade:environment": "staging" })).toBe("not allowed");
    expect(remove({})).toBe("allowed");
  });

  it.each([
    ["ec2:DeleteTags", "arn:aws:ec2:eu-central-1:111122223333:subnet/subnet-0123"],
    ["kms:UntagResource", "arn:aws:kms:eu-central-1:111122223333:key/0123"],
    [
      "autoscaling:DeleteTags",
      "arn:aws:autoscaling:eu-central-1:111122223333:autoScalingGroup:0:autoScalingGroupName/palisade-prod-x",
    ],
  ])("%s without naming tags, which removes all of them", (action, resource) => {
    const context = { "aws:ResourceTag/palisade:environment": "prod" };
    expect(simulateDeployRoleRequest({ action, resource, context })).toBe("not allowed");
    expect(simulateDeployRoleRequest({ action, resource, context: { ...context, "aws:TagKeys": ["owner"] } })).toBe(
      "allowed",
    );
  });
});

describe("instances are launched from", () => {
  const launch = (resource: string, context: SimulatedRequest["context"] = {}, config = prodConfig) =>
    simulateDeployRoleRequest(
      { action: "ec2:RunInstances", resource: `arn:aws:ec2:eu-central-1::${resource}`, context },
      config,
    );

  const byOwner = (owner: string) => ({
    ...prodConfig,
    talos: { ...prodConfig.talos, image: { owner, name: "talos" } },
    access: { ...prodConfig.access, bastion: undefined },
  });
  const mine = { "ec2:Owner": "111122223333", "ec2:Public": "false" };

  // Auto Scaling checks the caller's permissions for a launch template with a dry run.
  it("the private image of a pool", () => {
    const shared = { "ec2:Owner": "444455556666", "ec2:Public": "false" };
    const withImage = (image: object) => ({ ...prodConfig, workers: [{ image }] }) as unknown as StackConfig;
    expect(launch("image/ami-0abc", shared)).toBe("not allowed");
    expect(launch("image/ami-0abc", shared, withImage({ id: "ami-0abc" }))).toBe("allowed");
    expect(launch("image/ami-0abc", shared, withImage({ owner: "444455556666", name: "gpu" }))).toBe("allowed");
  });

  it.each(["image/ami-0abc", "snapshot/snap-0abc"])("%s of this account only with the environment's tag", (source) => {
    const tagged = (value: string) => ({ ...mine, "aws:ResourceTag/palisade:environment": value });
    for (const config of [prodConfig, byOwner("111122223333")]) {
      expect(launch(source, mine, config)).toBe("not allowed");
      expect(launch(source, tagged("staging"), config)).toBe("not allowed");
      expect(launch(source, tagged("prod"), config)).toBe("allowed");
    }
  });

  it("an image of another account that is public, or whose owner the configuration names", () => {
    const shared = { "ec2:Owner": "999988887777", "ec2:Public": "false" };
    expect(launch("image/ami-0abc", { "ec2:Owner": "amazon", "ec2:Public": "true" })).toBe("allowed");
    expect(launch("image/ami-0abc", shared)).toBe("not allowed");
    expect(launch("image/ami-0abc", shared, byOwner("999988887777"))).toBe("allowed");
    // AWS doesn't say which snapshots are public.
    expect(launch("snapshot/snap-0abc", { "ec2:Owner": "999988887777" })).toBe("allowed");
  });

  it("an image of this account that the configuration names by ID, and no other", () => {
    const named = "ami-0f1e2d3c4b5a69788";
    const config = { ...prodConfig, talos: { ...prodConfig.talos, image: { id: named } } };
    expect(launch(`image/${named}`, mine, config)).toBe("allowed");
    expect(launch("image/ami-0aaaaaaaaaaaaaaaa", mine, config)).toBe("not allowed");
  });
});

describe("roles can be passed", () => {
  it.each(CONFIGS)("only to the service that they trust, unless it may not name itself: $environment", (config) => {
    // Pods and people assume their roles themselves: nobody passes them.
    for (const { arn, key, trust } of planRoles(config).filter((role) => !/^(?:pod|talos)-/.test(role.key))) {
      const [principal] = trust.Statement.map(({ Principal }) => Principal);
      const service = typeof principal === "object" ? String(principal["Service"]) : "";
      const pass = (to?: string) =>
        simulateDeployRoleRequest(
          { action: "iam:PassRole", resource: arn, context: to === undefined ? {} : { "iam:PassedToService": to } },
          config,
        );
      const otherwise = ["flow-logs", "volume-snapshots"].includes(key) ? "allowed" : "not allowed";
      expect([key, pass(service)]).toEqual([key, "allowed"]);
      expect([key, pass(), pass("codebuild.amazonaws.com")]).toEqual([key, otherwise, otherwise]);
    }
  });

  it("except the deploy role, which can't be passed", () => {
    for (const config of CONFIGS) {
      for (const resource of listDeployRoleArns(config)) {
        expect(
          simulateDeployRoleRequest(
            { action: "iam:PassRole", resource, context: { "iam:PassedToService": "ec2.amazonaws.com" } },
            config,
          ),
        ).toBe("denied");
      }
    }
  });
});

it("the role can invoke reconcile with the provider's default qualifier, and without one as commands do", () => {
  const reconcile = "arn:aws:lambda:eu-central-1:111122223333:function:palisade-prod-reconcile";
  for (const resource of [`${reconcile}:$LATEST`, reconcile])
    expect(simulateDeployRoleRequest({ action: "lambda:InvokeFunction", resource })).toBe("allowed");
});
