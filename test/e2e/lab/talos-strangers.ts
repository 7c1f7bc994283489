/** Calls a lab node's Talos API with a certificate that the node must reject, and reads what the node logs. */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { stringify } from "yaml";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import type { Site } from "../../rigs/drills/site";
import { builtProgram } from "../../rigs/lab/programs";

/** With `foreign`, the client trusts the node. With `other-cluster`, it has the whole talosconfig of another cluster. */
export type RejectedCertificate = "expired" | "foreign" | "other-cluster";

export async function callWithCertificate(site: Site, node: string, kind: RejectedCertificate): Promise<void> {
  const own = site.secrets.certs.os;
  const authority = kind === "expired" ? own : (await generateSecretsBundle(new Date())).certs.os;
  const { crt, key } = await issueClientCertificateAndKey({
    authority,
    commonName: "stranger",
    organizations: ["os:admin"],
    now: new Date(Date.now() - (kind === "expired" ? 2 * 3_600_000 : 0)),
    hours: 1,
  });
  const context = { ca: btoa((kind === "other-cluster" ? authority : own).crt), crt: btoa(crt), key: btoa(key) };
  const file = site.file("stranger.talosconfig");
  writeFileSync(file, stringify({ context: "a", contexts: { a: context } }), { mode: 0o600 });
  const address = site.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";
  const args = ["version", "--talosconfig", file, "--endpoints", address, "--nodes", address];
  expect((await site.cluster.lab.run(builtProgram("talosctl"), args)).code).not.toBe(0);
}

/** Returns the lines of the files that the log forwarder reads. */
export function readLogLines(site: Site, node: string, pattern: string): readonly string[] {
  const files = globSync(site.file(`nodes/${node}/disk/var/log/${pattern}`));
  return files.flatMap((file) => readFileSync(file, "utf8").split("\n"));
}
