/**
 * The `doctor` check that looks up every AWS resource which the stack file refers to. A test compares the table of
 * lookups with the stack file's schema.
 */

import { partOf } from "../../../config/read/schema-walk";
import type { StackConfig } from "../../../config/schema/schema";
import { messageOf } from "../../../operations/step-error";
import {
  checkAccount,
  checkBucket,
  checkCertificate,
  checkPrincipal,
  checkRepositories,
  checkRevocationList,
  checkSamlProvider,
  checkSecondAccount,
  checkTrail,
} from "./resource-lookups";
import { gather, type Lookup, type Results, report, type Surroundings } from "./result";
import {
  checkPeering,
  checkPrefixList,
  checkPrivateZone,
  checkPublicZone,
  checkStsEndpoint,
  checkTransitGateway,
  checkVpcRange,
} from "./route-lookups";

/**
 * The lookup for each stack file key that refers to something in AWS. In a key, `[]` stands for each entry of a list.
 */
export const LOOKUPS: Readonly<Record<string, Lookup>> = {
  "network.vpcCidr": checkVpcRange,
  "network.hostedZoneId": checkPrivateZone,
  "network.workloadBuckets[]": checkBucket,
  "network.workloadAccounts[]": checkAccount,
  "network.destinations[].peeringConnectionId": checkPeering,
  "access.transitGatewayId": checkTransitGateway,
  "access.podRoleVpcArns[]": checkStsEndpoint,
  "access.clientVpn.serverCertificateArn": checkCertificate,
  "access.clientVpn.clientCaCertificateArn": checkCertificate,
  "access.clientVpn.samlProviderArn": checkSamlProvider,
  "access.clientVpn.revocationList": checkRevocationList,
  "access.talos.admin[]": checkPrincipal,
  "access.talos.operator[]": checkPrincipal,
  "access.talos.reader[]": checkPrincipal,
  "applications.hostedZoneId": checkPublicZone,
  "applications.additionalNames[].hostedZoneId": checkPublicZone,
  "applications.secondGateway.hostedZoneId": checkPublicZone,
  "applications.secondGateway.additionalNames[].hostedZoneId": checkPublicZone,
  "applications.allowList.prefixListId": checkPrefixList,
  "applications.images[]": checkRepositories,
  "logs.trail.arn": checkTrail,
  "backups.secondAccount.keyArn": checkSecondAccount,
};

/** A value of the stack file, with its key and the map or list that contains it. */
interface Found {
  /** The value's full key, with list indexes, such as "access.talos.admin[0]". */
  readonly key: string;
  readonly value: unknown;
  readonly parent: unknown;
}

/** Returns the values of the configuration whose keys match a pattern such as "access.talos.admin[]". */
function listValues(config: StackConfig, pattern: string): readonly Found[] {
  const descend = ({ key, value: parent }: Found, part: string): readonly Found[] => {
    if (part === "[]")
      return Array.isArray(parent) ? parent.map((value, index) => ({ key: `${key}[${index}]`, value, parent })) : [];
    const value = partOf(parent, part);
    return value === undefined ? [] : [{ key: key === "" ? part : `${key}.${part}`, value, parent }];
  };
  let matches: readonly Found[] = [{ key: "", value: config, parent: undefined }];
  for (const part of pattern.match(/\w+|\[\]/g) ?? []) {
    matches = matches.flatMap((match) => descend(match, part));
  }
  return matches;
}

/** Runs the lookup of each AWS reference in the stack file, and puts the reference's key before each message. */
export function checkReferences(surroundings: Surroundings): Promise<Results> {
  const parts = Object.entries(LOOKUPS).flatMap(([pattern, lookUp]) =>
    listValues(surroundings.config, pattern).map(async ({ key, value, parent }) => {
      const results = await lookUp(String(value), { ...surroundings, key, parent }).catch((error: unknown) =>
        report("unknown", `not checked: ${messageOf(error)}`),
      );
      return results.map(({ status, message }) => ({ status, message: `${key}: ${message}` }));
    }),
  );
  return gather(parts);
}
