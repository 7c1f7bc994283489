/** The memory limits of Cilium and Flux, the ports that pods avoid, and stack files that set these values. */
import { addOnsSchema } from "../../../config/schema/add-ons-schema";
import { findAddOnProblems, listHelmReleases, planAddOns, planDefaultParts } from "../../../model/add-ons/plan";
import { planNetwork } from "../../../model/network/network";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

/** Returns the values of a release, and requires that the stack file's values are valid. */
function planValues(addOn: string, values: object = {}) {
  const config = { ...enableAllAddOns(createStackConfig()), addOns: addOnsSchema.parse({ [addOn]: { values } }) };
  const network = planNetwork(config);
  const parts = planDefaultParts(config, network);
  expect(findAddOnProblems(config, parts)).toEqual([]);
  return listHelmReleases(planAddOns(config, network, parts)).find(({ name }) => name === addOn)?.values;
}

describe("Cilium", () => {
  it.each(["resources", "initResources", "envoy.resources", "envoy.extraContainers.0.resources"])(
    "has a memory limit in %s, and a request that keeps Kubernetes from reserving all of it",
    (path) => {
      const values = planValues("cilium");
      expect(values).toHaveProperty(`${path}.limits.memory`);
      expect(values).toHaveProperty(`${path}.requests.memory`);
    },
  );

  it("raises a limit to twice the stack file's request", () => {
    const resources = { requests: { memory: "20Gi" } };
    const raised = { limits: { memory: "40960Mi" } };
    expect(planValues("cilium", { resources, initResources: resources, envoy: { resources } })).toMatchObject({
      resources: raised,
      initResources: raised,
      envoy: { resources: raised },
    });
  });

  it("keeps pods off the ports that get no replies, and off the tunnels' ports", () => {
    expect(planValues("cilium")?.["extraConfig"]).toEqual({
      "container-ip-local-reserved-ports": "2379-2380,6443,10250,50000-50001,8472,51871",
    });
  });

  it("keeps the stack file's limits and reserved ports", () => {
    const resources = { limits: { memory: "700Mi" } };
    const extraConfig = { "container-ip-local-reserved-ports": "8472,50000-50001" };
    const values = { resources, initResources: resources, envoy: { resources }, extraConfig };
    expect(planValues("cilium", values)).toMatchObject(values);
  });
});

describe("Flux's source controller", () => {
  it("collects garbage below its memory limit, and rejects an index that doesn't fit", () => {
    expect(planValues("flux")?.["sourceController"]).toMatchObject({
      resources: { limits: { memory: "1Gi" } },
      extraEnv: expect.arrayContaining([{ name: "GOMEMLIMIT", value: "921MiB" }]),
      container: { additionalArgs: expect.arrayContaining(["--helm-index-max-size=25165824"]) },
    });
  });

  it("follows the stack file's memory limit, and then accepts every index that Flux accepts", () => {
    const values = planValues("flux", { sourceController: { resources: { limits: { memory: "2Gi" } } } });
    expect(values?.["sourceController"]).toMatchObject({
      extraEnv: expect.arrayContaining([{ name: "GOMEMLIMIT", value: "1843MiB" }]),
    });
    expect(JSON.stringify(values)).not.toContain("--helm-index-max-size");
  });
});
