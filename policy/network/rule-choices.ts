/** Describes what a security group rule grants, for the choices behind findings. */
import { type CheckResult, offerChoices } from "../definition";
import { listSecurityGroupUsers } from "../exposure/declared-public";
import type { StackView } from "../stack/stack";
import { type ResourceValue, UNKNOWN } from "../stack/value";
import {
  type ParsedSecurityGroupRule,
  type RuleSourceOrDestination,
  readPrefixListBlocks,
} from "./security-group-rules";

/**
 * Adds the choice to the check of one peer of a rule. It covers the resources that use the group, because the rule
 * applies to each one that is added.
 */
export function offerRuleChoice(
  stack: StackView,
  { direction, group, ports }: ParsedSecurityGroupRule,
  peer: RuleSourceOrDestination | undefined,
  check: CheckResult,
): CheckResult {
  if (check.outcome !== "fail" || group === undefined || peer === undefined) return check;
  const users = listSecurityGroupUsers(stack, group).map(({ type, name }) => ({ type, name }));
  const grant = {
    ports: ports.sure.join() === ports.maybe.join() ? ports.maybe.join() : UNKNOWN,
    peer: identifyPeer(stack, peer),
    users,
  } as const;
  const names = users.map(({ name }) => name).join(", ");
  const detail = `${peer.kind === "block" ? `${peer.block.text}, ` : ""}used by ${names || "no resource of the stack"}`;
  return offerChoices(check, { field: direction, grant, detail });
}

function identifyPeer(stack: StackView, peer: RuleSourceOrDestination): ResourceValue {
  if (peer.kind === "block") return peer.block.text;
  if (peer.kind === "group") return peer.group.name;
  if (peer.kind !== "prefix-list") return UNKNOWN;
  return readPrefixListBlocks(stack, peer.list)?.map(({ text }) => text) ?? UNKNOWN;
}
