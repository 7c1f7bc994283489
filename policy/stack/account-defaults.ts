/** Settings of the whole account that the stack manages. Those that it doesn't manage are not known, and don't count. */
import { regionOf } from "./accounts";
import type { ResourceView, StackView } from "./stack";
import { at } from "./value";

/** Whether the stack turns on this part of S3 Block Public Access for the whole account. */
export function isBlockedInAccount(stack: StackView, setting: string): boolean {
  return stack
    .ofType("aws:s3/accountPublicAccessBlock:AccountPublicAccessBlock")
    .some(({ props }) => props[setting] === true);
}

/** Whether the stack turns on EBS encryption by default in the resource's region, which overrides `encrypted: false`. */
export function isEbsEncryptedByDefault(stack: StackView, resource: ResourceView): boolean {
  return findRegionalSettings(stack, resource, "aws:ebs/encryptionByDefault:EncryptionByDefault").some(
    ({ props }) => (at(props, "enabled") ?? true) === true,
  );
}

export function findRegionalSettings(stack: StackView, resource: ResourceView, type: string): readonly ResourceView[] {
  return stack.ofType(type).filter((setting) => regionOf(stack, setting) === regionOf(stack, resource));
}
