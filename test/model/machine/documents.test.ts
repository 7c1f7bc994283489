import { parseAllDocuments } from "yaml";
import { getTalosVersion } from "../../../config/schema/talos-versions";
import { buildMachineConfigDocuments, renderMachineConfig } from "../../../model/machine/documents";
import { type ControlPlaneOrWorkerMachinePlan, listAllMachinePlans } from "../../../model/machine/plan";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { renderYamlDocuments } from "../../../model/user-data";
import {
  createFullConfig,
  createMinimalConfig,
  planMachinesForConfig,
  SELF_DESCRIBING_BUNDLE,
  TALOS_MINOR_VERSIONS,
} from "../../support/model/machine/clusters";

const CLUSTERS = TALOS_MINOR_VERSIONS.flatMap((contract) =>
  ([createMinimalConfig, createFullConfig] as const).map(
    (make) => [contract, make.name, planMachinesForConfig(make(contract))] as const,
  ),
);

const ISSUER = "https://palisade-test-issuer-111122223333-eu-central-1.s3.eu-central-1.amazonaws.com";
const ENDPOINT = "https://api.test.palisade.internal:6443";

const kindOf = (document: object) => (document as { kind?: string }).kind ?? "v1alpha1";
const nameOf = (document: object) => (document as { name?: string }).name ?? "";
type Document = Readonly<Record<string, never>>;

function documentsOf(
  contract: (typeof TALOS_MINOR_VERSIONS)[number],
  role: ControlPlaneOrWorkerMachinePlan["role"],
  make = createFullConfig,
) {
  const { cluster, controlPlanes, workers } = planMachinesForConfig(make(contract));
  const node = role === "worker" ? workers[0] : controlPlanes[0];
  if (node === undefined) throw new Error(`no ${role}`);
  return buildMachineConfigDocuments(cluster, node, PLACEHOLDER_SECRETS_BUNDLE);
}

function getOnlyDocument(documents: readonly object[], kind: string, name = ""): Document {
  const found = documents.filter((document) => kindOf(document) === kind && (name === "" || nameOf(document) === name));
  if (found.length !== 1) throw new Error(`${found.length} documents ${kind} ${name}`);
  return found[0] as Document;
}

describe.each(CLUSTERS)("contract %s, %s", (_, __, { cluster, controlPlanes, workers }) => {
  const nodes = [...controlPlanes, ...workers];

  it("gives a worker no private key and nothing about etcd", () => {
    for (const node of workers) {
      const text = renderMachineConfig(cluster, node, SELF_DESCRIBING_BUNDLE);
      const inClear = text.replace(/LS0tLS1C[A-Za-z0-9+/=]*/g, (base64) => Buffer.from(base64, "base64").toString());
      expect(inClear).not.toMatch(/certs\.\w+\.key/);
      expect(inClear).not.toMatch(/secretboxencryptionsecret|etcd|aggregator/i);
      expect(inClear).toContain("certs.os.crt");
      expect(inClear).toContain("certs.k8s.crt");
      expect(inClear).toContain("marked-trustdinfo.token");
    }
  });

  it("gives a control plane every part of the bundle", () => {
    const text = renderMachineConfig(
      cluster,
      controlPlanes[0] as ControlPlaneOrWorkerMachinePlan,
      SELF_DESCRIBING_BUNDLE,
    );
    const inClear = text.replace(/LS0tLS1C[A-Za-z0-9+/=]*/g, (base64) => Buffer.from(base64, "base64").toString());
    for (const part of ["etcd", "k8s", "k8saggregator", "os"]) {
      expect(inClear).toContain(`certs.${part}.crt`);
      expect(inClear).toContain(`certs.${part}.key`);
    }
    for (const part of [
      "cluster.id",
      "cluster.secret",
      "secrets.bootstraptoken",
      "secrets.secretboxencryptionsecret",
    ]) {
      expect(inClear).toContain(`marked-${part}`);
    }
    expect(inClear).toContain("certs.k8sserviceaccount.key");
  });

  it("contains each document once, and its text can be read back", () => {
    for (const node of nodes) {
      const documents = buildMachineConfigDocuments(cluster, node, SELF_DESCRIBING_BUNDLE);
      const names = documents.map((document) => `${kindOf(document)} ${nameOf(document)}`);
      expect(new Set(names).size).toBe(names.length);
      const read = parseAllDocuments(renderYamlDocuments(documents), { version: "1.1" }).map((item) => item.toJS());
      expect(read).toEqual(JSON.parse(JSON.stringify(documents)));
    }
  });

  it("gives the same text for the same plan and secrets, and for a newly built plan", () => {
    const [node] = nodes;
    if (node === undefined) throw new Error("no node");
    const text = renderMachineConfig(cluster, node, SELF_DESCRIBING_BUNDLE);
    expect(renderMachineConfig(cluster, node, SELF_DESCRIBING_BUNDLE)).toBe(text);
    expect(renderMachineConfig({ ...cluster }, { ...node }, SELF_DESCRIBING_BUNDLE)).toBe(text);
    expect(renderMachineConfig(cluster, node, PLACEHOLDER_SECRETS_BUNDLE)).not.toBe(text);
  });
});

