/**
 * Renders kubeconfigs that contain no secret. They call Palisade's credential plugin instead, which opens a connection
 * to the Kubernetes API, and signs a client certificate when one is needed.
 */
import type { KubernetesAccessPlan } from "./access";

/** The credential plugin's command, which client-go runs before it calls the Kubernetes API. */
export interface CredentialCommand {
  readonly command: string;
  readonly args: readonly string[];
  /** The environment variables that client-go adds to those of its own process. */
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  /**
   * True if client-go should pass the kubeconfig's CA certificates to the command, so that the command can tell the
   * user when they are outdated.
   */
  readonly provideClusterInfo?: true;
  /** The text that client-go shows if the command is not installed. */
  readonly installHint?: string;
}

export interface KubeconfigArgs {
  readonly cluster: string;
  readonly access: KubernetesAccessPlan;
  /** The certificate of the cluster's CA, in PEM format. */
  readonly caCertificate: string;
  readonly credential: CredentialCommand;
  /**
   * The role that the credential plugin signs in with, for a kubeconfig that users may merge with others. kubectl keeps
   * only the first entry with a name, so the user and a second context are then named "<cluster>:<role>".
   */
  readonly role?: string;
  /** The API's host and port, for a credential plugin that doesn't open the local port. */
  readonly address?: string;
}

const USER = "palisade-operator";

/**
 * Returns the credential plugin's command for kubeconfigs that are kept in the stack's state. The command runs in the
 * project's folder. Later releases of Palisade must keep accepting these arguments, because `refresh` and `destroy` use
 * the kubeconfig that the last `up` stored.
 */
export function buildCredentialCommand(environment: string, cliEntryPoint = "cli/start.mjs"): CredentialCommand {
  return { command: "node", args: [cliEntryPoint, "cluster-access", "credential", environment] };
}

/**
 * Renders a kubeconfig that gets its credentials from the credential plugin. The result is JSON, which is valid YAML,
 * so every client can read it.
 */
export function renderExecKubeconfig({
  cluster,
  access,
  caCertificate,
  credential,
  role,
  address,
}: KubeconfigArgs): string {
  const server = {
    server: `https://${address ?? `127.0.0.1:${access.localPort}`}`,
    "tls-server-name": access.serverName,
    "certificate-authority-data": Buffer.from(caCertificate, "utf8").toString("base64"),
  };
  const exec = {
    apiVersion: "client.authentication.k8s.io/v1",
    ...credential,
    // The plugin is never interactive, because `pulumi up` can't prompt the user while it runs.
    interactiveMode: "Never",
    provideClusterInfo: credential.provideClusterInfo ?? false,
  };
  if (role === undefined) return renderKubeconfig(cluster, server, USER, { exec });
  const name = `${cluster}:${role}`;
  return renderKubeconfig(cluster, server, name, { exec }, [name]);
}

/** A local port on which normally nothing listens, because unprivileged programs can't use it. */
const CLOSED_PORT = 1;

/**
 * Renders a kubeconfig that points to a closed port, for previews of a cluster whose CA doesn't exist yet. If the
 * kubeconfig were an unknown value instead, the properties of all Kubernetes objects would be missing from the preview,
 * and the policy pack couldn't check them.
 */
export function renderPlaceholderKubeconfig(cluster: string): string {
  return renderKubeconfig(cluster, { server: `https://127.0.0.1:${CLOSED_PORT}` }, USER, {});
}

/**
 * Renders a kubeconfig with one cluster and one user, as JSON. The current context has the cluster's name, which users'
 * scripts pass to `--context`. `aliases` are more names for that context.
 */
export function renderKubeconfig(
  cluster: string,
  server: object,
  user: string,
  credentials: object,
  aliases: readonly string[] = [],
): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": cluster,
    clusters: [{ name: cluster, cluster: server }],
    users: [{ name: user, user: credentials }],
    contexts: [cluster, ...aliases].map((name) => ({ name, context: { cluster, user } })),
  });
}
