/** Builds the Kubernetes documents of a Talos 1.14 machine configuration. */
import { createPublicKey } from "node:crypto";
import type { SecretsBundle } from "../../pki/bundle";
import { annotateKeys } from "../control-plane/key-rotation";
import { defined } from "../defined";
import { SIGN_ON_PREFIX } from "../kubernetes/people";
import { apiServerArguments, componentImage, issuersOf, POD_SECURITY, SCHEDULER_CONFIGURATION } from "./api-server";
import { AUDIT_POLICY } from "./audit-policy";
import { document } from "./document";
import { kubeletConfiguration, kubeletImage, nodeIpSubnets, nodeLabels, selectCredentialProviders } from "./kubelet";
import { planBindAddress } from "./metrics-listeners";
import { KUBE_PRISM_PORT } from "./network";
import type { ClusterPlan, MachineNodePlan } from "./plan";

/** Returns the Kubernetes documents that every node has but that differ between nodes, including the one for the CA. */
export function nodeDocuments(cluster: ClusterPlan, node: MachineNodePlan, secrets: SecretsBundle): readonly object[] {
  const configuration = selectCredentialProviders(cluster, node);
  return [
    kubeNode(cluster, node),
    document("KubeletConfig", {
      image: kubeletImage(cluster),
      defaultRuntimeSeccompProfileEnabled: true,
      config: kubeletConfiguration(node),
    }),
    ...(configuration === undefined ? [] : [document("KubeCredentialProviderConfig", { configuration })]),
    document(
      "KubeAPIServerCAConfig",
      node.role === "control-plane"
        ? renderAuthority(secrets, "k8s")
        : { acceptedCAs: [secrets.certs.k8s.crt, secrets.accepted?.certs.k8s.crt ?? []].flat() },
    ),
  ];
}

function renderAuthority({ certs, accepted }: SecretsBundle, name: "k8s" | "k8sAggregator"): Record<string, unknown> {
  const { crt, key } = certs[name];
  return { issuingCA: { cert: crt, key }, ...(accepted && { acceptedCAs: [accepted.certs[name].crt] }) };
}

/**
 * Returns the public key of a private key in PEM. A text that isn't PEM is a placeholder, and is returned unchanged.
 */
function derivePublicKey(key: string): string {
  return key.startsWith("-----BEGIN ") ? String(createPublicKey(key).export({ type: "spki", format: "pem" })) : key;
}

/** Returns the Kubernetes documents that are the same on every node of the cluster. */
export function clusterDocuments(cluster: ClusterPlan): readonly object[] {
  return [
    document("KubeClusterConfig", { clusterName: cluster.name, endpoint: cluster.endpoint }),
    document("KubeNetworkConfig", {
      dnsDomain: "cluster.local",
      podSubnets: [cluster.podCidr],
      serviceSubnets: [cluster.serviceCidr],
    }),
    document("KubePrismConfig", { port: KUBE_PRISM_PORT }),
  ];
}

function kubeNode(cluster: ClusterPlan, node: MachineNodePlan): object {
  const labels = nodeLabels(node);
  const controlPlane = {
    labels: { "node-role.kubernetes.io/control-plane": "", ...labels },
    taints: { "node-role.kubernetes.io/control-plane": "NoSchedule" },
  };
  const worker = Object.keys(labels).length === 0 ? {} : { labels };
  return document("KubeNodeConfig", {
    // The node registers with its fully qualified name, because the AWS cloud controller looks up the instance by it.
    registerWithFQDN: true,
    nodeIP: { validSubnets: nodeIpSubnets(cluster, node) },
    ...defined({ annotations: annotateKeys(cluster.keys) }),
    ...(node.role === "control-plane" ? controlPlane : worker),
  });
}

/**
 * Returns the documents with the keys that only control plane nodes get: the aggregator CA, the etcd encryption keys
 * and the service account key.
 */