describe.each(TALOS_MINOR_VERSIONS)("control planes of contract %s", (contract) => {
  it("find each other by the API's name, without the discovery service; workers use DNS", () => {
    const hosts = (role: ControlPlaneOrWorkerMachinePlan["role"]) =>
      documentsOf(contract, role, createMinimalConfig).filter((document) => kindOf(document) === "StaticHostConfig");
    expect(hosts("control-plane")).toEqual(
      ["10.40.16.10", "10.40.18.11", "10.40.20.12"].map((name) => ({
        apiVersion: "v1alpha1",
        kind: "StaticHostConfig",
        name,
        hostnames: ["api.test.palisade.internal"],
      })),
    );
    expect(hosts("worker")).toEqual([]);
  });
});

describe("contract 1.13", () => {
  it("has all of Kubernetes in the v1alpha1 document", () => {
    for (const role of ["control-plane", "worker"] as const) {
      const kinds = documentsOf("1.13", role).map(kindOf);
      expect(kinds.filter((kind) => kind.startsWith("Kube") && kind !== "KubeSpanConfig")).toEqual([]);
      expect(kinds).not.toContain("SysctlConfig");
      expect(kinds).not.toContain("ResolverConfig");
    }
  });

  it("sets TLS 1.3 and the issuer by argument", () => {
    const { cluster } = getOnlyDocument(documentsOf("1.13", "control-plane"), "v1alpha1") as unknown as {
      cluster: { apiServer: { extraArgs: object } };
    };
    expect(cluster.apiServer.extraArgs).toEqual({
      "audit-log-maxage": "30",
      "audit-log-maxbackup": "10",
      "audit-log-maxsize": "100",
      "service-account-extend-token-expiration": "false",
      "kubelet-certificate-authority": "/system/secrets/kubernetes/kube-apiserver/ca.crt",
      "service-account-issuer": [ISSUER, ENDPOINT],
      "service-account-jwks-uri": `${ISSUER}/openid/v1/jwks`,
      "service-account-max-token-expiration": "24h",
      "tls-min-version": "VersionTLS13",
      "oidc-issuer-url": "https://login.example.com/realms/example",
      "oidc-client-id": "palisade",
      "oidc-username-claim": "email",
      "oidc-username-prefix": "sso:",
      "oidc-groups-claim": "groups",
      "oidc-groups-prefix": "sso:",
    });
  });
});

describe("contract 1.14", () => {
  const documents = documentsOf("1.14", "control-plane");

  it("has Kubernetes settings only in their own documents", () => {
    const v1alpha1 = getOnlyDocument(documents, "v1alpha1") as unknown as { machine: object; cluster: object };
    expect(Object.keys(v1alpha1.machine)).toEqual(["type", "token", "ca", "certSANs", "features"]);
    expect(Object.keys(v1alpha1.cluster)).toEqual(["token", "etcd", "adminKubeconfig", "externalCloudProvider"]);
  });

  it("leaves TLS to Talos, which denies the argument, and turns off the probes together with anonymous access", () => {
    const apiServer = getOnlyDocument(documents, "KubeAPIServerConfig") as unknown as {
      extraArgs: object;
      startupProbes: boolean;
    };
    expect(Object.keys(apiServer.extraArgs)).not.toContain("tls-min-version");
    expect(apiServer.startupProbes).toBe(false);
    expect(getOnlyDocument(documents, "KubeAuthenticationConfig")["configuration"]).toMatchObject({
      anonymous: { enabled: false },
    });
  });

  it("reads the key of an older cluster: the same provider, the same name", () => {
    const { config } = getOnlyDocument(documents, "KubeEtcdEncryptionConfig") as unknown as {
      config: { resources: readonly { providers: readonly object[] }[] };
    };
    expect(config.resources[0]?.providers).toEqual([
      { secretbox: { keys: [{ name: "key2", secret: "secret:secrets.secretboxencryptionsecret" }] } },
      { identity: {} },
    ]);
  });

  it("issues tokens with the bucket's address, and accepts those for the endpoint, which clients request", () => {
    expect(getOnlyDocument(documents, "KubeServiceAccountConfig")).toMatchObject({
      issuer: { issuerURL: ISSUER },
      accepted: { issuers: [ENDPOINT], audiences: [ENDPOINT] },
    });
  });

  it("has no CNI and no kube-proxy", () => {
    expect(documents.map(kindOf)).not.toContain("KubeFlannelCNIConfig");
    expect(getOnlyDocument(documents, "KubeProxyConfig")["enabled"]).toBe(false);
  });
});

