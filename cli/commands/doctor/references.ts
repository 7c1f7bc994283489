/**
 * Implements the `doctor` check that looks up the AWS resources which the stack file refers to. So that no reference is
 * forgotten, a test compares `AWS_RESOURCE_CHECKS_BY_SETTING` with the stack file's schema.
 */

import { getOwnProperty } from "../../../config/read/schema-walk";
import type { StackConfig } from "../../../config/schema/schema";
import { formatErrorMessage } from "../../../operations/step-error";
import {
  checkAcmCertificate,
  checkBackupAccountBucketAndKmsKey,
  checkEcrRepositories,
  checkExistingTrailIsLogging,
  checkIamPrincipalExists,
  checkSamlProvider,
  checkVpnRevocationList,
  checkWorkloadBucket,
  warnOfUnverifiableAccount,
} from "./resource-lookups";
import {
  allowDeployment,
  collectDoctorResults,
  type DoctorContext,
  type DoctorResults,
  type ReferencedAwsResourceCheck,
  toDoctorResults,
} from "./result";
import {
  checkAllowListPrefixList,
  checkPeeringConnection,
  checkPrivateHostedZone,
  checkPublicHostedZone,
  checkStsEndpoint,
  checkTransitGatewayAvailable,
  checkVpcCidrOverlap,
} from "./route-lookups";

/**
 * Maps each stack file key that refers to an AWS resource to the check that looks the resource up. In a key, `[]`
 * stands for each entry of a list.
 */
export const AWS_RESOURCE_CHECKS_BY_SETTING: Readonly<Record<string, ReferencedAwsResourceCheck>> = {
  "network.vpcCidr": checkVpcCidrOverlap,
  "network.hostedZoneId": checkPrivateHostedZone,
  "network.workloadBuckets[]": checkWorkloadBucket,
  "network.workloadAccounts[]": warnOfUnverifiableAccount,
  "network.destinations[].peeringConnectionId": checkPeeringConnection,
  "access.transitGatewayId": checkTransitGatewayAvailable,
  "access.podRoleVpcArns[]": checkStsEndpoint,
  "access.clientVpn.serverCertificateArn": checkAcmCertificate,
  "access.clientVpn.clientCaCertificateArn": checkAcmCertificate,
  "access.clientVpn.samlProviderArn": checkSamlProvider,
  "access.clientVpn.revocationList": checkVpnRevocationList,
  "access.talos.admin[]": checkIamPrincipalExists,
  "access.talos.operator[]": checkIamPrincipalExists,
  "access.talos.reader[]": checkIamPrincipalExists,
  "access.singleSignOn.tunnel[]": checkIamPrincipalExists,
  "applications.hostedZoneId": checkPublicHostedZone,
  "applications.additionalNames[].hostedZoneId": checkPublicHostedZone,
  "applications.secondGateway.hostedZoneId": checkPublicHostedZone,
  "applications.secondGateway.additionalNames[].hostedZoneId": checkPublicHostedZone,
  "applications.allowList.prefixListId": checkAllowListPrefixList,
  "applications.images[]": checkEcrRepositories,
  "logs.trail.arn": checkExistingTrailIsLogging,
  "backups.secondAccount.keyArn": checkBackupAccountBucketAndKmsKey,
};

/** The checks of resources that only the running cluster or its users need, or that AWS may accept in any state. */
const RUNTIME_CHECKS = [
  checkVpnRevocationList,
  checkAcmCertificate,
  checkBackupAccountBucketAndKmsKey,
  checkExistingTrailIsLogging,
  checkStsEndpoint,
];

/** A value of the stack file, with its key and the map or list that contains it. */
interface StackFileValue {
  /** The value's full key, with list indexes, such as "access.talos.admin[0]". */
  readonly key: string;
  readonly value: unknown;
  readonly parent: unknown;
}

/** Returns the values of the configuration whose keys match a pattern such as "access.talos.admin[]". */
function listValues(config: StackConfig, pattern: string): readonly StackFileValue[] {
  const descend = ({ key, value: parent }: StackFileValue, part: string): readonly StackFileValue[] => {
    if (part === "[]")
      return Array.isArray(parent) ? parent.map((value, index) => ({ key: `${key}[${index}]`, value, parent })) : [];
    const value = getOwnProperty(parent, part);
    return value === undefined ? [] : [{ key: key === "" ? part : `${key}.${part}`, value, parent }];
  };
  let matches: readonly StackFileValue[] = [{ key: "", value: config, parent: undefined }];
  for (const part of pattern.match(/\w+|\[\]/g) ?? []) {
    matches = matches.flatMap((match) => descend(match, part));
  }
  return matches;
}

/** Runs the lookup of each AWS reference in the stack file, and puts the reference's key before each message. */
export function checkReferencedAwsResources(context: DoctorContext): Promise<DoctorResults> {
  const parts = Object.entries(AWS_RESOURCE_CHECKS_BY_SETTING).flatMap(([pattern, lookUp]) =>
    listValues(context.config, pattern).map(async ({ key, value, parent }) => {
      const results = await lookUp(String(value), { ...context, key, parent }).catch((error: unknown) =>
        toDoctorResults("unknown", `not checked: ${formatErrorMessage(error)}`),
      );
      const labeled = results.map((result) => ({ ...result, message: `${key}: ${result.message}` }));
      return allowDeployment(labeled, RUNTIME_CHECKS.includes(lookUp));
    }),
  );
  return collectDoctorResults(parts);
}
