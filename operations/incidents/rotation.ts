/**
 * Edits a machine configuration for each stage of replacing the Talos API's CA. `talosctl rotate-ca` has the same
 * stages, but can't be used: it calls nodes through each other, which the firewall forbids, and it can't resume.
 */
import { type Document, parseAllDocuments } from "yaml";
import type { CertificateAndKey } from "../../pki/bundle";

/** The old and the new CA of the Talos API during a rotation. */
export interface Rotation {
  readonly old: CertificateAndKey;
  readonly next: CertificateAndKey;
}

/**
 * A stage of a CA rotation. Nodes first accept the new CA, then it issues their certificates, and then the old CA is
 * dropped.
 */
export type Stage = "accept" | "issue" | "drop";

interface Trust {
  readonly ca: { readonly crt: string };
  readonly acceptedCAs?: readonly { readonly crt: string }[];
}

/**
 * Returns the machine configuration at the given stage of the rotation. A configuration that has reached or passed the
 * stage is returned unchanged. `role` must not come from the node, because a worker could claim to be a control plane
 * node and get the CA's key.
 */
export function atStage(text: string, { old, next }: Rotation, stage: Stage, role: "control-plane" | "worker"): string {
  const documents = parseAllDocuments(text) as Document[];
  const main = documents.find((document) => document.has("machine"));
  if (main === undefined) throw new Error("the configuration has no section machine");
  const { ca, acceptedCAs = [] } = (main.toJS() as { readonly machine: Trust }).machine;
  const is =
    (authority: CertificateAndKey) =>
    ({ crt }: Trust["ca"]) =>
      atob(crt).trim() === authority.crt.trim();
  const issues = is(next)(ca);
  const reached = {
    accept: issues || acceptedCAs.some(is(next)),
    issue: issues,
    drop: issues && !acceptedCAs.some(is(old)),
  };
  if (reached[stage]) return text;
  const others = acceptedCAs.filter((one) => !is(old)(one) && !is(next)(one));
  const accepted = [
    ...others,
    ...{ accept: [next], issue: [old], drop: [] }[stage].map(({ crt }) => ({ crt: btoa(crt) })),
  ];
  if (accepted.length > 0) main.setIn(["machine", "acceptedCAs"], accepted);
  else main.deleteIn(["machine", "acceptedCAs"]);
  if (stage !== "accept")
    main.setIn(["machine", "ca"], { crt: btoa(next.crt), key: role === "control-plane" ? btoa(next.key) : "" });
  return documents.map((document) => document.toString({ lineWidth: 0, directives: false })).join("---\n");
}