export function controlPlaneSecrets(cluster: ClusterPlan, secrets: SecretsBundle): readonly object[] {
  const { certs, accepted } = secrets;
  const publicKeys = accepted && [derivePublicKey(accepted.certs.k8sServiceAccount.key)];
  const [issuer, ...olderIssuers] = issuersOf(cluster);
  return [
    document("KubeAggregatorCAConfig", renderAuthority(secrets, "k8sAggregator")),
    etcdEncryption(secrets),
    document("KubeServiceAccountConfig", {
      issuer: { privateKey: certs.k8sServiceAccount.key, issuerURL: issuer },
      // The audience is set to the API's endpoint, because API clients request tokens for that endpoint. Without this
      // list, the issuer would also be the audience.
      accepted: { issuers: olderIssuers, audiences: [cluster.endpoint], ...defined({ publicKeys }) },
    }),
  ];
}

/**
 * Returns the Kubernetes documents that are the same on every control plane node. There is no KubeFlannelCNIConfig,
 * because the CNI is an add-on.
 */
export function controlPlaneDocuments(cluster: ClusterPlan): readonly object[] {
  return [
    document("KubeAdmissionControlConfig", { name: "PodSecurity", configuration: POD_SECURITY }),
    document("KubeAuditPolicyConfig", { configuration: AUDIT_POLICY }),
    authentication(cluster),
    document("KubeAuthorizerConfig", { name: "node", type: "Node" }),
    document("KubeAuthorizerConfig", { name: "rbac", type: "RBAC" }),
    apiServer(cluster),
    document("KubeControllerManagerConfig", {
      image: componentImage("kube-controller-manager", cluster),
      ...planBindAddress(cluster, "kube-controller-manager"),
    }),
    document("KubeSchedulerConfig", {
      image: componentImage("kube-scheduler", cluster),
      ...planBindAddress(cluster, "kube-scheduler"),
      config: SCHEDULER_CONFIGURATION,
    }),
    document("KubeProxyConfig", { enabled: false }),
    document("KubeCoreDNSConfig", { enabled: true }),
  ];
}

/**
 * Returns the API server's authentication document, which turns anonymous requests off. Talos' default would let anyone
 * read the API server's health.
 */
function authentication({ singleSignOn }: ClusterPlan): object {
  return document("KubeAuthenticationConfig", {
    configuration: {
      apiVersion: "apiserver.config.k8s.io/v1",
      kind: "AuthenticationConfiguration",
      anonymous: { enabled: false },
      jwt: singleSignOn === undefined ? [] : [signOn(singleSignOn)],
    },
  });
}

function signOn({ issuerUrl, clientId, usernameClaim, groupsClaim }: NonNullable<ClusterPlan["singleSignOn"]>): object {
  const claim = (name: string) => ({ claim: name, prefix: SIGN_ON_PREFIX });
  return {
    issuer: { url: issuerUrl, audiences: [clientId] },
    claimMappings: { username: claim(usernameClaim), groups: claim(groupsClaim) },
  };
}

function apiServer(cluster: ClusterPlan): object {
  return document("KubeAPIServerConfig", {
    image: componentImage("kube-apiserver", cluster),
    extraArgs: apiServerArguments(cluster),
    certExtraSANs: [cluster.apiName],
    // The startup probes are off because they are anonymous. They would get a 401 response, and the kubelet would keep
    // restarting the API server.
    startupProbes: false,
  });
}

/**
 * Returns the document that encrypts Kubernetes Secrets in etcd. The provider and the key's name are those that Talos
 * has written since 1.3, so that a cluster that was created with them can still read its Secrets.
 */
function etcdEncryption({ secretboxEncryptionSecret, accepted, retired = [] }: SecretsBundle): object {
  const keys = [secretboxEncryptionSecret, accepted?.secretboxEncryptionSecret ?? [], retired].flat();
  return document("KubeEtcdEncryptionConfig", {
    config: {
      resources: [
        {
          resources: ["secrets"],
          providers: [
            // All encryption keys have the same name. The API server tries providers with the same key name in turn, so
            // the secrets bundle needs no names for its keys.
            ...keys.map((secret) => ({ secretbox: { keys: [{ name: "key2", secret }] } })),
            // The identity provider is only for reading Secrets that an older cluster stored unencrypted, until they
            // are written again.
            { identity: {} },
          ],
        },
      ],
    },
  });
}
