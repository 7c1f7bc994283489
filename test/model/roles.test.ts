import type { StackConfig } from "../../config/schema/schema";
import type { IamRoleShortName } from "../../model/arns";
import { getAutoScalingRoleArn } from "../../model/arns";
import { NODE_SECRET_READ_ACTIONS } from "../../model/iam/role-policies";
import { planRoles, type RolePlan } from "../../model/iam/roles";
import { disposableConfig, forwardingConfig, prodConfig, stagingConfig } from "../support/model/environments";
import { type IamDecision, type SimulatedRequest, simulateSinglePolicy } from "../support/model/iam-evaluator";
import { UNSCOPED_ACTIONS } from "../support/model/unscoped-actions";

const worker = { name: "general", instanceType: "m7i.large", spot: 0, size: 1, min: 1, max: 3, labels: {}, taints: [] };
/** With every role: its pools change their size, and its applications have certificates and images in ECR. */
const busy: StackConfig = {
  ...prodConfig,
  workers: [{ ...worker, volume: prodConfig.controlPlane.volume }],
  applications: {
    exposure: "internet",
    cidrs: [],
    images: ["111122223333.dkr.ecr.eu-central-1.amazonaws.com/shop/"],
    pool: "general",
    domain: "apps.example.com",
    hostedZoneId: "Z0123456789ABCDEFGHIJ",
  },
};
const configs = [stagingConfig, prodConfig, disposableConfig, busy];

function roleOf(key: IamRoleShortName, config = prodConfig): RolePlan {
  const role = planRoles(config).find((plan) => plan.key === key);
  if (role === undefined) throw new Error(`no role ${key}`);
  return role;
}

/** Evaluates all inline policies of the role: a deny in one overrides an allow in another. */
function may(key: IamRoleShortName, request: SimulatedRequest): IamDecision {
  return simulateSinglePolicy(
    { Statement: roleOf(key).policies.flatMap((policy) => policy.document.Statement) },
    request,
  );
}

describe("planRoles", () => {
  it("plans only the roles that the configuration uses", () => {
    expect(planRoles(stagingConfig).map((role) => role.key)).toEqual([
      "control-plane",
      "worker",
      "bastion",
      "flow-logs",
      "trail",
      "provisioning",
      "etcd-backup",
      "restore-test",
      "volume-snapshots",
      "certificate-monitor",
      "talosconfig",
      "talos-admin",
      "talos-operator",
      "talos-reader",
      "pod-logs",
      "pod-log-forwarder-worker",
      "pod-volumes",
    ]);
    expect(planRoles(prodConfig).map((role) => role.key)).toContain("backup-replication");
    expect(planRoles(disposableConfig).map((role) => role.key)).toEqual([
      "control-plane",
      "worker",
      "flow-logs",
      "provisioning",
      "etcd-backup",
      "restore-test",
      "volume-snapshots",
      "certificate-monitor",
      "talosconfig",
      "talos-admin",
      "talos-operator",
      "talos-reader",
      "pod-logs",
      "pod-log-forwarder-worker",
      "pod-volumes",
    ]);
    expect(planRoles(busy).map((role) => role.key)).toEqual(
      expect.arrayContaining(["pod-autoscaler", "pod-certificates"]),
    );
  });

  it("keeps names within IAM's 64 characters for long environment names", () => {
    const config = { ...prodConfig, environment: "e".repeat(18) };
    const names = [
      ...planRoles(config).map((role) => role.name),
      getAutoScalingRoleArn(config).split("/").at(-1) ?? "",
    ];
    expect(names.filter((name) => name.length > 64 || name.length === 0)).toEqual([]);
  });

  it("writes trust policies without Resource, which IAM rejects", () => {
    const statements = configs.flatMap((config) => planRoles(config).flatMap((role) => role.trust.Statement));
    expect(statements.filter((statement) => "Resource" in statement)).toEqual([]);
    expect([...new Set(statements.flatMap((statement) => statement.Action))].sort()).toEqual([
      "sts:AssumeRole",
      "sts:AssumeRoleWithWebIdentity",
      "sts:SetSourceIdentity",
    ]);
  });

  it("allows an action on all resources only if AWS can't limit it", () => {
    const allows = configs
      .flatMap((config) => planRoles(config).flatMap((role) => role.policies))
      .flatMap((policy) => policy.document.Statement)
      .filter((statement) => statement.Effect === "Allow");
    const unscoped = allows
      .filter((statement) => [statement.Resource].flat().includes("*"))
      .flatMap((statement) => statement.Action);
    expect([...new Set(unscoped)].sort()).toEqual(Object.keys(UNSCOPED_ACTIONS).sort());
    expect(allows.flatMap((statement) => statement.Action).filter((action) => action.includes("*"))).toEqual([]);
  });

  it("gives instance profiles to instance roles only", () => {
    const profiles = planRoles(prodConfig).flatMap((role) => role.instanceProfile ?? []);
    expect(profiles).toEqual(["palisade-prod-control-plane", "palisade-prod-worker", "palisade-prod-bastion"]);
  });
});

