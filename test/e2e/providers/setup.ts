/** Runs once before all files, so that two workers never install the same program. */
import { installMoto } from "../../rigs/drills/moto";
import { PROVIDERS } from "../../rigs/engine/mock-plugins";
import { preparePlugin } from "../../rigs/providers/plugins";

export default function prepare(): void {
  installMoto();
  for (const name of PROVIDERS) preparePlugin(name);
}
