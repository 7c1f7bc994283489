/** Issues a client certificate for the Talos API. The caller keeps its private key. */
import { X509Certificate } from "node:crypto";
import { z } from "zod";
import { TALOS_ROLE_NAMES, TALOS_ROLES } from "../../model/talos-roles";
import { certify, type Signer } from "../../pki/client-certificate";
import { spellCommand } from "../../policy/spelling";
import type { Log } from "../log";
import { messageOf, StepError } from "../step-error";
import { type Proof, proofSchema } from "./identity-proof";

const requestSchema = z.strictObject({
  role: z.enum(TALOS_ROLE_NAMES),
  hours: z.number().positive(),
  /** Of P-256, which has 91 bytes. */
  publicKey: z.base64().length(124),
  /** By the person's own credentials, because a session's name is whatever its caller chose. */
  person: proofSchema,
  /** By a session of the role in IAM that stands for `role`. */
  session: proofSchema,
});
export type IssueRequest = z.infer<typeof requestSchema>;

export interface Issuing {
  /** How ARNs of sessions begin, up to the role's own name. */
  readonly rolePrefix: string;
  readonly signer: Signer;
  readonly provenBy: (proof: Proof, purpose: string) => Promise<string | undefined>;
  readonly log: Log;
}

/** A proof is good for one environment and one key. */
export function purposeOf(rolePrefix: string, publicKey: string): string {
  return `${rolePrefix} ${publicKey}`;
}

/** Returns the certificate and the issuer's. Logs one record, whatever happens. */
export async function issue(payload: unknown, { rolePrefix, signer, provenBy, log }: Issuing): Promise<string> {
  const record: Record<string, unknown> = {};
  try {
    const { data } = requestSchema.safeParse(payload);
    if (data === undefined) throw refusal("the request cannot be read", `use ${spellCommand("talosconfig")}`);
    const { role, hours, publicKey } = data;
    const [person, session] = await Promise.all(
      [data.person, data.session].map((proof) => provenBy(proof, purposeOf(rolePrefix, publicKey))),
    );
    // The trail's AssumeRole event has the same ID, and names who really took the role.
    const accessKeyId = /Credential=(\w+)/.exec(data.session.authorization)?.[1];
    Object.assign(record, { role: `os:${role}`, hours, person, session, accessKeyId });
    if (person === undefined || session === undefined)
      throw refusal("STS did not confirm the caller's identity", "sign in again, and check your clock");
    if (person.startsWith(rolePrefix))
      throw refusal(`${person} is a Talos role, not a user`, "use your own credentials");
    if (!session.startsWith(`${rolePrefix}${role}/`))
      throw refusal(`${session} does not grant os:${role}`, `ask to be listed in access.talos.${role}`);
    const { mostHours } = TALOS_ROLES[role];
    if (hours > mostHours)
      throw refusal(`os:${role} lasts ${mostHours} hours at most, got ${hours}`, "request fewer hours");
    // A common name has 64 characters, and an ARN ends with the person.
    const crt = await certify(
      publicKey,
      { commonName: person.slice(-64), organizations: [`os:${role}`], now: new Date(), hours },
      signer,
    );
    const { serialNumber, validTo } = new X509Certificate(crt);
    log({ step: "issue", what: "issued", ...record, serialNumber, until: new Date(validTo).toISOString() });
    return crt + signer.crt;
  } catch (error) {
    log({ step: "issue", what: "refused", ...record, reason: messageOf(error) });
    throw error;
  }
}

function refusal(message: string, next: string): StepError {
  return new StepError("issue", undefined, message, next);
}
