/**
 * Lists the policies whose statement another policy can find false. One fault is one finding, so only one policy reports
 * it, but the other must not read "passed" then.
 */
import type { PolicyResult } from "./definition";
import { leadsToClusterAdmin } from "./kubernetes/cluster-admin-routes";
import { listObjectsOfKind } from "./kubernetes/object-evaluation";
import { indexBindingsByRole, isAdministrator, listGrants, ROLE_KINDS } from "./kubernetes/role-bindings";
import { readPalisadeRoleTag } from "./network/security-group-rules";
import { S3_BUCKET } from "./stack/aws-types";
import type { StackView } from "./stack/stack";

/**
 * Returns whether a failure of the other policy makes a statement false.
 *
 * @param excepted The URNs of the resources for which the statement's own policy made an exception.
 */
type Contradiction = (failure: PolicyResult, excepted: ReadonlySet<string>, stack: StackView) => boolean;

const always: Contradiction = () => true;
const isPublic: Contradiction = (failure) => failure.isPublic === true;
const isExcepted: Contradiction = ({ urn }, excepted) => excepted.has(urn);
/** For a policy whose only exceptions are what it leaves to the other one, which may name another resource. */
const hasException: Contradiction = (_, excepted) => excepted.size > 0;

const concernsField =
  (pattern: RegExp): Contradiction =>
  ({ choices = [] }) =>
    choices.some(({ field }) => pattern.test(String(field)));

const concernsBucket: Contradiction = ({ urn }, _, stack) =>
  /^aws:s3\/bucket(?:Acl)?:/.test(stack.find(urn)?.type ?? "");

/** The exception is that of a bucket's public access block, and the failure that of the bucket or its ACL. */
const concernsUnblockedBucket: Contradiction = ({ urn }, excepted, stack) => {
  const listBuckets = (of: string): readonly string[] => {
    const resource = stack.find(of);
    if (resource === undefined || resource.type === S3_BUCKET) return [of];
    return stack.refer(resource, ["bucket"], S3_BUCKET).resources.map((bucket) => bucket.urn);
  };
  const unblocked = [...excepted].flatMap(listBuckets);
  return listBuckets(urn).some((bucket) => unblocked.includes(bucket));
};

const concernsControlPlaneNode: Contradiction = ({ urn }, _, stack) =>
  readPalisadeRoleTag(stack.find(urn)) === "control-plane";

const concernsRoleOfClusterAdmin: Contradiction = ({ urn }, _, stack) =>
  listObjectsOfKind(stack, ...ROLE_KINDS)
    .filter(({ resource }) => resource.urn === urn)
    .flatMap((role) => indexBindingsByRole(stack).get(role) ?? [])
    .flatMap(listGrants)
    .some((grant) => !isAdministrator(stack, grant.subject) && leadsToClusterAdmin(stack, grant));

/** The policies that can find a statement false, by the name of the statement's policy. */
export const OVERLAPPING_POLICIES: Readonly<Record<string, Readonly<Record<string, Contradiction>>>> = {
  "security-groups-must-not-admit-the-internet": {
    "talos-api-must-admit-administrators-only": isExcepted,
    "kubernetes-api-must-admit-the-cluster-and-administrators-only": isExcepted,
    "etcd-must-admit-control-planes-only": isExcepted,
    "kubelet-must-admit-control-planes-only": isExcepted,
    "trustd-must-admit-nodes-only": isExcepted,
    "reachability-must-equal-the-port-matrix": isExcepted,
    "ingress-must-list-its-ports": isExcepted,
  },
  "maintenance-mode-must-admit-only-provisioning": { "host-firewall-must-block-by-default": concernsControlPlaneNode },
  "resources-must-not-be-public": {
    "services-must-not-open-databases-to-the-internet": always,
    "data-must-refuse-plain-text-and-other-accounts": (...args) => isPublic(...args) && isExcepted(...args),
  },
  "public-access-blocks-must-stay-on": {
    "audit-bucket-must-be-private-and-locked": concernsUnblockedBucket,
    "backups-must-be-locked-and-kept-by-generation": concernsUnblockedBucket,
    "data-must-refuse-plain-text-and-other-accounts": concernsUnblockedBucket,
    "resources-must-not-be-public": concernsUnblockedBucket,
  },
  "data-must-be-encrypted-at-rest": {
    "volumes-must-be-encrypted-with-own-key": concernsField(/(?:^|\.)encrypted$/),
    "topics-and-queues-must-be-encrypted": always,
  },
  "data-must-refuse-plain-text-and-other-accounts": {
    "key-policies-must-name-who-is-let-in": isPublic,
    "topics-and-queues-must-not-be-public": isPublic,
    "resources-must-not-be-public": concernsBucket,
  },
  "permissions-must-be-named": {
    "secret-reads-must-be-limited-to-some-secrets": ({ message }) => message.includes("secretsmanager:GetSecretValue"),
  },
  "pod-roles-must-name-their-resources": { "permissions-must-be-named": hasException },
  "secret-reads-must-be-limited-to-some-secrets": { "permissions-must-be-named": isExcepted },
  "trust-in-other-accounts-must-need-an-external-id": { "trust-must-name-who-and-when": isExcepted },
  "cluster-administrators-must-be-listed": {
    "cluster-rights-must-not-be-for-everybody": isExcepted,
    "kubernetes-roles-must-not-lead-to-more-rights": concernsRoleOfClusterAdmin,
  },
  "namespace-access-must-not-lead-to-more-rights": { "cluster-administrators-must-be-listed": isExcepted },
  "functions-must-be-encrypted-and-called-by-named-sources": {
    "functions-must-be-maintained-and-not-public": concernsField(/^authorizationType$/),
  },
};
