/**
 * Plans the SSM session documents for the bastion. Each environment has its own documents. Palisade doesn't change the
 * default document, SSM-SessionManagerRunShell, because it applies to the whole account and region.
 */
import type { StackConfig } from "../config/schema/schema";
import { getKmsKeyAlias, getLogGroupName, hasSsoTunnel } from "./arns";
import { buildArn, getPhysicalName } from "./names";
import { countCidrAddresses, getAddressAtOffset } from "./network/cidr";
import { planDns } from "./network/dns";
import { getTierPlan, type NetworkPlan } from "./network/network";
import { planControlPlaneNodes } from "./nodes";

/** `tunnel` leads to the Kubernetes and Talos APIs, and `kubernetes-api` only to the first. */
export type TunnelDocumentKey = "tunnel" | "kubernetes-api";

export interface SessionDocumentPlan {
  readonly key: "shell" | TunnelDocumentKey;
  readonly name: string;
  /** The content of the SSM Session document. */
  readonly content: Readonly<Record<string, unknown>>;
}

/** The minutes without input after which a shell session ends. SSM allows 1 to 60. */
const IDLE_TIMEOUT_MINUTES = 20;
/** The maximum duration of a shell session, in minutes. SSM allows 1 to 1440. */
const MAX_SESSION_MINUTES = 60;
const KUBERNETES_API_PORT = 6443;
const TALOS_API_PORT = 50000;
const LOCAL_PORT_PARAMETER = {
  type: "String",
  description: "Port on the administrator's machine; 0 takes a free one",
  default: "0",
  allowedPattern: "^[0-9]{1,5}$",
};

export function planSessionDocuments(config: StackConfig, network: NetworkPlan): readonly SessionDocumentPlan[] {
  const plan = (key: SessionDocumentPlan["key"], content: SessionDocumentPlan["content"]): SessionDocumentPlan => ({
    key,
    name: getPhysicalName(config, key),
    content,
  });
  return [
    plan("shell", buildShellDocument(config)),
    plan("tunnel", buildTunnelDocument(config, network)),
    ...(hasSsoTunnel(config) ? [plan("kubernetes-api", buildKubernetesApiDocument(config))] : []),
  ];
}

/**
 * Builds the SSM document for shell sessions. A session is streamed to a CloudWatch log group line by line, and
 * encrypted end to end with the environment's KMS key for logs.
 */
function buildShellDocument(config: StackConfig): Readonly<Record<string, unknown>> {
  return {
    schemaVersion: "1.0",
    description: `Shell on the bastion of ${config.environment}, logged`,
    sessionType: "Standard_Stream",
    inputs: {
      s3BucketName: "",
      s3KeyPrefix: "",
      s3EncryptionEnabled: true,
      cloudWatchLogGroupName: getLogGroupName(config, "sessions"),
      cloudWatchEncryptionEnabled: true,
      cloudWatchStreamingEnabled: true,
      // The KMS key is named by its alias, because the alias is known before the key exists, and KMS accepts it for
      // encrypting and decrypting. This has not yet been tried in a real session.
      kmsKeyId: buildArn(config, "kms", getKmsKeyAlias(config, "logs")),
      idleSessionTimeout: String(IDLE_TIMEOUT_MINUTES),
      maxSessionDuration: String(MAX_SESSION_MINUTES),
      runAsEnabled: false,
    },
  };
}

/**
 * Builds the SSM document for port-forwarding sessions, which allows tunnels only to the Kubernetes API's name and the
 * nodes' addresses, on the ports of the Kubernetes and Talos APIs. Session Manager doesn't log forwarded traffic.
 * CloudTrail records who opened a session and where to, and the audit logs of the two APIs record the rest.
 */
function buildTunnelDocument(config: StackConfig, network: NetworkPlan): Readonly<Record<string, unknown>> {
  return {
    schemaVersion: "1.0",
    description: `Tunnel to the Kubernetes API and the Talos API of ${config.environment}`,
    sessionType: "Port",
    parameters: {
      host: {
        type: "String",
        description: "API name, or address of a control plane or worker",
        default: planDns(config).apiName,
        allowedPattern: buildHostPattern(config, network),
      },
      portNumber: {
        type: "String",
        description: `${KUBERNETES_API_PORT}: Kubernetes API; ${TALOS_API_PORT}: Talos API`,
        default: String(KUBERNETES_API_PORT),
        allowedPattern: `^(${KUBERNETES_API_PORT}|${TALOS_API_PORT})$`,
      },
      localPortNumber: LOCAL_PORT_PARAMETER,
    },
    properties: {
      type: "LocalPortForwarding",
      host: "{{ host }}",
      portNumber: "{{ portNumber }}",
      localPortNumber: "{{ localPortNumber }}",
    },
  };
}

/** Builds the SSM document for users of single sign-on. It has no parameter for the host or its port. */
function buildKubernetesApiDocument(config: StackConfig): Readonly<Record<string, unknown>> {
  return {
    schemaVersion: "1.0",
    description: `Tunnel to the Kubernetes API of ${config.environment}`,
    sessionType: "Port",
    parameters: { localPortNumber: LOCAL_PORT_PARAMETER },
    properties: {
      type: "LocalPortForwarding",
      host: planDns(config).apiName,
      portNumber: String(KUBERNETES_API_PORT),
      localPortNumber: "{{ localPortNumber }}",
    },
  };
}

/**
 * Builds a regular expression for the hosts that a bastion tunnel may lead to: the Kubernetes API's DNS name, the
 * addresses of control plane nodes, and any address in the worker tier.
 */
function buildHostPattern(config: StackConfig, network: NetworkPlan): string {
  const exact = [planDns(config).apiName, ...planControlPlaneNodes(config, network).map(({ address }) => address)];
  return `^(${[...exact.map(escapeDots), ...getTierPlan(network, "worker").cidrs.map(buildCidrPattern)].join("|")})$`;
}

function escapeDots(text: string): string {
  return text.replaceAll(".", "\\.");
}

/**
 * Builds a regular expression that matches the addresses of a CIDR block, in the plain syntax that every engine
 * supports.
 */
function buildCidrPattern(cidr: string): string {
  const first = getAddressAtOffset(cidr, 0).split(".").map(Number);
  const last = getAddressAtOffset(cidr, countCidrAddresses(cidr) - 1)
    .split(".")
    .map(Number);
  // Each octet gets its own pattern. This is exact, because a CIDR block contains every combination of the values that
  // its four octets can have.
  return first.map((lowest, index) => `(${listOctetPatterns(lowest, last[index] ?? lowest).join("|")})`).join("\\.");
}

/**
 * Builds the patterns that match the numbers from `lowest` to `highest`, grouped by tens. For example, 120 to 137 gives
 * 12[0-9] and 13[0-7].
 */
function listOctetPatterns(lowest: number, highest: number): readonly string[] {
  if (lowest === highest) return [String(lowest)];
  const patterns: string[] = [];
  for (let tens = Math.floor(lowest / 10); tens <= Math.floor(highest / 10); tens++) {
    const from = Math.max(lowest, tens * 10) % 10;
    const to = Math.min(highest, tens * 10 + 9) % 10;
    patterns.push(`${tens === 0 ? "" : tens}[${from}-${to}]`);
  }
  return patterns;
}