describe("instance roles", () => {
  it.each(NODE_SECRET_READ_ACTIONS)("are denied %s, whatever is attached later", (action) => {
    expect(may("control-plane", { action, resource: "*" })).toBe("denied");
    expect(may("worker", { action, resource: "*" })).toBe("denied");
    expect(may("bastion", { action, resource: "*" })).toBe("denied");
  });

  it("let control planes read what the cloud controller reads, and workers nothing", () => {
    const read = { action: "ec2:DescribeInstances", resource: "*" };
    expect(may("control-plane", read)).toBe("allowed");
    expect(may("worker", read)).toBe("not allowed");
    expect(may("control-plane", { action: "ec2:TerminateInstances", resource: "*" })).toBe("not allowed");
  });
});

describe("bastion role", () => {
  it("registers with SSM and carries sessions, but reads no parameter", () => {
    for (const action of Object.keys(UNSCOPED_ACTIONS).filter((name) => name.startsWith("ssm"))) {
      expect([action, may("bastion", { action, resource: "*" })]).toEqual([action, "allowed"]);
    }
    expect(may("bastion", { action: "ssm:GetParameter", resource: "*" })).toBe("not allowed");
  });

  it("writes to this environment's session log and no other", () => {
    const group = "arn:aws:logs:eu-central-1:111122223333:log-group:/palisade/prod/sessions:log-stream:s";
    const write = (resource: string) => may("bastion", { action: "logs:PutLogEvents", resource });
    expect(write(group)).toBe("allowed");
    expect(write(group.replace("sessions", "trail"))).toBe("not allowed");
    expect(write(group.replace("prod", "staging"))).toBe("not allowed");
  });

  it("decrypts with the key behind the logs alias, within a session", () => {
    const decrypt = (alias: string, session: Readonly<Record<string, string>>) =>
      may("bastion", {
        action: "kms:Decrypt",
        resource: "arn:aws:kms:eu-central-1:111122223333:key/0123",
        context: { "kms:ResourceAliases": [alias, "alias/other"], ...session },
      });
    const session = { "kms:EncryptionContext:aws:ssm:SessionId": "s-1" };
    expect(decrypt("alias/palisade-prod-logs", session)).toBe("allowed");
    expect(decrypt("alias/palisade-prod-logs", {})).toBe("not allowed");
    expect(decrypt("alias/palisade-prod-backups", session)).toBe("not allowed");
    expect(decrypt("alias/palisade-staging-logs", session)).toBe("not allowed");
  });
});

describe("the role of the function", () => {
  const at = (service: string, resource: string) => `arn:aws:${service}:eu-central-1:111122223333:${resource}`;

  it("reads the console of this environment's control planes and of no other instance", () => {
    const read = (environment: string, role: string) =>
      may("provisioning", {
        action: "ec2:GetConsoleOutput",
        resource: at("ec2", "instance/i-0123"),
        context: { "aws:ResourceTag/palisade:environment": environment, "aws:ResourceTag/palisade:role": role },
      });
    expect(read("prod", "control-plane")).toBe("allowed");
    expect(read("prod", "worker")).toBe("not allowed");
    expect(read("staging", "control-plane")).toBe("not allowed");
  });

  it("can create the record of the cluster's start once, and never overwrite or delete it", () => {
    const record = "arn:aws:s3:::palisade-prod-backups-111122223333-eu-central-1/cluster/0123.json";
    const put = (resource: string, context: Readonly<Record<string, string>>) =>
      may("provisioning", { action: "s3:PutObject", resource, context });
    const ifThereIsNone = { "s3:if-none-match": "*" };
    expect(put(record, ifThereIsNone)).toBe("allowed");
    expect(put(record, {})).toBe("not allowed");
    expect(put(record.replace("cluster/", "etcd/"), ifThereIsNone)).toBe("not allowed");
    for (const action of ["s3:DeleteObject", "s3:DeleteObjectVersion", "s3:PutObjectRetention"])
      expect([action, may("provisioning", { action, resource: record })]).toEqual([action, "not allowed"]);
  });

  it.each(["ec2:CreateNetworkInterface", "ec2:DeleteNetworkInterface", "ec2:DescribeNetworkInterfaces"])(
    "lets Lambda itself %s, and not the function's code",
    (action) => {
      const resource = action.includes("Describe") ? "*" : at("ec2", "network-interface/eni-0123");
      const byCode = { "lambda:SourceFunctionArn": at("lambda", "function:palisade-prod-reconcile") };
      expect(may("provisioning", { action, resource })).toBe("allowed");
      expect(may("provisioning", { action, resource, context: byCode })).toBe("denied");
    },
  );
});

