/** Where requests enter the cluster: one gateway for all applications, and its certificate. */

import type { StackConfig } from "../../config/schema/schema";
import { type ApplicationsPlan, planApplications } from "../applications";
import { POD_NETWORK } from "./cluster-dns";
import { namespaceObjects, REACHABLE } from "./namespace";
import { type KubernetesObject, type ObjectGroup, OURS } from "./object";

export const GATEWAY = "gateway";
/** TLS secret with the applications' certificate. Whoever brings a certificate puts it there. */
const SECRET = "applications";
export const ISSUER = "lets-encrypt";

/** Undefined if nobody outside the cluster may reach applications. */
export function gateway(config: StackConfig): readonly ObjectGroup[] {
  const applications = planApplications(config);
  if (applications === undefined) return [];
  const { hostedZoneId } = applications;
  return [
    {
      name: GATEWAY,
      after: [POD_NETWORK],
      // Cilium makes a service with a node port for the gateway. Security groups open it to nobody.
      objects: [...namespaceObjects({ name: GATEWAY, quota: { pods: "0" }, nodePorts: 1 }, {}), listener(applications)],
    },
    ...(hostedZoneId === undefined ? [] : [certificate(config, applications, hostedZoneId)]),
  ];
}

function listener({ domain, gatewayPort }: ApplicationsPlan): KubernetesObject {
  return {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "Gateway",
    metadata: { name: "applications", namespace: GATEWAY, labels: OURS },
    spec: {
      gatewayClassName: "cilium",
      listeners: [
        {
          name: "https",
          protocol: "HTTPS",
          port: gatewayPort,
          hostname: `*.${domain}`,
          tls: { mode: "Terminate", certificateRefs: [{ name: SECRET }] },
          allowedRoutes: { namespaces: { from: "Selector", selector: { matchLabels: REACHABLE } } },
        },
      ],
    },
  };
}

function certificate({ account }: StackConfig, { domain }: ApplicationsPlan, hostedZoneID: string): ObjectGroup {
  return {
    name: "certificate",
    after: ["cert-manager", GATEWAY],
    objects: [
      {
        apiVersion: "cert-manager.io/v1",
        kind: "ClusterIssuer",
        metadata: { name: ISSUER, labels: OURS },
        spec: {
          acme: {
            server: "https://acme-v02.api.letsencrypt.org/directory",
            privateKeySecretRef: { name: ISSUER },
            // By a DNS record, because requests from the internet may not be let in, and a wildcard needs one anyway.
            solvers: [{ dns01: { route53: { region: account.region, hostedZoneID } } }],
          },
        },
      },
      {
        apiVersion: "cert-manager.io/v1",
        kind: "Certificate",
        metadata: { name: SECRET, namespace: GATEWAY, labels: OURS },
        spec: {
          secretName: SECRET,
          dnsNames: [`*.${domain}`],
          privateKey: { algorithm: "ECDSA", size: 256, rotationPolicy: "Always" },
          issuerRef: { group: "cert-manager.io", kind: "ClusterIssuer", name: ISSUER },
        },
      },
    ],
  };
}
