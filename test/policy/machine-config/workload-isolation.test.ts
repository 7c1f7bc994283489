import { workloadIsolationEnabledPolicy } from "../../../policy/machine-config/node-features";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(workloadIsolationEnabledPolicy, { contracts: ["1.14"] });
