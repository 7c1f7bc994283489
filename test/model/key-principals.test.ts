/** What a key's own policy allows the roles that run Pulumi, whatever the account's IAM policies say. */
import type { PolicyDocument } from "../../model/iam/iam-document";
import { planBackupReplicaKmsKey, planKmsKeys } from "../../model/keys";
import { prodConfig } from "../support/model/environments";
import { type SimulatedRequest, simulateSinglePolicy } from "../support/model/iam-evaluator";

const ROOT = "arn:aws:iam::111122223333:root";
const OPERATOR = "arn:aws:iam::111122223333:role/operator";
const HOME = { "kms:CallerAccount": "111122223333" };

describe("the roles that run Pulumi, before a new key's tag counts for their IAM policies", () => {
  const DEPLOY = "arn:aws:iam::111122223333:role/palisade-prod-deploy";
  const throughEc2 = { ...HOME, "kms:ViaService": "ec2.eu-central-1.amazonaws.com" };
  /** Without what the account's IAM policies also have to allow. */
  const byName = (policy: PolicyDocument) => ({
    Statement: policy.Statement.map((statement) => {
      const { Principal: principal } = statement;
      if (principal === undefined || principal === "*") return statement;
      const named = Object.entries(principal).map(([kind, names]) => [
        kind,
        [names].flat().filter((name) => name !== ROOT),
      ]);
      return { ...statement, Principal: Object.fromEntries(named) as Record<string, readonly string[]> };
    }),
  });
  const keys = [...planKmsKeys(prodConfig), planBackupReplicaKmsKey(prodConfig, "eu-west-1")];

  it.each([
    "EnableKeyRotation",
    "GetKeyRotationStatus",
    "DescribeKey",
    "GetKeyPolicy",
    "ListResourceTags",
    "CreateAlias",
  ])("may %s", (name) => {
    const action = `kms:${name}`;
    const may = (principal: string) =>
      keys.map(({ policy }) => simulateSinglePolicy(byName(policy), { principal, action }));
    expect(may(DEPLOY)).toEqual(keys.map(() => "allowed"));
    expect(may(OPERATOR)).toEqual(keys.map(() => "not allowed"));
  });

  it("use the volumes key for an instance, only through EC2", () => {
    const policy = byName(
      planKmsKeys(prodConfig).find(({ purpose }) => purpose === "volumes")?.policy ?? {
        Version: "2012-10-17",
        Statement: [],
      },
    );
    const use = (principal: string, action: string, context: SimulatedRequest["context"] = throughEc2) =>
      simulateSinglePolicy(policy, { principal, action, context: { ...context, "kms:GrantIsForAWSResource": "true" } });
    expect([use(DEPLOY, "kms:GenerateDataKeyWithoutPlaintext"), use(DEPLOY, "kms:CreateGrant")]).toEqual([
      "allowed",
      "allowed",
    ]);
    expect(use(DEPLOY, "kms:Decrypt", HOME)).toBe("not allowed");
    expect(use(OPERATOR, "kms:Decrypt")).toBe("not allowed");
  });

  it("use no other key than those of volumes, their snapshots and secrets, except to open file keys", () => {
    const exceptions = ["Administration", "OpenFileKeys"];
    const used = planKmsKeys(prodConfig).filter(({ policy }) =>
      byName(policy).Statement.some(
        ({ Sid = "", Principal: to }) => !exceptions.includes(Sid) && JSON.stringify(to ?? "").includes(DEPLOY),
      ),
    );
    expect(used.map(({ purpose }) => purpose)).toEqual(["volumes", "secrets", "machine-configs", "forensics"]);
  });
});
