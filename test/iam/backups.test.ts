/** Who can write, read and destroy backups, according to iam-simulate. */
import { validateResourcePolicy } from "@cloud-copilot/iam-policy";
import { buildSecondAccountTemplate } from "../../model/backups/second-account-template";
import { buildPermissionsBoundary } from "../../model/deploy-role/boundary";
import { buildDeployRolePolicies } from "../../model/deploy-role/policies";
import { buildPlan } from "../../model/plan";
import { TEST_STATE_BACKEND } from "../support/model/deploy-role/backend";
import { ALL_RESOURCE_TYPES, listDeployRoleStatements } from "../support/model/deploy-role/decision";
import { prodConfig } from "../support/model/environments";
import { type SimulatedPolicyDocument, simulatePolicySet } from "../support/model/iam-evaluator";

const [FIRST, SECOND, REGION] = [prodConfig.account.id, "777788889999", "eu-north-1"];
const keyArn = `arn:aws:kms:${REGION}:${SECOND}:key/1234abcd-12ab-34cd-56ef-1234567890ab`;
const config = { ...prodConfig, backups: prodConfig.backups && { ...prodConfig.backups, secondAccount: { keyArn } } };
const { storage, roles, keys } = buildPlan(config);
const COPY = storage.secondAccount?.bucket.arn ?? "";
const FILE = "etcd/recent/20260101T000000Z-0000/manifest.json";

const { Resources } = JSON.parse(
  JSON.stringify(buildSecondAccountTemplate(config)),
  (_, value: Record<string, string>) =>
    value["Fn::Sub"]?.replace(/\$\{AWS::AccountId\}/, SECOND).replace(/\$\{AWS::Region\}/, REGION) ?? value,
) as {
  readonly Resources: Record<
    "Key" | "BucketPolicy",
    { readonly Properties: Record<"KeyPolicy" | "PolicyDocument", SimulatedPolicyDocument> }
  >;
};
const [keyPolicy, copyPolicy] = [Resources.Key.Properties.KeyPolicy, Resources.BucketPolicy.Properties.PolicyDocument];
const buckets = [
  ...storage.buckets.filter(({ key }) => key === "backups"),
  ...storage.replicas.map(({ bucket }) => bucket),
];
const [HOME, REPLICA] = buckets.map(({ arn }) => arn);

interface Caller {
  readonly role: string;
  readonly account?: string;
  /** With its planned policies and boundary. By default it has given itself every permission. */
  readonly isPlanned?: true;
}

/** Returns those of the actions that are allowed. */
function listAllowed({ role, account = FIRST, isPlanned }: Caller, actions: string, resource: string): string {
  const principal = `arn:aws:iam::${account}:role/palisade-prod-${role}`;
  const own = buckets.find(({ arn }) => resource === arn || resource.startsWith(`${arn}/`));
  const context = {
    "aws:PrincipalArn": principal,
    "aws:PrincipalAccount": account,
    "aws:SecureTransport": "true",
    "kms:ViaService": `s3.${REGION}.amazonaws.com`,
    "kms:EncryptionContext:aws:s3:arn": COPY,
  };
  const planned = roles.find(({ key }) => key === role)?.policies.flatMap(({ document }) => document.Statement) ?? [];
  const policies = {
    identity: { Statement: isPlanned ? planned : [{ Effect: "Allow", Action: "*", Resource: "*" } as const] },
    boundary: isPlanned && buildPermissionsBoundary(config).document,
    resource: own?.policy ?? (resource === keyArn ? keyPolicy : copyPolicy),
  };
  const request = { principal, resource, context, accountId: own ? FIRST : SECOND };
  return actions
    .split(" ")
    .filter(
      (name) => simulatePolicySet({ ...request, action: `${resource.split(":")[2]}:${name}` }, policies) === "allowed",
    )
    .join(" ");
}

it.each([
  [HOME, "etcd-backup"],
  [REPLICA, "backup-replication"],
  [COPY, "backup-replication"],
])("only the named writer can add a backup to %s", (bucket, writer) => {
  const callers = ["administrator", "deploy", ...roles.map(({ key }) => key)];
  expect(callers.filter((role) => listAllowed({ role }, "PutObject ReplicateObject", `${bucket}/${FILE}`))).toEqual([
    writer,
  ]);
});

