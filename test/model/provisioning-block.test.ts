/** network.provisioningCidr */
import type { StackConfig } from "../../config/schema/schema";
import { buildPlan, planProblems } from "../../model/plan";
import { prodConfig } from "../support/model/environments";

function move(provisioningCidr: string): StackConfig {
  return { ...prodConfig, network: { ...prodConfig.network, vpcCidr: "10.20.0.0/16", provisioningCidr } };
}

test("moves the function's subnets, and the boot firewall admits only their block", () => {
  const config = move("10.20.40.0/26");
  expect(planProblems(config)).toEqual([]);
  const { network, bootFirewall } = buildPlan(config);
  expect(network.provisioning.subnets.map(({ cidr }) => cidr)).toEqual(["10.20.40.0/28", "10.20.40.16/28"]);
  expect(new Set(JSON.stringify(bootFirewall).match(/[\d.]+\/\d+/g))).toEqual(new Set(["10.20.40.0/26"]));
});

test.each(["10.20.48.0/24", "10.20.32.0/26", "10.20.32.0/21"])("rejects %s, which others use", (cidr) => {
  expect(planProblems(move(cidr))).toContainEqual(
    expect.objectContaining({
      path: "palisade:network.provisioningCidr",
      fix: expect.stringContaining("10.20.32.0/20"),
    }),
  );
});
