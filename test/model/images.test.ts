import { REGISTRIES_REQUIRING_MIRRORS } from "../../config/schema/registry-schema";
import type { StackConfig } from "../../config/schema/schema";
import { KUBE_BENCH_ADD_ON } from "../../model/add-ons/kube-bench";
import { LOG_FORWARDER_ADD_ON } from "../../model/add-ons/log-forwarder";
import { listHelmReleases, planAddOns } from "../../model/add-ons/plan";
import { getTalosImageTags, type ImageReference, planImages } from "../../model/images";
import { planVpcEndpoints } from "../../model/network/endpoints";
import { planNetwork } from "../../model/network/network";
import { createStackConfig } from "../support/model/stack-config";

const schematic = "0".repeat(64);

function config(change: Partial<StackConfig> = {}, mode: "public-egress" | "isolated" = "public-egress"): StackConfig {
  const plain = createStackConfig({ mode });
  return { ...plain, talos: { ...plain.talos, version: "v1.14.1" }, ...change };
}

const isolated = config(
  {
    registryMirrors: REGISTRIES_REQUIRING_MIRRORS.map((registry) => ({
      registry,
      endpoint: `https://mirror.example.com/v2/${registry}`,
      cidrs: ["10.40.112.0/28"],
    })),
  },
  "isolated",
);

const images = (of: StackConfig) => planImages(of, planAddOns(of, planNetwork(of)));
const of = (kind: ImageReference["kind"], of: StackConfig) => images(of).filter((image) => image.kind === kind);
const references = (kind: ImageReference["kind"], from: StackConfig) =>
  of(kind, from).map(({ reference }) => reference);

/** The images of the add-ons. */
const addOns = planAddOns(config(), planNetwork(config()));
const cilium = listHelmReleases(addOns).find(({ name }) => name === "cilium");
const ofAddOns = [addOns.certificateApprover.image, ...listHelmReleases(addOns).flatMap(({ images }) => images)];

describe("container images", () => {
  it("are those of Talos 1.14.1, its Kubernetes, and the add-ons", () => {
    expect(references("container-image", config())).toEqual([
      "registry.k8s.io/kube-apiserver:v1.36.2",
      "registry.k8s.io/kube-controller-manager:v1.36.2",
      "registry.k8s.io/kube-scheduler:v1.36.2",
      "registry.k8s.io/etcd:3.7.1",
      "ghcr.io/siderolabs/kubelet:v1.36.2",
      "registry.k8s.io/pause:3.10.2",
      "registry.k8s.io/coredns/coredns:v1.14.7",
      `factory.talos.dev/aws-installer/${schematic}:v1.14.1`,
      ...ofAddOns.toSpliced(1, 0, LOG_FORWARDER_ADD_ON.image, KUBE_BENCH_ADD_ON.image),
    ]);
  });

  it("follow the contract", () => {
    const older = config({ talos: { ...config().talos, version: "v1.13.9" } });
    expect(references("container-image", older)).toEqual(
      expect.arrayContaining([
        "registry.k8s.io/etcd:v3.6.12",
        "registry.k8s.io/coredns/coredns:v1.14.6",
        `factory.talos.dev/aws-installer/${schematic}:v1.13.9`,
      ]),
    );
  });

  // Each row has the tags in the source of these patch releases: pkg/machinery/constants and pkg/images.
  it.each<[string, readonly number[], string, string, string]>([
    ["1.13", [0], "v3.6.9", "v1.14.2", "3.10.1"],
    ["1.13", [1, 2, 3], "v3.6.11", "v1.14.2", "3.10.1"],
    ["1.13", [4, 5, 6], "v3.6.12", "v1.14.2", "3.10.1"],
    ["1.13", [7], "v3.6.12", "v1.14.4", "3.10.1"],
    ["1.13", [8, 9], "v3.6.12", "v1.14.6", "3.10.1"],
    ["1.13", [10, 11, 12, 13, 14], "v3.6.14", "v1.14.7", "3.10.1"],
    ["1.14", [0, 1, 2], "3.7.1", "v1.14.7", "3.10.2"],
    ["1.14", [3, 4], "v3.7.2", "v1.14.7", "3.10.2"],
    ["1.14", [5, 6], "v3.7.3", "v1.14.7", "3.10.2"],
    ["1.14", [7, 8], "v3.7.4", "v1.14.7", "3.10.2"],
    ["1.14", [9], "v3.7.5", "v1.14.7", "3.10.2"],
    ["1.15", [0], "v3.7.5", "v1.15.0", "3.10.2"],
  ])(
    "of Talos %s, patch releases %j, include etcd %s, CoreDNS %s and pause %s",
    (minor, patches, etcd, coreDns, pause) => {
      for (const patch of patches) {
        const patched = config({ talos: { ...config().talos, version: `v${minor}.${patch}` } });
        const known = of("container-image", patched).flatMap(({ reference, guessed }) => (guessed ? [] : reference));
        const names = [`etcd:${etcd}`, `coredns/coredns:${coreDns}`, `pause:${pause}`];
        expect(known).toEqual(expect.arrayContaining(names.map((name) => `registry.k8s.io/${name}`)));
      }
    },
  );

  it.each(["v1.13.100", "v1.14.100", "v1.15.100"])("of the unknown release %s have three guessed tags", (version) => {
    const guesses = of("container-image", config({ talos: { ...config().talos, version } })).filter(
      ({ guessed }) => guessed,
    );
    expect(guesses.map(({ reference }) => /(\w+):/.exec(reference)?.[1])).toEqual(["etcd", "pause", "coredns"]);
  });

  it("are unknown for a version without a row", () => {
    expect(() => getTalosImageTags("v1.99.0")).toThrow("Talos v1.99.0 is not supported by this release of Palisade");
  });

  it("come from their own registry, or from its mirror", () => {
    for (const { reference, source } of of("container-image", config())) expect(source).toBe(reference);
    const sources = of("container-image", isolated).map(({ source }) => source);
    expect(sources).toContain("mirror.example.com/v2/registry.k8s.io/kube-apiserver:v1.36.2");
    expect(sources).toContain("mirror.example.com/v2/ghcr.io/siderolabs/kubelet:v1.36.2");
    expect(sources).toContain(`mirror.example.com/v2/factory.talos.dev/aws-installer/${schematic}:v1.14.1`);
  });

  it("of an isolated environment all come from mirrors", () => {
    const outside = of("container-image", isolated).filter(({ source }) => !source.startsWith("mirror.example.com/"));
    expect(outside).toEqual([]);
  });

  it("have no double slash if the mirror's address ends with a slash", () => {
    const mirror = { registry: "ghcr.io", endpoint: "https://mirror.example.com/ghcr/", cidrs: [] };
    const sources = of("container-image", config({ registryMirrors: [mirror] })).map(({ source }) => source);
    expect(sources).toContain("mirror.example.com/ghcr/siderolabs/kubelet:v1.36.2");
  });
});

