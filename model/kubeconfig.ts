/** Kubeconfigs without a secret: a credential plugin connects to the API, and signs a certificate when one is needed. */
import type { KubernetesAccessPlan } from "./access";

/** The command that client-go runs before it calls the API. */
export interface CredentialCommand {
  readonly command: string;
  readonly args: readonly string[];
  /** Passes the kubeconfig's CAs to the command, which reports outdated ones. */
  readonly provideClusterInfo?: true;
}

export interface KubeconfigArgs {
  readonly cluster: string;
  readonly access: KubernetesAccessPlan;
  /** PEM certificate of the cluster's CA. */
  readonly authority: string;
  readonly credential: CredentialCommand;
}

const USER = "palisade-operator";

/**
 * The command for kubeconfigs that are kept in the stack's state. It runs in the project's folder. `refresh` and
 * `destroy` run what the last `up` wrote, so this must keep working even if everything else about the command changes.
 */
export function credentialCommand(environment: string, commands = "cli/start.mjs"): CredentialCommand {
  return { command: "node", args: [commands, "cluster-access", "credential", environment] };
}

/** In JSON, which is valid YAML, so every client can read it. */
export function kubeconfig({ cluster, access, authority, credential }: KubeconfigArgs): string {
  const server = {
    server: `https://127.0.0.1:${access.localPort}`,
    "tls-server-name": access.serverName,
    "certificate-authority-data": Buffer.from(authority, "utf8").toString("base64"),
  };
  const exec = {
    apiVersion: "client.authentication.k8s.io/v1",
    ...credential,
    // `pulumi up` can't ask anyone a question while it runs.
    interactiveMode: "Never",
    provideClusterInfo: credential.provideClusterInfo ?? false,
  };
  return renderKubeconfig(cluster, server, USER, { exec });
}

/** Nothing listens there: ordinary programs can't use this port. */
const CLOSED_PORT = 1;

/**
 * For previews of a cluster whose CA doesn't exist yet. With an unknown kubeconfig, the properties of all Kubernetes
 * objects would be missing from the preview and the policies. A known one that leads nowhere avoids that.
 */
export function unreachableKubeconfig(cluster: string): string {
  return renderKubeconfig(cluster, { server: `https://127.0.0.1:${CLOSED_PORT}` }, USER, {});
}

export function renderKubeconfig(cluster: string, server: object, user: string, credentials: object): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": cluster,
    clusters: [{ name: cluster, cluster: server }],
    users: [{ name: user, user: credentials }],
    contexts: [{ name: cluster, context: { cluster, user } }],
  });
}
