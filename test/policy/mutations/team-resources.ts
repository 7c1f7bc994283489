/** A team's database, with one thing wrong at a time. */
import { IAM_ROLE } from "../../../policy/stack/aws-types";
import { INGRESS_RULE_TOKEN, SECURITY_GROUP_TOKEN } from "../../support/policy/openings";
import { createIamPolicyJson, POD_TRUST_POLICY_JSON } from "../../support/policy/policy-documents";
import type { Mutation } from "./mutation";
import { CHANGES_FUNCTIONS, TRUSTED_RESOURCES_POLICY } from "./trusted-resources";

const DATABASE = "aws:rds/instance:Instance";

export const TEAM_RESOURCE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "resources-must-not-be-public",
    change: "a database with a public address",
    apply: (draft) => {
      draft.add(
        DATABASE,
        "orders",
        { deletionProtection: true, storageEncrypted: true, publiclyAccessible: true },
        {},
        { protect: true },
      );
      return ["resources-must-not-be-public orders: the value of publiclyAccessible makes the resource public"];
    },
  },
  {
    rule: "data-must-be-encrypted-at-rest",
    change: "a database with the default encryption",
    apply: (draft) => {
      draft.add(DATABASE, "orders", { deletionProtection: true }, {}, { protect: true });
      return ["data-must-be-encrypted-at-rest orders: is not encrypted at rest, because storageEncrypted is not set"];
    },
  },
  {
    rule: "resources-must-be-in-private-subnets",
    change: "a mount target in a public subnet",
    apply: (draft) => {
      const subnetId = draft.first("aws:ec2/subnet:Subnet", { "palisade:segment": "public" });
      draft.add("aws:efs/mountTarget:MountTarget", "files", {}, { subnetId });
      return [
        `resources-must-be-in-private-subnets files: subnetId has public subnets: ${subnetId.urn.split("::").at(-1)}`,
      ];
    },
  },
  {
    rule: "security-groups-must-not-admit-the-internet",
    change: "PostgreSQL for every address",
    apply: (draft) => {
      draft.add(SECURITY_GROUP_TOKEN, "orders", { description: "Orders" }, { vpcId: draft.first("aws:ec2/vpc:Vpc") });
      const rule = { description: "Clients", ipProtocol: "tcp", fromPort: 5432, toPort: 5432, cidrIpv4: "0.0.0.0/0" };
      draft.add(INGRESS_RULE_TOKEN, "clients", rule, { securityGroupId: draft.named(SECURITY_GROUP_TOKEN, "orders") });
      return ["security-groups-must-not-admit-the-internet clients: allows ingress from the internet"];
    },
  },
  {
    rule: "public-access-blocks-must-stay-on",
    change: "snapshots that may be shared with everybody",
    apply: (draft) => {
      draft.add("aws:ebs/snapshotBlockPublicAccess:SnapshotBlockPublicAccess", "sharing", { state: "unblocked" }, {});
      return ["public-access-blocks-must-stay-on sharing: the value of state turns Block Public Access off"];
    },
  },
  {
    rule: "roles-of-the-cluster-must-not-be-widened",
    change: "every bucket for the workers",
    apply: (draft) => {
      const policyArn = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess";
      const role = draft.named(IAM_ROLE, "roles-worker");
      draft.add("aws:iam/rolePolicyAttachment:RolePolicyAttachment", "reads", { policyArn }, { role });
      return [
        "roles-of-the-cluster-must-not-be-widened reads: changes the permissions of Palisade's role roles-worker",
      ];
    },
  },
  {
    rule: "pod-roles-must-name-their-resources",
    change: "a pod that may change the code of Palisade's functions",
    apply: (draft) => {
      const [Action, Resource] = ["lambda:UpdateFunctionCode", "arn:aws:lambda:*:*:function:palisade-*"];
      const policy = createIamPolicyJson({ Action, Resource });
      draft.add(
        IAM_ROLE,
        "deployer",
        { assumeRolePolicy: POD_TRUST_POLICY_JSON, inlinePolicies: [{ name: "code", policy }] },
        {},
      );
      return [
        `pod-roles-must-name-their-resources deployer: allows ${Action} on every function that Palisade creates`,
        `${TRUSTED_RESOURCES_POLICY} deployer: inlinePolicies.0.policy.Statement[0] allows ${Action} on ${Resource}, ${CHANGES_FUNCTIONS}`,
      ];
    },
  },
  {
    rule: "secret-reads-must-be-limited-to-some-secrets",
    change: "an IAM policy that reads every secret over TLS",
    apply: (draft) => {
      const Condition = { Bool: { "aws:SecureTransport": "true" } };
      const policy = createIamPolicyJson({ Action: "secretsmanager:GetSecretValue", Resource: "*", Condition });
      draft.add("aws:iam/policy:Policy", "reader", { policy }, {});
      return [
        "secret-reads-must-be-limited-to-some-secrets reader: policy allows secretsmanager:GetSecretValue on every secret, because no condition selects secrets",
      ];
    },
  },
];

/** Its rule is advisory, so network/worker-egress.environment.ts applies it. */
export const OWN_GROUP_MUTATION: Mutation = {
  rule: "ingress-from-workers-must-match-their-egress",
  change: "a database's own security group that admits the workers",
  apply: (draft) => {
    draft.add(SECURITY_GROUP_TOKEN, "orders", { description: "Orders" }, { vpcId: draft.first("aws:ec2/vpc:Vpc") });
    const referencedSecurityGroupId = draft.first(SECURITY_GROUP_TOKEN, { "palisade:role": "worker" });
    const rule = { description: "Pods", ipProtocol: "tcp", fromPort: 5432, toPort: 5432 };
    draft.add(INGRESS_RULE_TOKEN, "pods", rule, {
      securityGroupId: draft.named(SECURITY_GROUP_TOKEN, "orders"),
      referencedSecurityGroupId,
    });
    return [
      "ingress-from-workers-must-match-their-egress pods: admits the workers on a port that their egress rules block, so no pod can connect",
    ];
  },
};
