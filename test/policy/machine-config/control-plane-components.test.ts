import { controlPlaneComponents } from "../../../policy/machine-config/control-plane";
import { PASS, told } from "../../support/policy/fixture";
import { carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(controlPlaneComponents, { roles: ["control-plane"] });

test("control-plane-components passes for Talos' own values", () => {
  const documents = changed(
    hardened("1.13"),
    ["", "cluster/controllerManager/extraArgs", { "bind-address": "::1", "use-service-account-credentials": "" }],
    ["", "cluster/scheduler/extraArgs", { profiling: "f" }],
    ["", "cluster/scheduler/config/enableProfiling", false],
    [
      "",
      "cluster/apiServer/extraArgs/feature-gates",
      "UserNamespacesSupport=true, RotateKubeletServerCertificate = true",
    ],
  );
  expect(told(controlPlaneComponents, carried(documents))).toEqual(PASS);
});