test("charts have the address where they are published, and the file that Pulumi's machine needs", () => {
  expect(of("chart", config()).find(({ usedBy }) => usedBy === "pod network")).toMatchObject({
    reference: cilium?.chart.url,
    source: expect.stringContaining(cilium?.chart.digest ?? "?"),
  });
  expect(of("chart", isolated)).toHaveLength(listHelmReleases(addOns).length);
});

describe("machine images", () => {
  it("are the nodes' and the bastion's, by id or by owner and name", () => {
    const named = { owner: "540036508848", name: "talos-v1.14.1-eu-central-1-amd64" };
    expect(of("machine-image", config({ talos: { ...config().talos, image: named } }))).toEqual([
      {
        kind: "machine-image",
        reference: "540036508848/talos-v1.14.1-eu-central-1-amd64",
        usedBy: "control planes and workers",
        source: "EC2 images of eu-central-1",
      },
      {
        kind: "machine-image",
        reference: "ami-0123456789abcdef0",
        usedBy: "bastion",
        source: "EC2 images of eu-central-1",
      },
    ]);
  });
});

describe("endpoints", () => {
  it.each([["public-egress"], ["isolated"]] as const)("name every AWS service of the %s plan", (mode) => {
    const from = mode === "isolated" ? isolated : config();
    const { interfaces, s3 } = planVpcEndpoints(from);
    const services = references("endpoint", from).filter((reference) => reference.startsWith("com.amazonaws."));
    expect(services).toEqual([...interfaces.map(({ serviceName }) => serviceName), s3.serviceName]);
  });

  it("name a mirror's address once, with the registries that it serves and the networks that are opened for it", () => {
    const mirrors = ["ghcr.io", "quay.io"].map((registry) => ({
      registry,
      endpoint: "https://mirror.example.com",
      cidrs: ["10.40.112.0/28"],
    }));
    const shared = config({ registryMirrors: mirrors });
    expect(of("endpoint", shared).filter(({ usedBy }) => usedBy.startsWith("registry mirror"))).toEqual([
      {
        kind: "endpoint",
        reference: "https://mirror.example.com",
        usedBy: "registry mirror of ghcr.io, quay.io",
        source: "10.40.112.0/28",
      },
    ]);
    const [kubelet] = of("container-image", shared).filter(({ reference }) => reference.includes("kubelet"));
    expect(kubelet?.source).toBe("mirror.example.com/siderolabs/kubelet:v1.36.2 (ns=ghcr.io)");
  });

  it("of an isolated environment name nothing on the internet", () => {
    expect(of("endpoint", isolated).filter(({ source }) => source === "internet")).toEqual([]);
    expect(references("endpoint", isolated)).toContain("https://mirror.example.com/v2/quay.io");
  });

  it("with public egress name the mirror, each registry without one, and Talos discovery", () => {
    const mirror = { registry: "ghcr.io", endpoint: "https://mirror.example.com/ghcr", cidrs: [] };
    const internet = of("endpoint", config({ registryMirrors: [mirror] })).filter(
      ({ source }) => source === "internet",
    );
    expect(internet.map(({ reference }) => reference)).toEqual([
      "https://mirror.example.com/ghcr",
      "https://registry.k8s.io",
      "https://factory.talos.dev",
      "https://public.ecr.aws",
      "https://quay.io",
      "https://discovery.talos.dev",
    ]);
  });

  it("leave out Talos discovery if it's off", () => {
    const { talos } = config();
    const off = config({ talos: { ...talos, discovery: "off" } });
    expect(references("endpoint", config())).toContain("https://discovery.talos.dev");
    expect(references("endpoint", off)).not.toContain("https://discovery.talos.dev");
    expect(references("endpoint", off)).toContain("https://registry.k8s.io");
  });

  it("name the log collector", () => {
    const withCollector = createStackConfig({ siem: { cidrs: ["192.0.2.128/26"], port: 6514 } });
    expect(of("endpoint", withCollector)).toContainEqual({
      kind: "endpoint",
      reference: "tls://collector.example.com:6514",
      usedBy: "log collector",
      source: "192.0.2.128/26",
    });
  });
});

test("nothing is listed twice", () => {
  for (const from of [config(), isolated]) {
    const all = images(from).map(({ reference }) => reference);
    expect(new Set(all).size).toBe(all.length);
  }
});
