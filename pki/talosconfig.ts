/** Renders a talosconfig, the file in which talosctl keeps its credentials. */
import { stringify } from "yaml";
import type { CertificateAndKey } from "./bundle";

export interface TalosconfigContext {
  readonly name: string;
  /** The certificate of the CA that issues the nodes' certificates. */
  readonly authority: string;
  readonly client: CertificateAndKey;
  /**
   * The address of the node to call. It is a single node, because the firewall prevents nodes from proxying calls to
   * each other.
   */
  readonly address: string;
  /** The endpoint at which this machine reaches the node, if that differs from the node's address. */
  readonly endpoint?: string;
}

export function renderTalosconfig({
  name,
  authority,
  client,
  address,
  endpoint = address,
}: TalosconfigContext): string {
  const context = {
    endpoints: [endpoint],
    nodes: [address],
    ca: btoa(authority),
    crt: btoa(client.crt),
    key: btoa(client.key),
  };
  return stringify({ context: name, contexts: { [name]: context } });
}
