/**
 * Finds the traces of accidents in a stack's state: failed calls, deleted KMS keys, and a state that is older than its
 * cluster. Pulumi would continue after each of them, and lose a change or data.
 */
import { getOwnProperty } from "../../config/read/schema-walk";
import { formatDocsPath, formatPulumiCommand } from "../../policy/spelling";
import type { ClusterStatus } from "../control-plane/cluster-target";
import { getResourceNameFromUrn, getResourceTypeFromUrn, isLive, LOST_STATE_RUNBOOK, readProviderUrn } from "../state";
import type { DeployedEnvironment, DeployedResource } from "./deployed";

/** The values of `PALISADE_ACCEPT_CHANGES` that each turn the stop after one kind of accident into a warning. */
export const ACCIDENTS = ["pending-creations", "failed-calls", "deleted-keys", "old-state"] as const;
export type Accident = (typeof ACCIDENTS)[number];

export const SECURITY_GROUP_TYPE = "aws:ec2/securityGroup:SecurityGroup";
const KEY_TYPE = "aws:kms/key:Key";
const ALIAS_TYPE = "aws:kms/alias:Alias";

/** The URNs of the AWS resources whose creation or update failed halfway, by the Pulumi command that repairs them. */
export interface HalfMadeResources {
  readonly refresh: readonly string[];
  readonly destroy: readonly string[];
}

/**
 * Lists the half-made AWS resources. After a failed call, the AWS provider returns the planned values, so the next
 * update finds no difference, and clears the error (pulumi/pulumi#21458). A refresh reads the real values.
 *
 * A security group whose creation failed may still have AWS' default rule, which allows all egress. Only a creation
 * revokes that rule, so the group must be deleted. Kubernetes resources are left out, because their provider retries.
 */
export function listHalfMadeResources(state: readonly DeployedResource[]): HalfMadeResources {
  const failed = state
    .filter(isLive)
    .filter(({ urn, initErrors }) => initErrors?.length && getResourceTypeFromUrn(urn).startsWith("aws:"));
  const isOpenGroup = ({ urn, initErrors = [] }: DeployedResource): boolean =>
    getResourceTypeFromUrn(urn) === SECURITY_GROUP_TYPE && initErrors.some((error) => error.startsWith("creating"));
  return {
    refresh: failed.filter((resource) => !isOpenGroup(resource)).map(({ urn }) => urn),
    destroy: failed.filter(isOpenGroup).map(({ urn }) => urn),
  };
}

export function buildTargetOptions(urns: readonly string[]): readonly string[] {
  return urns.flatMap((urn) => ["--target", urn]);
}

/** Returns the type and name of a resource, such as "aws:ec2/vpc:Vpc::network". */
export function formatResourceLabel(urn: string): string {
  return `${getResourceTypeFromUrn(urn)}::${getResourceNameFromUrn(urn)}`;
}

/** Describes the half-made resources, with the commands that repair them. */
export function describeHalfMadeResources(environment: string, found: HalfMadeResources): readonly string[] {
  const problems = {
    refresh: "a call failed in an earlier run, and Pulumi would not repeat it. Read the real values from AWS",
    destroy: "the creation did not finish, so the group may allow all egress. Delete it",
  };
  return (["refresh", "destroy"] as const)
    .filter((command) => found[command].length > 0)
    .flatMap((command) => [
      `${found[command].map(formatResourceLabel).join(", ")}: ${problems[command]}, and then run up again:`,
      `  ${formatPulumiCommand(environment, [command, ...buildTargetOptions(found[command])])}`,
    ]);
}

/** A KMS key that the state names. */
export interface DeployedKmsKey {
  /** The resource's name in Pulumi. */
  readonly name: string;
  readonly id: string;
  /** The key's region, unless it is the provider's. */
  readonly region: string | undefined;
  /** The arguments of the Pulumi command that imports the key. They are set if only its alias is still in the state. */
  readonly importArgs?: readonly string[];
}

/**
 * Lists the KMS keys among an environment's resources. The provider reads a key that is pending deletion as gone, so a
 * refresh removes it from the state. Its alias stays, and has the same name, parent and provider.
 */
export function listDeployedKmsKeys(own: readonly DeployedResource[]): readonly DeployedKmsKey[] {
  const urns = new Set(own.map(({ urn }) => urn));
  return own.flatMap(({ urn, id = "", inputs, parent = "", provider = "" }): DeployedKmsKey | [] => {
    const type = getResourceTypeFromUrn(urn);
    const name = getResourceNameFromUrn(urn);
    const region = getOwnProperty(inputs, "region") as string | undefined;
    if (type === KEY_TYPE) return { name, id, region };
    if (type !== ALIAS_TYPE || urns.has(urn.replace(ALIAS_TYPE, KEY_TYPE))) return [];
    const keyId = String(getOwnProperty(inputs, "targetKeyId"));
    const importArgs = [
      ...["import", KEY_TYPE, name, region === undefined ? keyId : `${keyId}@${region}`, "--generate-code=false"],
      ...["--parent", `parent=${parent}`, "--provider", `provider=${readProviderUrn(provider)}`],
    ];
    return { name, id: keyId, region, importArgs };
  });
}

/**
 * Describes the control plane instances that the cluster has and the state lacks. With such a state, a run would remove
 * a healthy etcd member in place of the instance that it knows, or overwrite the keys of a rotation. An instance whose
 * creation is pending isn't in the state yet, and an empty state has a check of its own.
 */
export function describeOldState(
  { controlPlanes }: ClusterStatus,
  { instanceIds, pendingCreations = [], isEmpty }: DeployedEnvironment,
): readonly string[] {
  const unknown = controlPlanes.filter(
    ({ identity, instance }) =>
      instance !== undefined &&
      instanceIds?.includes(instance) === false &&
      !pendingCreations.some((urn) => urn.endsWith(`:Instance::control-plane-${identity}`)),
  );
  if (isEmpty || unknown.length === 0) return [];
  return [
    ...unknown.map(
      ({ identity, instance }) => `control plane node ${identity}: its instance ${instance} is not in the state`,
    ),
    `The state is older than the cluster, so this run could remove a healthy etcd member or overwrite keys. Restore the newest copy of the state that has these instances (${formatDocsPath(LOST_STATE_RUNBOOK)}).`,
  ];
}
