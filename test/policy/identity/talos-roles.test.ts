import { talosRbacEnforcedPolicy } from "../../../policy/identity/talos-access";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(talosRbacEnforcedPolicy);
