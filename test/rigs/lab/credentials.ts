/** Files for kubectl and talosctl in the lab, for an administrator. They are valid for a day. */
import { stringify } from "yaml";
import { joinTrustedCaCertificates, type SecretsBundle } from "../../../pki/bundle";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";

const HOURS = 24;

function encoded(text: string): string {
  return Buffer.from(text).toString("base64");
}

export async function kubeconfig(secrets: SecretsBundle, endpoint: string): Promise<string> {
  const { crt, key } = await issueClientCertificateAndKey({
    authority: secrets.certs.k8s,
    commonName: "lab",
    organizations: ["system:masters"],
    now: new Date(),
    hours: HOURS,
  });
  const cluster = {
    server: endpoint,
    "certificate-authority-data": encoded(joinTrustedCaCertificates(secrets, "k8s")),
  };
  const user = { "client-certificate-data": encoded(crt), "client-key-data": encoded(key) };
  return stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "lab", cluster }],
    users: [{ name: "lab", user }],
    contexts: [{ name: "lab", context: { cluster: "lab", user: "lab" } }],
    "current-context": "lab",
  });
}

export async function talosconfig(secrets: SecretsBundle, addresses: readonly string[]): Promise<string> {
  const { crt, key } = await issueClientCertificateAndKey({
    authority: secrets.certs.os,
    commonName: "lab",
    organizations: ["os:admin"],
    now: new Date(),
    hours: HOURS,
  });
  const context = {
    endpoints: addresses,
    nodes: addresses,
    ca: encoded(joinTrustedCaCertificates(secrets, "os")),
    crt: encoded(crt),
    key: encoded(key),
  };
  return stringify({ context: "lab", contexts: { lab: context } });
}