it.each(["deploy", "administrator", "backup-replication"])(
  "%s cannot alter or read the second account's copy",
  (role) => {
    for (const [resource, actions] of [
      [
        COPY,
        "DeleteBucket DeleteBucketPolicy PutBucketPolicy PutBucketVersioning PutLifecycleConfiguration PutBucketObjectLockConfiguration PutEncryptionConfiguration PutBucketOwnershipControls",
      ],
      [
        `${COPY}/${FILE}`,
        "GetObject GetObjectVersion PutObject DeleteObject DeleteObjectVersion ReplicateDelete PutObjectRetention BypassGovernanceRetention",
      ],
      [keyArn, "ScheduleKeyDeletion DisableKey PutKeyPolicy CreateGrant"],
    ] as const)
      expect(listAllowed({ role }, actions, resource)).toBe("");
  },
);

const copies = [
  { region: config.account.region, arn: `${HOME}`, key: keys.find(({ purpose }) => purpose === "backups") },
  ...storage.replicas.map(({ region, bucket, key }) => ({ region, arn: bucket.arn, key })),
];

it.each(copies)("an administrator can read and decrypt the backups in $region, as a failover does", (copy) => {
  const administrator = { role: "administrator" };
  expect(listAllowed(administrator, "ListBucket ListBucketVersions", copy.arn)).toBe("ListBucket ListBucketVersions");
  expect(listAllowed(administrator, "GetObject GetObjectVersion", `${copy.arn}/${FILE}`)).toBe(
    "GetObject GetObjectVersion",
  );
  const principal = `arn:aws:iam::${FIRST}:user/on-call`;
  const identity = { Statement: [{ Effect: "Allow", Action: "*", Resource: "*" } as const] };
  const decisions = [`s3.${copy.region}.amazonaws.com`, "none"].map((service) => {
    const context = {
      "aws:PrincipalArn": principal,
      "kms:CallerAccount": FIRST,
      "kms:ViaService": service,
      "kms:EncryptionContext:aws:s3:arn": copy.arn,
    };
    const resource = `arn:aws:kms:${copy.region}:${FIRST}:key/backups`;
    const request = { principal, action: "kms:Decrypt", resource, context, accountId: FIRST };
    return simulatePolicySet(request, { identity, resource: copy.key?.policy });
  });
  expect(decisions).toEqual(["allowed", "not allowed"]);
});

