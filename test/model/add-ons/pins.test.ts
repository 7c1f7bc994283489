import { loadEnvironment } from "../../../cli/lib/environment";
import { ADD_ONS } from "../../../model/add-ons/catalog";
import { getImageTagAndDigest, splitImageReference } from "../../../model/add-ons/release";
import { listDownloads, PINNED_DOWNLOADS } from "../../../model/downloads";
import { buildPlan, planProblems } from "../../../model/plan";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const { backups } = loadEnvironment({ environment: "prod", file: "test/support/stack/files/Pulumi.prod.yaml" }).config;
const config = { ...enableAllAddOns(createStackConfig()), backups };
const digest = "ab".repeat(32);
const TAG = `v99.0.0@sha256:${digest}`;
const IMAGES = ADD_ONS.flatMap(({ image, images = {} }) => image ?? Object.values(images));

test("every pin can be overridden, and no node changes", () => {
  const pins = {
    charts: PINNED_DOWNLOADS.map(({ name }) => ({ name, version: "99.0.0", digest })),
    images: [...new Set(IMAGES.map((image) => `${splitImageReference(image).repository}:${TAG}`))],
  };
  expect(planProblems({ ...config, pins })).toEqual(planProblems(config));
  const plan = buildPlan({ ...config, pins });
  const earlier = [
    ...IMAGES.map(getImageTagAndDigest),
    ...PINNED_DOWNLOADS.flatMap((chart) => [chart.digest, chart.url]),
  ];
  const text = JSON.stringify(plan);
  expect(earlier.filter((pin) => text.includes(pin))).toEqual([]);
  expect(listDownloads(plan).map((chart) => chart.digest)).toEqual(PINNED_DOWNLOADS.map(() => digest));
  expect(plan.machines).toEqual(buildPlan(config).machines);
});

test.each(["ghcr.io", "docker.io"])("an override under the name on %s still comes from the mirror", (registry) => {
  const registryMirrors = [{ registry: "docker.io", endpoint: "https://mirror.example.com", cidrs: ["10.9.0.0/24"] }];
  const plan = buildPlan({ ...config, registryMirrors, pins: { images: [`${registry}/fluent/fluent-bit:${TAG}`] } });
  expect(plan.images.map(({ source }) => source)).toContain(`mirror.example.com/fluent/fluent-bit:${TAG}`);
});

test("an entry without an effect is rejected", () => {
  const pins = { charts: ["falko", "falco", "falco"].map((name) => ({ name, digest })), images: [`a.io/b:${TAG}`] };
  expect(planProblems({ ...createStackConfig(), pins }).map(({ path }) => path)).toEqual(
    ["charts[0]", "charts[2]", "images[0]"].map((key) => `palisade:pins.${key}`),
  );
});
