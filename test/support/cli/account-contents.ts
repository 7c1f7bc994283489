/** Lists what an account on moto has of the kinds that `bootstrap` creates. */
import { CloudFront } from "@aws-sdk/client-cloudfront";
import { IAM } from "@aws-sdk/client-iam";
import { KMS } from "@aws-sdk/client-kms";
import { S3 } from "@aws-sdk/client-s3";
import type { Moto } from "../../rigs/drills/moto";

/** Returns sorted lines such as "role NAME". Old versions, and keys that wait for their deletion, are left out. */
export async function listAccountContents(settings: Moto["settings"]): Promise<readonly string[]> {
  const [iam, kms, cloudFront] = [new IAM(settings), new KMS(settings), new CloudFront(settings)];
  const s3 = new S3({ ...settings, forcePathStyle: true });
  const items: string[] = [];
  for (const { RoleName } of (await iam.listRoles({})).Roles ?? []) items.push(`role ${RoleName}`);
  for (const { PolicyName } of (await iam.listPolicies({ Scope: "Local" })).Policies ?? [])
    items.push(`policy ${PolicyName}`);
  for (const { Arn } of (await iam.listOpenIDConnectProviders({})).OpenIDConnectProviderList ?? [])
    items.push(`oidc-provider ${Arn?.split("oidc-provider/")[1]}`);
  for (const { KeyId } of (await kms.listKeys({})).Keys ?? []) {
    const { KeyState, KeyManager } = (await kms.describeKey({ KeyId })).KeyMetadata ?? {};
    if (KeyState !== "PendingDeletion" && KeyManager !== "AWS") items.push(`key ${KeyId}`);
  }
  for (const { AliasName = "" } of (await kms.listAliases({})).Aliases ?? [])
    if (!AliasName.startsWith("alias/aws/")) items.push(`alias ${AliasName}`);
  for (const { Name: Bucket } of (await s3.listBuckets({})).Buckets ?? []) {
    const { Contents = [] } = await s3.listObjectsV2({ Bucket });
    items.push(`bucket ${Bucket}`, ...Contents.map(({ Key }) => `object ${Bucket}/${Key}`));
  }
  for (const { Id } of (await cloudFront.listDistributions({})).DistributionList?.Items ?? [])
    items.push(`distribution ${Id}`);
  for (const { Name } of (await cloudFront.listOriginAccessControls({})).OriginAccessControlList?.Items ?? [])
    items.push(`origin-access-control ${Name}`);
  return items.sort();
}