describe("the file keys of snapshots", () => {
  const FILE_KEY = { "kms:EncryptionContext:purpose": "restore-test" };
  const THROUGH_S3 = {
    "kms:ViaService": `s3.${config.account.region}.amazonaws.com`,
    "kms:EncryptionContext:aws:s3:arn": `${HOME}`,
  };
  const CALLERS = ["administrator", "deploy", "standby-deploy", ...roles.map(({ key }) => key)];
  const ALLOW_ALL = { Statement: [{ Effect: "Allow", Action: "*", Resource: "*" } as const] };
  const deploy = listDeployRoleStatements(buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND));

  function getPlannedPolicies(role: string) {
    const own = roles.find(({ key }) => key === role)?.policies.flatMap(({ document }) => document.Statement);
    if (own !== undefined) return { identity: { Statement: own }, boundary: buildPermissionsBoundary(config).document };
    return { identity: role === "deploy" ? { Statement: deploy } : ALLOW_ALL };
  }

  /** Lists who may use a key. Unless `isPlanned`, each role has given itself every permission. */
  function listUsers(action: string, request: object, isPlanned: boolean, copy = copies[0]): readonly string[] {
    return CALLERS.filter((role) => {
      const principal = `arn:aws:iam::${FIRST}:role/palisade-prod-${role}`;
      const context = {
        "aws:PrincipalArn": principal,
        "aws:ResourceTag/palisade:environment": "prod",
        "kms:CallerAccount": FIRST,
        "kms:ResourceAliases": ["alias/palisade-prod-backups"],
        ...request,
      };
      const resource = `arn:aws:kms:${copy?.region}:${FIRST}:key/backups`;
      const policies = {
        ...(isPlanned ? getPlannedPolicies(role) : { identity: ALLOW_ALL }),
        resource: copy?.key?.policy,
      };
      return simulatePolicySet({ principal, action, resource, context, accountId: FIRST }, policies) === "allowed";
    });
  }

  it("only the deploy role and the restore test may decrypt a file key", () => {
    for (const isPlanned of [true, false])
      expect(listUsers("kms:Decrypt", FILE_KEY, isPlanned)).toEqual(["deploy", "restore-test"]);
  });

  it("every deploy role may, whatever release wrote its own policies", () => {
    const deployRoleArns = ["platform", "pipeline"].map((name) => `arn:aws:iam::${FIRST}:role/${name}`);
    const plan = buildPlan({ ...config, account: { ...config.account, deployRoleArns } });
    const resource = plan.keys.find(({ purpose }) => purpose === "backups")?.policy;
    for (const principal of deployRoleArns) {
      const context = { ...FILE_KEY, "aws:PrincipalArn": principal, "kms:CallerAccount": FIRST };
      const key = `arn:aws:kms:${config.account.region}:${FIRST}:key/backups`;
      const request = { principal, action: "kms:Decrypt", resource: key, context, accountId: FIRST };
      expect(simulatePolicySet(request, { identity: { Statement: deploy }, resource })).toBe("allowed");
    }
  });

  it("only the backup function may encrypt one", () => {
    for (const isPlanned of [true, false])
      expect(listUsers("kms:Encrypt", FILE_KEY, isPlanned)).toEqual(["etcd-backup"]);
  });

  it("nobody gets one in another way, or decrypts with another context", () => {
    for (const action of ["kms:ReEncryptFrom", "kms:CreateGrant"])
      expect(listUsers(action, FILE_KEY, false)).toEqual([]);
    for (const context of [{}, { "kms:EncryptionContext:purpose": "other" }])
      expect(listUsers("kms:Decrypt", context, false)).toEqual([]);
    expect(listUsers("kms:Decrypt", FILE_KEY, false, copies[1])).toEqual([]);
  });

  it("backups, replication and restores still use the key through S3", () => {
    expect(listUsers("kms:GenerateDataKey", THROUGH_S3, true)).toContain("etcd-backup");
    expect(listUsers("kms:Decrypt", THROUGH_S3, true)).toEqual(
      expect.arrayContaining(["administrator", "deploy", "etcd-backup", "restore-test", "backup-replication"]),
    );
  });
});

it("the backup function cannot read or delete backups", () => {
  const actions = "PutObject GetObject GetObjectVersion DeleteObject DeleteObjectVersion";
  expect(listAllowed({ role: "etcd-backup", isPlanned: true }, actions, `${HOME}/${FILE}`)).toBe("PutObject");
});

it("no role can bypass the lock", () => {
  for (const { arn } of buckets)
    expect(listAllowed({ role: "administrator" }, "BypassGovernanceRetention", `${arn}/${FILE}`)).toBe("");
});

it.each([
  ["backup-replication", "ReplicateObject ReplicateTags", `${COPY}/${FILE}`],
  ["backup-replication", "Decrypt Encrypt GenerateDataKey", keyArn],
  ["restore-test", "GetObjectVersion", `${HOME}/${FILE}`],
  ["restore-test", "PutObject", `${HOME}/etcd/restore-test.json`],
])("%s can %s within its boundary", (role, actions, resource) => {
  expect(listAllowed({ role, isPlanned: true }, actions, resource)).toBe(actions);
});

it("the second account can read its copy, and cannot add or delete versions", () => {
  const owner = { role: "administrator", account: SECOND };
  expect(listAllowed(owner, "ListBucketVersions", COPY)).toBe("ListBucketVersions");
  expect(listAllowed(owner, "Decrypt", keyArn)).toBe("Decrypt");
  expect(listAllowed(owner, "GetObjectVersion PutObject DeleteObjectVersion", `${COPY}/${FILE}`)).toBe(
    "GetObjectVersion",
  );
  expect([keyPolicy, copyPolicy].flatMap((document) => validateResourcePolicy(document))).toEqual([]);
});
