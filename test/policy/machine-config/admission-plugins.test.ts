import { admissionPlugins } from "../../../policy/machine-config/control-plane";
import { PASS, told } from "../../support/policy/fixture";
import { carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(admissionPlugins, { roles: ["control-plane"] });

describe("admission-plugins", () => {
  const judged = (args: object) =>
    told(admissionPlugins, carried(changed(hardened("1.13"), ["", "cluster/apiServer/extraArgs", args])));

  test("allows changes of other plugins", () => {
    expect(
      judged({ "enable-admission-plugins": "AlwaysPullImages", "disable-admission-plugins": "DefaultIngressClass" }),
    ).toEqual(PASS);
  });
});