describe.each(TALOS_MINOR_VERSIONS)("settings in contract %s", (contract) => {
  const documents = documentsOf(contract, "worker");
  const without = documentsOf(contract, "worker", createMinimalConfig);

  it("mirror a registry without falling back to it, and keep the path of a complete address", () => {
    expect(getOnlyDocument(documents, "RegistryMirrorConfig", "docker.io")).toMatchObject({
      endpoints: [{ url: "https://mirror.example.com/v2/docker.io", overridePath: true }],
      skipFallback: true,
    });
    expect(getOnlyDocument(documents, "RegistryMirrorConfig", "registry.example.com:5000")["endpoints"]).toEqual([
      { url: "https://mirror.example.com/team" },
    ]);
  });

  it("verify images in the order of the rules", () => {
    const { rules } = getOnlyDocument(documents, "ImageVerificationConfig") as unknown as { rules: readonly object[] };
    expect(rules).toMatchObject([
      { image: "ghcr.io/siderolabs/*", keyless: { issuer: "https://token.actions.githubusercontent.com" } },
      { image: "registry.example.com:5000/team/*", publicKey: {} },
      { image: "registry.example.com/broken/*", deny: true },
      { image: "*", skip: true },
    ]);
  });

  it("register a worker with its taints, which it could not add later", () => {
    const kubelet =
      contract === "1.13"
        ? (getOnlyDocument(documents, "v1alpha1") as unknown as { machine: { kubelet: { extraConfig: object } } })
            .machine.kubelet.extraConfig
        : getOnlyDocument(documents, "KubeletConfig")["config"];
    expect(kubelet).toMatchObject({
      registerWithTaints: [
        { key: "example.com/dedicated", value: "ingress", effect: "NoSchedule" },
        { key: "example.com/spot", effect: "PreferNoSchedule" },
      ],
    });
  });

  it("encrypt disks, and bind EPHEMERAL to its STATE, which doesn't support this itself", () => {
    const key = (name: string, from: readonly object[]) =>
      (getOnlyDocument(from, "VolumeConfig", name) as unknown as { encryption: { keys: readonly object[] } }).encryption
        .keys;
    expect(key("STATE", without)).toEqual([{ slot: 0, nodeID: {} }]);
    expect(key("EPHEMERAL", without)).toEqual([{ slot: 0, nodeID: {}, lockToState: true }]);
    expect(key("STATE", documents)).toEqual([{ slot: 0, tpm: { checkSecurebootStatusOnEnroll: true } }]);
  });

  it("add nothing if they aren't set", () => {
    const kinds = without.map(kindOf);
    for (const kind of ["KubeSpanConfig", "RegistryMirrorConfig", "TrustedRootsConfig", "ImageVerificationConfig"]) {
      expect(kinds).not.toContain(kind);
      expect(documents.map(kindOf)).toContain(kind);
    }
  });

  it("state discovery either way", () => {
    const config = createMinimalConfig(contract);
    const of = (discovery: "service" | "off") => {
      const { cluster, workers } = planMachinesForConfig({ ...config, talos: { ...config.talos, discovery } });
      return buildMachineConfigDocuments(
        cluster,
        workers[0] as ControlPlaneOrWorkerMachinePlan,
        PLACEHOLDER_SECRETS_BUNDLE,
      );
    };
    if (getTalosVersion(contract).layout === "1.14") {
      expect(getOnlyDocument(of("service"), "DiscoveryServiceConfig")["endpoint"]).toBe("https://discovery.talos.dev/");
      expect(of("off").map(kindOf)).not.toContain("DiscoveryServiceConfig");
      return;
    }
    const discovery = (documents: readonly object[]) =>
      (getOnlyDocument(documents, "v1alpha1") as unknown as { cluster: { discovery: object } }).cluster.discovery;
    expect(discovery(of("service"))).toEqual({
      enabled: true,
      registries: { kubernetes: { disabled: true }, service: {} },
    });
    expect(discovery(of("off"))).toEqual({
      enabled: false,
      registries: { kubernetes: { disabled: true }, service: { disabled: true } },
    });
  });

  it("is off by default if no node can reach the service", () => {
    const config = createMinimalConfig(contract);
    const { cluster } = planMachinesForConfig({ ...config, network: { ...config.network, mode: "isolated" } });
    expect(cluster.discovery).toBe("off");
  });
});

test("each control plane has its own address, and every pool its own configuration", () => {
  const machines = planMachinesForConfig(createFullConfig("1.14"));
  expect(listAllMachinePlans(machines).map(({ name }) => name)).toEqual([
    "control-plane-a",
    "control-plane-b",
    "control-plane-c",
    "worker-general",
  ]);
  const texts = machines.controlPlanes.map((node) =>
    renderMachineConfig(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE),
  );
  machines.controlPlanes.forEach(({ address }, index) => {
    expect(texts.map((text) => text.includes(`${address}/32`))).toEqual(texts.map((_, other) => other === index));
  });
});
