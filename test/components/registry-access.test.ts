import { randomBytes } from "node:crypto";
import { gunzipSync } from "node:zlib";
import * as pulumi from "@pulumi/pulumi";
import { parseAllDocuments } from "yaml";
import { computeControlPlaneConfigDigests, MachineConfigs } from "../../components/nodes/machine-configs";
import { OFFICIAL_TALOS_SCHEMATIC_ID, TALOS_AMI_OWNER_ACCOUNT_ID } from "../../config/schema/contracts";
import type { StackConfig } from "../../config/schema/schema";
import { buildPlan } from "../../model/plan";
import { chooseImageReferenceToPull, warnOfCustomAmis } from "../../model/registries";
import { ProgramRecording } from "../support/components/recording";
import { createPrivateImagesConfig } from "../support/model/private-images";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";

const config = createPrivateImagesConfig();

it("puts a password, as text, only into the secret configurations", async () => {
  const random = randomBytes(12).toString("hex");
  const password = `${random} "a": #\\b`;
  const bundle = await getCachedSecretsBundle();
  const texts: string[] = [];
  const { stack } = await ProgramRecording.of(() => {
    const { controlPlanes, workers } = new MachineConfigs("configs", {
      machines: buildPlan(config).machines,
      bundle: pulumi.secret(bundle),
      registryPasswords: pulumi.secret(JSON.stringify({ "docker.io": password })),
    });
    const both = pulumi.all([controlPlanes["a"], workers["web"]]);
    const done = both.apply(([text = "", data = ""]) =>
      texts.push(text, String(gunzipSync(Buffer.from(data, "base64")))),
    );
    return { both, done };
  });
  const logins = texts.map((text) =>
    parseAllDocuments(text)
      .map((document) => document.toJS() as { readonly kind?: string })
      .filter(({ kind }) => kind === "RegistryAuthConfig"),
  );
  const login = { name: "registry-1.docker.io", username: "example", password };
  expect(logins).toMatchObject([[login], [login]]);
  expect(JSON.stringify(stack.deployment)).toContain("secret:registryPasswords.docker.io#1");
  expect(JSON.stringify(stack.deployment)).not.toContain(random);
});

it("replaces control plane nodes for a login's new revision, and not for ECR", () => {
  const digest = (one: StackConfig): unknown => computeControlPlaneConfigDigests(buildPlan(one).machines);
  expect(digest(createPrivateImagesConfig("v1.14.1", 2))).not.toEqual(digest(config));
  expect(digest({ ...config, applications: { ...config.applications, images: [] } })).toEqual(digest(config));
});

it("warns of an AMI that may lack the credential provider", () => {
  const warn = (talos: Partial<StackConfig["talos"]>): readonly string[] =>
    warnOfCustomAmis({ ...config, talos: { ...config.talos, ...talos } }).map(({ message }) => message);
  expect(warn({})).toEqual([expect.stringContaining("pool web must have the extension")]);
  expect(warn({ schematic: OFFICIAL_TALOS_SCHEMATIC_ID })).toEqual([]);
  expect(warn({ image: { owner: TALOS_AMI_OWNER_ACCOUNT_ID, name: "talos" } })).toEqual([]);
  expect(warnOfCustomAmis({ ...config, applications: { ...config.applications, images: [] } })).toEqual([]);
});

it("has an explicit setting for ECR with a custom AMI, and for pulling without the provider", () => {
  const plan = (applications: Partial<StackConfig["applications"]>) =>
    buildPlan({ ...config, applications: { ...config.applications, ...applications } });
  const [unset, on, off] = [plan({}), plan({ ecrCredentialProvider: true }), plan({ ecrCredentialProvider: false })];
  expect([unset, on, off].map(({ warnings }) => warnings.length)).toEqual([1, 0, 0]);
  expect(on).toEqual({ ...unset, warnings: [] });
  const { machines, roles, endpoints } = plan({ images: [] });
  expect([off.machines, off.roles, off.endpoints]).toEqual([machines, roles, endpoints]);
  expect(off.machines).not.toEqual(on.machines);
  expect(off.facts.imageSources).toEqual(config.applications.images);
});

it("names an add-on's image on Docker Hub only where that has a mirror or a rule for signatures", () => {
  const image = "public.ecr.aws/aquasecurity/kube-bench:v1@sha256:0";
  const mirrored = {
    ...config,
    registryMirrors: [{ registry: "docker.io", endpoint: "https://mirror.example.com", cidrs: [] }],
  };
  expect(chooseImageReferenceToPull(config, image)).toBe(image);
  expect(chooseImageReferenceToPull(mirrored, image)).toBe("docker.io/aquasec/kube-bench:v1@sha256:0");
  const imageVerification = [{ image: "docker.io/aquasec/*", verify: "skip" as const }];
  expect(chooseImageReferenceToPull({ ...config, talos: { ...config.talos, imageVerification } }, image)).toMatch(
    /^docker/,
  );
  expect(chooseImageReferenceToPull(mirrored, "quay.io/cilium/cilium:v1")).toBe("quay.io/cilium/cilium:v1");
});
