/** Keys, secrets, roles and who may use them. */

import { type FixtureProperties, UNKNOWN_STRING } from "../../support/policy/fixture";
import { createIamPolicyJson, createTestRoleArn } from "../../support/policy/policy-documents";
import type { EditableState } from "../../support/policy/recorded-states";
import { getLogicalResourceName } from "../../support/stack/recorded-environment";
import type { Mutation } from "./mutation";
import { TRUSTED_RESOURCES_POLICY } from "./trusted-resources";

const ROLE = "aws:iam/role:Role";
const BUCKET_POLICY = "aws:s3/bucketPolicy:BucketPolicy";
const KEY = "aws:kms/key:Key";
const SECRET_POLICY = "aws:secretsmanager/secretPolicy:SecretPolicy";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
const CA_READERS_POLICY = "authority-must-be-read-by-named-roles-only";
const WORKERS = "workers-must-not-have-the-rights-of-control-planes";
const TOPIC = "aws:sns/topic:Topic";
const TOPIC_POLICY = "aws:sns/topicPolicy:TopicPolicy";

/** The one account that the stack's provider admits. */
function accountOf(draft: EditableState): string {
  const [account = ""] = JSON.parse(
    String(draft.first("pulumi:providers:aws").inputs["allowedAccountIds"]),
  ) as string[];
  return account;
}

function startAsControlPlanes(draft: EditableState): readonly string[] {
  const target = draft.first(TEMPLATE);
  const profile = draft.first("aws:iam/instanceProfile:InstanceProfile", { "palisade:role": "control-plane" });
  draft.change(
    target,
    { iamInstanceProfile: { name: profile.id ?? UNKNOWN_STRING } },
    { propertyDependencies: { ...target.propertyDependencies, iamInstanceProfile: [profile.urn] } },
  );
  return [`${WORKERS} ${getLogicalResourceName(target)}: shares its IAM role with the control plane nodes`];
}

const WIDENED =
  "roles-of-the-cluster-must-not-be-widened added: changes the permissions of Palisade's role roles-worker";