describe("service roles", () => {
  const assume = (key: IamRoleShortName, principal: string, context: Readonly<Record<string, string>>) =>
    simulateSinglePolicy(roleOf(key).trust, { principal, action: "sts:AssumeRole", context });

  it("flow logs: assumed for this account's flow logs only", () => {
    const source = (account: string) => ({
      "aws:SourceAccount": account,
      "aws:SourceArn": `arn:aws:ec2:eu-central-1:${account}:vpc-flow-log/fl-1`,
    });
    expect(assume("flow-logs", "vpc-flow-logs.amazonaws.com", source("111122223333"))).toBe("allowed");
    expect(assume("flow-logs", "vpc-flow-logs.amazonaws.com", source("999988887777"))).toBe("not allowed");
    expect(assume("flow-logs", "ec2.amazonaws.com", source("111122223333"))).toBe("not allowed");
  });

  it("event forwarding: assumed by its rule in us-east-1, puts events on the home bus only", () => {
    const source = (rule: string) => ({
      "aws:SourceAccount": "111122223333",
      "aws:SourceArn": `arn:aws:events:us-east-1:111122223333:rule/${rule}`,
    });
    const { trust } = roleOf("event-forwarding", forwardingConfig);
    const assumeAs = (rule: string) =>
      simulateSinglePolicy(trust, {
        principal: "events.amazonaws.com",
        action: "sts:AssumeRole",
        context: source(rule),
      });
    expect(assumeAs("palisade-prod-account-sign-in-forwarding")).toBe("allowed");
    expect(assumeAs("other")).toBe("not allowed");
    const put = (bus: string) => may("event-forwarding", { action: "events:PutEvents", resource: bus });
    expect(put("arn:aws:events:eu-central-1:111122223333:event-bus/default")).toBe("allowed");
    expect(put("arn:aws:events:eu-central-1:111122223333:event-bus/other")).toBe("not allowed");
  });

  it("trail and replication: no source condition, because the services pass none when they assume the role", () => {
    expect(assume("trail", "cloudtrail.amazonaws.com", {})).toBe("allowed");
    expect(assume("backup-replication", "s3.amazonaws.com", {})).toBe("allowed");
  });

  it("replication: reads home, writes the replicas, deletes nowhere", () => {
    const home = "arn:aws:s3:::palisade-prod-backups-111122223333-eu-central-1/etcd/1.db";
    const copy = home.replace("eu-central-1", "eu-north-1");
    expect(may("backup-replication", { action: "s3:GetObjectVersionForReplication", resource: home })).toBe("allowed");
    expect(may("backup-replication", { action: "s3:ReplicateObject", resource: copy })).toBe("allowed");
    expect(may("backup-replication", { action: "s3:ReplicateObject", resource: home })).toBe("not allowed");
    expect(may("backup-replication", { action: "s3:ReplicateDelete", resource: copy })).toBe("not allowed");
  });

  it("replication: encrypts with the backups key of the replica's region, for the replica", () => {
    const encrypt = (region: string, bucketRegion: string, alias: string) =>
      may("backup-replication", {
        action: "kms:GenerateDataKey",
        resource: `arn:aws:kms:${region}:111122223333:key/0123`,
        context: {
          "kms:ViaService": `s3.${region}.amazonaws.com`,
          "kms:EncryptionContext:aws:s3:arn": `arn:aws:s3:::palisade-prod-backups-111122223333-${bucketRegion}`,
          "kms:ResourceAliases": [alias],
        },
      });
    expect(encrypt("eu-west-1", "eu-west-1", "alias/palisade-prod-backups")).toBe("allowed");
    expect(encrypt("eu-west-1", "eu-central-1", "alias/palisade-prod-backups")).toBe("not allowed");
    expect(encrypt("eu-west-1", "eu-west-1", "alias/palisade-staging-backups")).toBe("not allowed");
    expect(encrypt("eu-central-1", "eu-central-1", "alias/palisade-prod-backups")).toBe("not allowed");
  });

  it("trail delivery: CloudTrail's stream of this account and region in the trail's group", () => {
    const stream = (group: string, name: string) =>
      may("trail", {
        action: "logs:PutLogEvents",
        resource: `arn:aws:logs:eu-central-1:111122223333:log-group:/palisade/prod/${group}:log-stream:${name}`,
      });
    expect(stream("trail", "111122223333_CloudTrail_eu-central-1")).toBe("allowed");
    expect(stream("trail", "999988887777_CloudTrail_eu-central-1")).toBe("not allowed");
    expect(stream("flow-logs", "111122223333_CloudTrail_eu-central-1")).toBe("not allowed");
    expect(stream("trail", "111122223333_other")).toBe("not allowed");
  });
});

