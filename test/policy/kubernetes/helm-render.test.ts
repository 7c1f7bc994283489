/** Charts that can't be rendered. test/e2e/review/team-charts.review.ts has those that Helm renders. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HELM_CHART_TYPE, HELM_RELEASE_TYPE } from "../../../policy/kubernetes/helm-render";
import type { FixtureProperties } from "../../support/policy/fixture";
import { createHelmResource, listUnsuppressedFindings } from "../../support/policy/kubernetes/helm-fixture";

const REMOTE = { chart: "shop", version: "1.2.3", repositoryOpts: { repo: "https://charts.example.com" } };
const folder = mkdtempSync(join(tmpdir(), "palisade-chart-"));

beforeAll(() => {
  process.env["PALISADE_HELM"] = join(folder, "absent");
});
afterAll(() => {
  delete process.env["PALISADE_HELM"];
  rmSync(folder, { recursive: true });
});

function readDigest(inputs: FixtureProperties): string | undefined {
  return listUnsuppressedFindings([createHelmResource(inputs)])[0]?.digest;
}

describe.each([HELM_RELEASE_TYPE, HELM_CHART_TYPE])("a remote %s", (type) => {
  const release = createHelmResource(REMOTE, type);
  const [finding] = listUnsuppressedFindings([release]);

  it("is not checked, and the finding says how to change that", () => {
    expect(finding).toMatchObject({ urn: release.urn, outcome: "inconclusive" });
    expect(finding?.message).toMatch(/download it with helm pull.*\(digest: sha256:\w{32}\)$/);
  });

  it("is accepted only with its digest, and until it changes", () => {
    const entry = { urn: release.urn, digest: finding?.digest };
    expect(listUnsuppressedFindings([release], entry)).toEqual([]);
    expect(listUnsuppressedFindings([release], { urn: release.urn })).toHaveLength(1);
    for (const change of [{ version: "1.2.4" }, { values: { privileged: true } }, { namespace: "kube-system" }]) {
      expect(listUnsuppressedFindings([createHelmResource({ ...REMOTE, ...change }, type)], entry)).toHaveLength(1);
    }
  });
});

test.each([{ version: "^1.2.0" }, { version: null }])("a remote chart with %j cannot be accepted", (change) => {
  const release = createHelmResource({ ...REMOTE, ...change });
  const entries = [{ urn: release.urn }, { urn: release.urn, digest: "none" }];
  expect(listUnsuppressedFindings([release], ...entries)).toMatchObject([{ digest: "none" }]);
});

test("the digest is the same offline and with what the provider adds, and holds no secret", () => {
  const offline = { ...REMOTE, valueYamlFiles: [{ text: "a: {b: yes}" }], values: { a: { password: "mock" } } };
  const deployed = {
    ...REMOTE,
    name: "shop-1a2b3c4d",
    valueYamlFiles: [{ text: Promise.resolve("") }],
    values: { a: { password: "real", b: true } },
  };
  expect(readDigest(deployed)).toBe(readDigest(offline));
  expect(readDigest(offline)).not.toBe(readDigest(REMOTE));
});

test.each([
  ["ClusterIP", "LoadBalancer"],
  ["internal", "internet-facing"],
  ["RuntimeDefault", "Unconfined"],
  ["false", "true"],
])("the digest changes when a value goes from %s to %s", (before, after) => {
  expect(readDigest({ ...REMOTE, values: { a: after } })).not.toBe(readDigest({ ...REMOTE, values: { a: before } }));
});

test("without Helm, a local chart has a digest of its files", () => {
  writeFileSync(join(folder, "values.yaml"), "a: 1");
  const [finding] = listUnsuppressedFindings([createHelmResource({ chart: folder })]);
  expect(finding?.message).toContain("helm was not found; install Helm on PATH");
  writeFileSync(join(folder, "values.yaml"), "a: 2");
  expect(readDigest({ chart: folder })).not.toBe(finding?.digest);
});

test.each([
  [{ postrender: "./kustomize.sh" }, "postrender changes what is installed"],
  [{ dependencyUpdate: true }, "dependencyUpdate changes what is installed"],
  [{ values: "04da6b54-80e4-46f7-96ec-b56ff0331ba9" }, "its values are not known"],
  [{ valueYamlFiles: [{ path: "absent.yaml" }] }, "one of valueYamlFiles is not a readable YAML map"],
])("a local chart with %j is not rendered", (inputs, reason) => {
  expect(listUnsuppressedFindings([createHelmResource({ chart: folder, ...inputs })])).toMatchObject([
    { message: expect.stringContaining(reason) },
  ]);
});