export const IDENTITY_MUTATIONS: readonly Mutation[] = [
  {
    rule: "permissions-must-be-named",
    change: "a role that may give itself every right",
    apply: (draft) => {
      const target = draft.first(ROLE, { "palisade:role": "worker" });
      const actions = ["iam:AttachRolePolicy", "iam:PutRolePolicy"];
      const policy = createIamPolicyJson({ Action: actions, Resource: "arn:aws:iam::*:role/*" });
      draft.add("aws:iam/rolePolicy:RolePolicy", "added", { policy }, { role: target });
      return [
        `permissions-must-be-named added: policy allows ${actions.join(", ")} on any IAM identity, which allows privilege escalation`,
        WIDENED,
      ];
    },
  },
  {
    rule: "permissions-must-be-named",
    change: "every bucket for workers, by a policy of AWS",
    apply: (draft) => {
      const target = draft.first(ROLE, { "palisade:role": "worker" });
      const policyArn = "arn:aws:iam::aws:policy/AmazonS3FullAccess";
      draft.add("aws:iam/rolePolicyAttachment:RolePolicyAttachment", "added", { policyArn }, { role: target });
      const trusted = `${TRUSTED_RESOURCES_POLICY} added: the AWS managed policy AmazonS3FullAccess allows s3:PutObject, s3:PutBucketPolicy, s3:DeleteObject and 6 more on *, which can change the OIDC issuer's files, the OIDC issuer's bucket, Pulumi's state, and the state bucket in this or another environment, in order to assume the IAM role of any pod or run code as the deploy role`;
      return [
        "permissions-must-be-named added: policyArn has the AWS managed policy AmazonS3FullAccess, which is too broad",
        // The boundary that `bootstrap` creates keeps a role from those buckets.
        ...(target.inputs["permissionsBoundary"] === undefined ? [trusted] : []),
        WIDENED,
      ];
    },
  },
  {
    rule: "keys-must-rotate-and-be-slow-to-delete",
    change: "a key that stays as it is and goes within a week",
    apply: (draft) => {
      const target = draft.first(KEY);
      draft.change(target, { enableKeyRotation: false, deletionWindowInDays: 7 });
      return ["enableKeyRotation must be true", "deletionWindowInDays must be 30"].map(
        (text) => `keys-must-rotate-and-be-slow-to-delete ${getLogicalResourceName(target)}: ${text}`,
      );
    },
  },
  {
    rule: "key-policies-must-name-who-is-let-in",
    change: "a key for everybody who comes over TLS",
    apply: (draft) => {
      const target = draft.first(KEY);
      const Condition = { Bool: { "aws:SecureTransport": "true" } };
      draft.change(target, {
        policy: createIamPolicyJson({ Principal: "*", Action: "kms:Encrypt", Resource: "*", Condition }),
      });
      return [
        `key-policies-must-name-who-is-let-in ${getLogicalResourceName(target)}: its policy allows every principal (*) without a condition on the caller`,
      ];
    },
  },
  {
    rule: "secrets-keys-and-buckets-must-be-of-the-environment",
    change: "a role that reads the secrets of a neighbour, and backups of every environment",
    apply: (draft) => {
      const target = draft.first("aws:iam/rolePolicy:RolePolicy");
      const secret = `arn:aws:secretsmanager:eu-central-1:${accountOf(draft)}:secret:/palisade/demo/talos-secrets-*`;
      draft.change(target, {
        policy: createIamPolicyJson(
          { Action: "secretsmanager:GetSecretValue", Resource: secret },
          { Action: "s3:GetObject", Resource: "arn:aws:s3:::palisade-*-backups-*" },
        ),
      });
      return ["secret", "bucket"].map(
        (kind) =>
          `secrets-keys-and-buckets-must-be-of-the-environment ${getLogicalResourceName(target)}: policy names a ${kind} of another environment`,
      );
    },
  },
  {
    rule: "authority-must-be-read-by-named-roles-only",
    change: "the bundle for whoever IAM lets read it",
    apply: (draft) => {
      const target = draft.first(SECRET_POLICY);
      const { Statement } = JSON.parse(String(target.inputs["policy"])) as {
        readonly Statement: readonly FixtureProperties[];
      };
      const others = Statement.filter(({ Sid }) => Sid !== "NamedReadersOnly");
      draft.change(target, { policy: createIamPolicyJson(...others) });
      return [
        `${CA_READERS_POLICY} ${getLogicalResourceName(target)}: holds a CA's private key, so its policy must deny reading to all principals except named roles (aws:PrincipalArn)`,
      ];
    },
  },
  {
    rule: "authority-must-be-read-by-named-roles-only",
    change: "the bundle's key with the policy that AWS gives a key",
    apply: (draft) => {
      const target = draft.first(KEY);
      draft.change(target, {
        policy: createIamPolicyJson({ Principal: { AWS: accountOf(draft) }, Action: "kms:*", Resource: "*" }),
      });
      return [
        `${CA_READERS_POLICY} node-secrets-bundle: its KMS key ${getLogicalResourceName(target)} lets principals other than named roles decrypt`,
      ];
    },
  },
  {
    rule: "workers-must-not-have-the-rights-of-control-planes",
    change: "workers that start with the control planes' profile",
    apply: startAsControlPlanes,
  },
  {
    rule: "workers-must-not-have-the-rights-of-control-planes",
    change: "workers that may read the environment's secrets",
    apply: (draft) => {
      const { resources } = draft.state.deployment;
      const target = resources.find((one) => getLogicalResourceName(one) === "roles-worker-node-secrets");
      if (target === undefined) throw new Error("the recorded stack has no policy of workers");
      draft.change(target, { policy: createIamPolicyJson({ Action: "secretsmanager:GetSecretValue", Resource: "*" }) });
      return [
        "permissions-must-be-named roles-worker-node-secrets: policy allows secretsmanager:GetSecretValue on every resource, so it can read every secret",
        ...resources
          .filter(({ type }) => type === TEMPLATE)
          .map(
            (pool) =>
              `${WORKERS} ${getLogicalResourceName(pool)}: the instance role roles-worker can read a secret that holds the private key of a cluster CA`,
          ),
      ];
    },
  },
  {
    rule: "identities-must-be-roles",
    change: "a user with an access key",
    apply: (draft) => {
      draft.add("aws:iam/user:User", "robot", { name: "robot" }, {});
      draft.add("aws:iam/accessKey:AccessKey", "robot-key", { user: "robot" }, {});
      return [
        "identities-must-be-roles robot: is an IAM user, whose credentials are long-lived",
        "identities-must-be-roles robot-key: is an IAM access key, which never expires",
      ];
    },
  },
  {
    rule: "trust-must-name-who-and-when",
    change: "the workers' role for whoever IAM lets",
    apply: (draft) => {
      const target = draft.first(ROLE, { "palisade:role": "worker" });
      const Principal = { AWS: accountOf(draft) };
      draft.change(target, { assumeRolePolicy: createIamPolicyJson({ Principal, Action: "sts:AssumeRole" }) });
      return [
        `trust-must-name-who-and-when ${getLogicalResourceName(target)}: assumeRolePolicy trusts a whole AWS account, without a condition on the caller`,
      ];
    },
  },
  {
    rule: "trust-in-other-accounts-must-need-an-external-id",
    change: "a role of another account in the place of a service",
    apply: (draft) => {
      const target = draft.first(ROLE, { "palisade:role": "worker" });
      const Principal = { AWS: createTestRoleArn("guest", "999999999999") };
      draft.change(target, { assumeRolePolicy: createIamPolicyJson({ Principal, Action: "sts:AssumeRole" }) });
      return [
        `trust-in-other-accounts-must-need-an-external-id ${getLogicalResourceName(target)}: assumeRolePolicy allows another account without an external id`,
      ];
    },
  },
  {
    rule: "provider-must-admit-one-account",
    change: "credentials of another account, too",
    apply: (draft) => {
      const target = draft.first("pulumi:providers:aws");
      draft.change(target, { allowedAccountIds: JSON.stringify([accountOf(draft), "999999999999"]) });
      return [
        `provider-must-admit-one-account ${getLogicalResourceName(target)}: allowedAccountIds must list exactly one AWS account`,
      ];
    },
  },
  {
    rule: "environments-must-have-a-stack-and-network-each",
    change: "outputs of the development environment",
    apply: (draft) => {
      draft.add("pulumi:pulumi:StackReference", "neighbour", { name: "example/palisade/dev" }, {});
      return ["environments-must-have-a-stack-and-network-each neighbour: reads the state of another environment, dev"];
    },
  },
  {
    rule: "data-must-refuse-plain-text-and-other-accounts",
    change: "a bucket whose policy only allows",
    apply: (draft) => {
      const target = draft.first(BUCKET_POLICY);
      const Principal = { Service: "cloudtrail.amazonaws.com" };
      draft.change(target, { policy: createIamPolicyJson({ Principal, Action: "s3:PutObject", Resource: "*" }) });
      return [
        "all requests without TLS (aws:SecureTransport)",
        "all requests from other accounts (aws:PrincipalAccount)",
      ].map(
        (text) =>
          `data-must-refuse-plain-text-and-other-accounts ${getLogicalResourceName(target)}: its policy must deny ${text}`,
      );
    },
  },
  {
    rule: "data-must-refuse-plain-text-and-other-accounts",
    change: "a bucket whose denials are about a folder that it has not",
    apply: (draft) => {
      const target = draft.first(BUCKET_POLICY);
      const { Statement } = JSON.parse(String(target.inputs["policy"])) as {
        readonly Statement: readonly FixtureProperties[];
      };
      const narrowed = Statement.map((one) => {
        const resources = [one["Resource"]].flat().map((name) => String(name).replace(/\/\*$/, "/nothing-here/*"));
        return one["Effect"] === "Deny" ? { ...one, Resource: resources } : one;
      });
      draft.change(target, { policy: createIamPolicyJson(...narrowed) });
      return [
        "all requests without TLS (aws:SecureTransport)",
        "all requests from other accounts (aws:PrincipalAccount)",
      ].map(
        (text) =>
          `data-must-refuse-plain-text-and-other-accounts ${getLogicalResourceName(target)}: its policy must deny ${text}`,
      );
    },
  },
  {
    rule: "functions-must-be-maintained-and-not-public",
    change: "a function on an old runtime with a URL for everybody",
    apply: (draft) => {
      draft.add("aws:lambda/function:Function", "old", { runtime: "nodejs18.x" }, {});
      draft.add("aws:lambda/functionUrl:FunctionUrl", "open", { authorizationType: "NONE" }, {});
      return [
        "functions-must-be-maintained-and-not-public old: runtime must be one that AWS maintains",
        "functions-must-be-maintained-and-not-public open: authorizationType must be AWS_IAM: the URL is open to the internet",
      ];
    },
  },
  {
    rule: "functions-must-be-encrypted-and-called-by-named-sources",
    change: "a function with variables in sight, which anybody's event rule calls",
    apply: (draft) => {
      const variables = { LICENSE_KEY: "none" };
      draft.add("aws:lambda/function:Function", "seen", { runtime: "nodejs24.x", environment: { variables } }, {});
      draft.add("aws:lambda/permission:Permission", "any-rule", { principal: "events.amazonaws.com" }, {});
      return [
        "seen: kmsKeyArn must name a key: an environment variable may hold a credential",
        "any-rule: sourceArn is missing or matches everything, so any AWS account can invoke the function through this service",
      ].map((text) => `functions-must-be-encrypted-and-called-by-named-sources ${text}`);
    },
  },
  {
    rule: "topics-and-queues-must-be-encrypted",
    change: "alarms in plain text",
    apply: (draft) => {
      const target = draft.first(TOPIC);
      draft.change(target, { kmsMasterKeyId: undefined });
      return [`topics-and-queues-must-be-encrypted ${getLogicalResourceName(target)}: kmsMasterKeyId must name a key`];
    },
  },
  {
    rule: "topics-and-queues-must-not-be-public",
    change: "alarms that anybody may read",
    apply: (draft) => {
      const target = draft.first(TOPIC_POLICY);
      const alarms = { Principal: { Service: "events.amazonaws.com" }, Action: "sns:Publish", Resource: "*" };
      const open = { Principal: { AWS: "*" }, Action: "sns:Subscribe", Resource: "*" };
      draft.change(target, { policy: createIamPolicyJson(alarms, open) });
      return [
        `topics-and-queues-must-not-be-public ${getLogicalResourceName(target)}: policy allows every principal (*) without a condition on the caller`,
      ];
    },
  },
];
