/**
 * Validates and imports the certificate revocation list of Client VPN. The AWS provider has no resource or property for
 * the list, so `up` imports it through the EC2 API.
 */
import { EC2, paginateDescribeClientVpnEndpoints } from "@aws-sdk/client-ec2";
import type { X509Crl } from "@peculiar/x509";
import type { StackConfig } from "../../../config/schema/schema";
import { REVOCATION_WARNING_DAYS } from "../../../model/access";
import { physicalName } from "../../../model/names";
import type { Credentials } from "../../../operations/aws-client";
import { ignoreMissing, isFailure } from "../../../operations/aws-error";
import { messageOf } from "../../../operations/step-error";
import { loadX509 } from "../../../pki/x509-library";
import { spellCommand } from "../../../policy/spelling";
import { collect, connect } from "../../lib/aws/client";
import { ExpectedError } from "../../lib/exit";
import { tell } from "../../lib/terminal";

const KEY = "access.clientVpn.revocationList";
/** The maximum number of entries in a Client VPN revocation list. This AWS quota can't be raised. */
const MOST_ENTRIES = 20_000;

function parseList(pem: string): X509Crl | undefined {
  try {
    const der = Buffer.from(pem.replaceAll(/-----.*?-----/g, ""), "base64");
    // The parser's limit on ASN.1 nodes is raised, because its default allows only about 3,000 entries.
    return new (loadX509().X509Crl)(der, { berOptions: { maxNodes: der.length } });
  } catch {
    return undefined;
  }
}

interface ListProblem {
  readonly status: "warn" | "fail";
  readonly message: string;
}

/** Returns the problem of a revocation list that cannot be parsed, is too long, has expired or expires soon. */
export function findListProblem(pem: string, now = Date.now()): ListProblem | undefined {
  const describe = (status: ListProblem["status"], what: string) => ({
    status,
    message: `${what}; generate a new list with your CA`,
  });
  const list = parseList(pem);
  if (list === undefined) return describe("fail", "cannot be parsed");
  if (list.entries.length > MOST_ENTRIES)
    return describe("fail", `must have at most ${MOST_ENTRIES} entries, got ${list.entries.length}`);
  if (list.nextUpdate === undefined) return undefined;
  const days = (list.nextUpdate.getTime() - now) / 86_400_000;
  const day = list.nextUpdate.toISOString().slice(0, 10);
  if (days <= 0) return describe("fail", `expired on ${day}, so nobody can connect with it`);
  return days < REVOCATION_WARNING_DAYS
    ? describe("warn", `expires on ${day}, and then nobody can connect`)
    : undefined;
}

/** Throws if the stack file's revocation list is invalid or has expired, and warns if it expires soon. */
export function requireValidList({ access }: StackConfig): void {
  const pem = access.clientVpn?.revocationList;
  const problem = pem === undefined ? undefined : findListProblem(pem);
  if (problem?.status === "fail") throw new ExpectedError(`${KEY}: ${problem.message}, or remove the key`);
  if (problem !== undefined) tell(`${KEY}: ${problem.message}`, "Warning: ");
}

interface Comparison {
  readonly ClientVpnEndpointId: string | undefined;
  /** How the endpoint's list compares with the stack file's. An endpoint without a list counts as "outdated". */
  readonly state: "current" | "outdated" | "newer";
}

/**
 * Compares the stack file's revocation list with that of each of the environment's Client VPN endpoints. An environment
 * has two endpoints while one replaces the other.
 */
export async function compareLists(ec2: EC2, config: StackConfig, pem: string): Promise<readonly Comparison[]> {
  const wanted = parseList(pem);
  const name = physicalName(config, "client-vpn");
  const endpoints = await collect(paginateDescribeClientVpnEndpoints({ client: ec2 }, {}), (page) =>
    page.ClientVpnEndpoints?.filter(
      ({ Tags, Status }) =>
        Tags?.some(({ Key, Value }) => Key === "Name" && Value === name) && !Status?.Code?.startsWith("delet"),
    ),
  );
  return Promise.all(
    endpoints.map(async ({ ClientVpnEndpointId }): Promise<Comparison> => {
      const found = await ec2
        .exportClientVpnClientCertificateRevocationList({ ClientVpnEndpointId })
        .catch(ignoreMissing);
      const list = parseList(found?.CertificateRevocationList ?? "");
      if (list?.equal(wanted)) return { ClientVpnEndpointId, state: "current" };
      const isNewer = list !== undefined && list.issuer === wanted?.issuer && list.thisUpdate > wanted.thisUpdate;
      return { ClientVpnEndpointId, state: isNewer ? "newer" : "outdated" };
    }),
  );
}

export const KEEPS_NEWER = "the endpoint has a newer list, and keeps it; put your CA's latest into the stack file";

/**
 * Imports the revocation list into each Client VPN endpoint whose list is outdated. An unchanged list is skipped,
 * because an import resets every connection. An endpoint keeps a newer list, because an older list would undo
 * revocations.
 */
export async function importList(config: StackConfig, pem: string, credentials?: Credentials): Promise<void> {
  const ec2 = connect(EC2, { region: config.account.region, credentials });
  try {
    const endpoints = await compareLists(ec2, config, pem);
    if (endpoints.length === 0) tell(`${KEY}: not imported, because the endpoint does not exist`, "Warning: ");
    for (const { ClientVpnEndpointId, state } of endpoints) {
      if (state === "newer") tell(`${KEY}: ${KEEPS_NEWER}`, "Warning: ");
      if (state !== "outdated") continue;
      const CertificateRevocationList = `${pem.trim().replaceAll("\r", "")}\n`;
      await ec2.importClientVpnClientCertificateRevocationList({ ClientVpnEndpointId, CertificateRevocationList });
      tell(`Imported the revocation list into ${ClientVpnEndpointId}. AWS resets its connections.`);
    }
  } catch (error) {
    const first = isFailure(error, "denied")
      ? `${spellCommand("bootstrap", config.environment)} as an administrator, and `
      : "";
    throw new ExpectedError(
      `${KEY}: not imported, so revoked certificates may still connect: ${messageOf(error)}\nRun ${first}up again.`,
    );
  }
}
