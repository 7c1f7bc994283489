import type { Cloud } from "./cloud";

/** Returns the response to the body of a DescribeKey request, or undefined if the cloud has no such key. */
export function describeKey(cloud: Cloud, request: string): object | undefined {
  const { KeyId } = JSON.parse(request) as { readonly KeyId: string };
  const key = cloud.resources.find(({ type, id }) => type === "aws:kms/key:Key" && id === KeyId);
  return key && { KeyMetadata: { KeyId, KeyState: key.outputs["keyState"] ?? "Enabled" } };
}
