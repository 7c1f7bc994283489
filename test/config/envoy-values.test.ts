import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { listHelmReleases, planAddOns } from "../../model/add-ons/plan";
import { planNetwork } from "../../model/network/network";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { readTestStackFile } from "../support/stack/test-environments";

function planEnvoy(envoy: object) {
  const gateway = { exposure: "internet", pool: "general", domain: "example.com" };
  const stackFile = changeStackFileSection(readTestStackFile("staging"), "applications", gateway);
  const { config } = validateAndPlanEnvironment(
    changeStackFileSection(stackFile, "addOns", { cilium: { values: { envoy } } }),
  );
  return listHelmReleases(planAddOns(config, planNetwork(config))).find(({ name }) => name === "cilium")?.values[
    "envoy"
  ];
}

test("a timeout of 0 reaches the chart", () => {
  expect(planEnvoy({ streamIdleTimeoutDurationSeconds: 0 })).toMatchObject({ streamIdleTimeoutDurationSeconds: 0 });
});

test("a team's arguments keep the raised limit for regular expressions", () => {
  expect(planEnvoy({ extraArgs: ["--concurrency 2"] })).toMatchObject({
    extraArgs: ["--config-yaml", expect.stringContaining("max_program_size"), "--concurrency 2"],
  });
});