describe("roles of pods", () => {
  const issuer = "palisade-prod-issuer-111122223333-eu-central-1.s3.eu-central-1.amazonaws.com";

  it("are for one service account each", () => {
    const subjects = planRoles(busy)
      .filter(({ key }) => key.startsWith("pod-"))
      .map(({ key, trust }) => [key, trust.Statement[0]?.Condition?.["StringEquals"]?.[`${issuer}:sub`]]);
    expect(Object.fromEntries(subjects)).toEqual({
      "pod-logs": "system:serviceaccount:kube-system:log-forwarder",
      "pod-log-forwarder-worker": "system:serviceaccount:kube-system:log-forwarder-worker",
      "pod-volumes": "system:serviceaccount:kube-system:ebs-csi-controller-sa",
      "pod-autoscaler": "system:serviceaccount:kube-system:cluster-autoscaler",
      "pod-certificates": "system:serviceaccount:cert-manager:cert-manager",
    });
  });

  const does = (key: IamRoleShortName, action: string, resource: string, context: SimulatedRequest["context"] = {}) =>
    simulateSinglePolicy(
      { Statement: roleOf(key, busy).policies.flatMap((policy) => policy.document.Statement) },
      { action, resource, context },
    );

  it("let the EBS driver delete this cluster's disposable volumes and no others", () => {
    const volume = "arn:aws:ec2:eu-central-1:111122223333:volume/vol-1";
    const tag = "aws:ResourceTag/kubernetes.io/cluster/palisade-prod";
    const disposable = { "aws:ResourceTag/palisade:disposable": "true" };
    expect(does("pod-volumes", "ec2:DeleteVolume", volume, { ...disposable, [tag]: "owned" })).toBe("allowed");
    expect(does("pod-volumes", "ec2:DeleteVolume", volume, disposable)).toBe("not allowed");
  });

  it("let the autoscaler change worker groups, and read no user data", () => {
    const group = (name: string) =>
      `arn:aws:autoscaling:eu-central-1:111122223333:autoScalingGroup:1:autoScalingGroupName/${name}`;
    const scale = (name: string) => does("pod-autoscaler", "autoscaling:SetDesiredCapacity", group(name));
    expect(scale("palisade-prod-worker-general-a")).toBe("allowed");
    expect(scale("palisade-staging-worker-general-a")).toBe("not allowed");
    expect(does("pod-autoscaler", "ec2:DescribeLaunchTemplateVersions", "*")).toBe("not allowed");
  });

  it("let cert-manager write one record", () => {
    const write = (name: string) =>
      does(
        "pod-certificates",
        "route53:ChangeResourceRecordSets",
        "arn:aws:route53:::hostedzone/Z0123456789ABCDEFGHIJ",
        {
          "route53:ChangeResourceRecordSetsNormalizedRecordNames": [name],
          "route53:ChangeResourceRecordSetsRecordTypes": ["TXT"],
        },
      );
    expect(write("_acme-challenge.apps.example.com")).toBe("allowed");
    expect(write("www.example.com")).toBe("not allowed");
  });
});
