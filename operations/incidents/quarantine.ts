/**
 * Cuts a node off from the network with a quarantine security group and network ACL entries. The security group's tags
 * record which node is isolated, so the group is created before any other change and deleted last.
 */
import type { IpPermission, NetworkAcl, NetworkAclEntry, SecurityGroup } from "@aws-sdk/client-ec2";
import { ISOLATED_NODE_TAG } from "../../model/control-plane/cluster-target";
import { getPhysicalName } from "../../model/names";
import { omitUndefined } from "../../model/optional-properties";
import { getEc2Tag } from "../aws-call";
import { formatErrorMessage } from "../step-error";
import { TALOS_PORT } from "../talos/client";
import { type NodeIdentifiers, type NodeInstance, type NodeInstanceManager, toEc2Filters } from "./machines";
import { waitFor } from "./procedure";

/**
 * The lowest rule number of the regular network ACL entries that Pulumi deploys. Quarantine entries use lower numbers,
 * so that they take precedence.
 */
const FIRST_PLANNED_RULE_NUMBER = 100;

/** Manages the security groups and network ACL entries that isolate nodes. */
export class NodeQuarantine {
  readonly #machines: NodeInstanceManager;

  constructor(machines: NodeInstanceManager) {
    this.#machines = machines;
  }

  /** Lists the nodes that have a quarantine security group, including those that are already terminated. */
  async nodes(): Promise<readonly NodeIdentifiers[]> {
    return (await this.#listGroups("quarantine")).map((group) => ({
      id: getEc2Tag(group, ISOLATED_NODE_TAG) ?? "",
      address: getEc2Tag(group, "palisade:address") ?? "",
      identity: getEc2Tag(group, "palisade:identity"),
    }));
  }

  /** Moves a node into its own security group without rules, which allows no new connection. */
  async enter({ id, address, identity, vpc }: NodeInstance): Promise<void> {
    const { ec2, config } = this.#machines;
    if ((await this.#findQuarantineGroup(id)) === undefined) {
      await ec2.createSecurityGroup({
        GroupName: getPhysicalName(config, "quarantine", id),
        Description: `Isolates ${id}`,
        VpcId: vpc,
        ...this.#machines.tags("security-group", {
          "palisade:role": "quarantine",
          [ISOLATED_NODE_TAG]: id,
          "palisade:address": address,
          ...omitUndefined({ "palisade:identity": identity }),
        }),
      });
    }
    const { GroupId = "", IpPermissionsEgress = [] } = await waitFor("the security group", 1, () =>
      this.#findQuarantineGroup(id),
    );
    // A new security group allows all outgoing traffic, also over IPv6 if the VPC has such a range.
    if (IpPermissionsEgress.length > 0)
      await ec2.revokeSecurityGroupEgress({ GroupId, IpPermissions: IpPermissionsEgress });
    await ec2.createTags({ Resources: [id], Tags: [{ Key: ISOLATED_NODE_TAG, Value: "true" }] });
    await ec2.modifyInstanceAttribute({ InstanceId: id, Groups: [GroupId] });
  }

  /**
   * Cuts a node's open connections by adding deny entries to the network ACLs. Changing the node's security group is
   * not enough, because security groups let open connections continue. Network ACLs also block open connections, but
   * they don't affect traffic that stays within one subnet.
   */
  async cutConnections({ address }: NodeIdentifiers, reportFailure: (problem: string) => void): Promise<void> {
    for (const { NetworkAclId, Entries = [] } of await this.#listAcls()) {
      if (Entries.some((entry) => isQuarantineEntry(entry, address))) continue;
      let RuleNumber = 1;
      while (Entries.some((entry) => entry.RuleNumber === RuleNumber)) RuleNumber++;
      await this.#machines.ec2
        .createNetworkAclEntry({
          NetworkAclId,
          RuleNumber,
          Egress: false,
          Protocol: "-1",
          RuleAction: "deny",
          CidrBlock: `${address}/32`,
        })
        .catch((error: unknown) => reportFailure(`${NetworkAclId}: ${formatErrorMessage(error)}`));
    }
  }

  /** Opens the node's Talos API to the bastion and the Client VPN. */
  async admitAdministrators({ id }: NodeIdentifiers): Promise<void> {
    const { ec2 } = this.#machines;
    const [quarantineGroup, [admin]] = await Promise.all([this.#findQuarantineGroup(id), this.#listGroups("admin")]);
    if (quarantineGroup === undefined || admin === undefined) return;
    const tags = this.#machines.tags("security-group-rule", {});
    if (!refersToGroup(quarantineGroup.IpPermissions, admin))
      await ec2.authorizeSecurityGroupIngress({ ...buildTalosApiRule(quarantineGroup, admin), ...tags });
    if (!refersToGroup(admin.IpPermissionsEgress, quarantineGroup))
      await ec2.authorizeSecurityGroupEgress({ ...buildTalosApiRule(admin, quarantineGroup), ...tags });
  }

  /**
   * Removes a node's quarantine security group and network ACL entries. Call it only after the instance is terminated.
   * A control plane node's network interface stays for the next instance, and gets its usual security group back.
   */
  async lift({ id, address, identity }: NodeIdentifiers): Promise<void> {
    const { ec2 } = this.#machines;
    const [quarantineGroup, [admin], [controlPlaneGroup]] = await Promise.all([
      this.#findQuarantineGroup(id),
      this.#listGroups("admin"),
      this.#listGroups("control-plane"),
    ]);
    if (quarantineGroup === undefined) return;
    for (const { NetworkAclId, Entries = [] } of await this.#listAcls()) {
      for (const { RuleNumber } of Entries.filter((entry) => isQuarantineEntry(entry, address))) {
        await ec2.deleteNetworkAclEntry({ NetworkAclId, RuleNumber, Egress: false });
      }
    }
    const { NetworkInterfaces = [] } = await ec2.describeNetworkInterfaces(
      toEc2Filters({ "group-id": quarantineGroup.GroupId ?? "" }),
    );
    for (const { NetworkInterfaceId } of identity === undefined ? [] : NetworkInterfaces) {
      await ec2.modifyNetworkInterfaceAttribute({ NetworkInterfaceId, Groups: [controlPlaneGroup?.GroupId ?? ""] });
    }
    if (admin !== undefined && refersToGroup(admin.IpPermissionsEgress, quarantineGroup))
      await ec2.revokeSecurityGroupEgress(buildTalosApiRule(admin, quarantineGroup));
    await ec2.deleteSecurityGroup({ GroupId: quarantineGroup.GroupId });
  }

  async #listGroups(role: string): Promise<readonly SecurityGroup[]> {
    const query = this.#machines.own({ "tag:palisade:role": role });
    return (await this.#machines.ec2.describeSecurityGroups(query)).SecurityGroups ?? [];
  }

  async #findQuarantineGroup(instance: string): Promise<SecurityGroup | undefined> {
    return (await this.#listGroups("quarantine")).find((group) => getEc2Tag(group, ISOLATED_NODE_TAG) === instance);
  }

  /**
   * Lists the network ACLs of the environment's subnets. The ACL of the management subnets is left out, because
   * administrators connect from there.
   */
  async #listAcls(): Promise<readonly NetworkAcl[]> {
    const { NetworkAcls = [] } = await this.#machines.ec2.describeNetworkAcls(this.#machines.own());
    return NetworkAcls.filter((acl) => ![undefined, "management"].includes(getEc2Tag(acl, "palisade:segment")));
  }
}

/** Checks whether a network ACL entry is the quarantine's deny entry for this address. */
function isQuarantineEntry(
  { CidrBlock, RuleAction, RuleNumber = FIRST_PLANNED_RULE_NUMBER }: NetworkAclEntry,
  address: string,
): boolean {
  return RuleNumber < FIRST_PLANNED_RULE_NUMBER && RuleAction === "deny" && CidrBlock === `${address}/32`;
}

/** Checks whether any of the security group rules refers to the given security group. */
function refersToGroup(rules: readonly IpPermission[] | undefined, { GroupId }: SecurityGroup): boolean {
  return (rules ?? []).some(({ UserIdGroupPairs = [] }) => UserIdGroupPairs.some((pair) => pair.GroupId === GroupId));
}

function buildTalosApiRule(
  { GroupId }: SecurityGroup,
  peer: SecurityGroup,
): { GroupId: string | undefined; IpPermissions: IpPermission[] } {
  return {
    GroupId,
    IpPermissions: [
      { IpProtocol: "tcp", FromPort: TALOS_PORT, ToPort: TALOS_PORT, UserIdGroupPairs: [{ GroupId: peer.GroupId }] },
    ],
  };
}
