/**
 * Cuts a node off from the network. The node's quarantine security group is created first and deleted last, and the
 * group's tags record which node it belongs to.
 */
import type { IpPermission, NetworkAcl, NetworkAclEntry, SecurityGroup } from "@aws-sdk/client-ec2";
import { ISOLATED_TAG } from "../../model/control-plane/cluster-target";
import { defined } from "../../model/defined";
import { physicalName } from "../../model/names";
import { tagOf } from "../aws-call";
import { messageOf } from "../step-error";
import { TALOS_PORT } from "../talos/client";
import { filters, type Machine, type Machines, type NodeNames } from "./machines";
import { waitFor } from "./procedure";

/**
 * The rule number at which the plan's own network ACL entries begin. Quarantine entries use lower numbers, which take
 * precedence.
 */
const PLANNED_RULES = 100;

/** Manages the security groups and network ACL entries that isolate nodes. */
export class Quarantine {
  readonly #machines: Machines;

  constructor(machines: Machines) {
    this.#machines = machines;
  }

  /** Lists the nodes that have a quarantine security group, including those that are already terminated. */
  async nodes(): Promise<readonly NodeNames[]> {
    return (await this.#groups("quarantine")).map((group) => ({
      id: tagOf(group, ISOLATED_TAG) ?? "",
      address: tagOf(group, "palisade:address") ?? "",
      identity: tagOf(group, "palisade:identity"),
    }));
  }

  /** Moves a node into its own security group without rules, which allows no new connection. */
  async enter({ id, address, identity, vpc }: Machine): Promise<void> {
    const { ec2, config } = this.#machines;
    if ((await this.#groupOf(id)) === undefined) {
      await ec2.createSecurityGroup({
        GroupName: physicalName(config, "quarantine", id),
        Description: `Isolates ${id}`,
        VpcId: vpc,
        ...this.#machines.tags("security-group", {
          "palisade:role": "quarantine",
          [ISOLATED_TAG]: id,
          "palisade:address": address,
          ...defined({ "palisade:identity": identity }),
        }),
      });
    }
    const { GroupId = "", IpPermissionsEgress = [] } = await waitFor("the security group", 1, () => this.#groupOf(id));
    // The default egress rule is removed, because a new security group allows all outgoing traffic.
    if (IpPermissionsEgress.length > 0) {
      await ec2.revokeSecurityGroupEgress({
        GroupId,
        IpPermissions: [{ IpProtocol: "-1", IpRanges: [{ CidrIp: "0.0.0.0/0" }] }],
      });
    }
    await ec2.createTags({ Resources: [id], Tags: [{ Key: ISOLATED_TAG, Value: "true" }] });
    await ec2.modifyInstanceAttribute({ InstanceId: id, Groups: [GroupId] });
  }

  /**
   * Cuts a node's open connections with deny entries in the network ACLs. Security groups let open connections
   * continue. Network ACLs don't, but they apply only to packets that leave a subnet.
   */
  async cutConnections({ address }: NodeNames, miss: (problem: string) => void): Promise<void> {
    for (const { NetworkAclId, Entries = [] } of await this.#acls()) {
      if (Entries.some((entry) => isDenial(entry, address))) continue;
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
        .catch((error: unknown) => miss(`${NetworkAclId}: ${messageOf(error)}`));
    }
  }

  /** Opens the node's Talos API to the bastion and the Client VPN. */
  async admitAdministrators({ id }: NodeNames): Promise<void> {
    const { ec2 } = this.#machines;
    const [own, [admin]] = await Promise.all([this.#groupOf(id), this.#groups("admin")]);
    if (own === undefined || admin === undefined) return;
    const tags = this.#machines.tags("security-group-rule", {});
    if (!names(own.IpPermissions, admin))
      await ec2.authorizeSecurityGroupIngress({ ...talosRule(own, admin), ...tags });
    if (!names(admin.IpPermissionsEgress, own))
      await ec2.authorizeSecurityGroupEgress({ ...talosRule(admin, own), ...tags });
  }

  /**
   * Removes a node's quarantine security group and network ACL entries. Call it only after the instance is terminated.
   * A control plane node's network interface stays for the next instance, and gets its usual security group back.
   */
  async lift({ id, address, identity }: NodeNames): Promise<void> {
    const { ec2 } = this.#machines;
    const [own, [admin], [usual]] = await Promise.all([
      this.#groupOf(id),
      this.#groups("admin"),
      this.#groups("control-plane"),
    ]);
    if (own === undefined) return;
    for (const { NetworkAclId, Entries = [] } of await this.#acls()) {
      for (const { RuleNumber } of Entries.filter((entry) => isDenial(entry, address))) {
        await ec2.deleteNetworkAclEntry({ NetworkAclId, RuleNumber, Egress: false });
      }
    }
    const { NetworkInterfaces = [] } = await ec2.describeNetworkInterfaces(filters({ "group-id": own.GroupId ?? "" }));
    for (const { NetworkInterfaceId } of identity === undefined ? [] : NetworkInterfaces) {
      await ec2.modifyNetworkInterfaceAttribute({ NetworkInterfaceId, Groups: [usual?.GroupId ?? ""] });
    }
    if (admin !== undefined && names(admin.IpPermissionsEgress, own))
      await ec2.revokeSecurityGroupEgress(talosRule(admin, own));
    await ec2.deleteSecurityGroup({ GroupId: own.GroupId });
  }

  async #groups(role: string): Promise<readonly SecurityGroup[]> {
    const query = this.#machines.own({ "tag:palisade:role": role });
    return (await this.#machines.ec2.describeSecurityGroups(query)).SecurityGroups ?? [];
  }

  async #groupOf(instance: string): Promise<SecurityGroup | undefined> {
    return (await this.#groups("quarantine")).find((group) => tagOf(group, ISOLATED_TAG) === instance);
  }

  /** Lists the environment's network ACLs of every subnet tier except the management tier, which administrators use. */
  async #acls(): Promise<readonly NetworkAcl[]> {
    const { NetworkAcls = [] } = await this.#machines.ec2.describeNetworkAcls(this.#machines.own());
    return NetworkAcls.filter((acl) => ![undefined, "management"].includes(tagOf(acl, "palisade:segment")));
  }
}

/** Checks whether a network ACL entry is the quarantine's deny entry for this address. */
function isDenial({ CidrBlock, RuleAction, RuleNumber = PLANNED_RULES }: NetworkAclEntry, address: string): boolean {
  return RuleNumber < PLANNED_RULES && RuleAction === "deny" && CidrBlock === `${address}/32`;
}

/** Checks whether any of the security group rules refers to the given security group. */
function names(rules: readonly IpPermission[] | undefined, { GroupId }: SecurityGroup): boolean {
  return (rules ?? []).some(({ UserIdGroupPairs = [] }) => UserIdGroupPairs.some((pair) => pair.GroupId === GroupId));
}

function talosRule(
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
