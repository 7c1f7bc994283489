/** Creates a configuration with an ECR image source and a registry login. */
import type { StackConfig } from "../../../config/schema/schema";
import { createStackConfig, enableAllAddOns } from "./stack-config";

export function createPrivateImagesConfig(version = "v1.14.1", revision = 1): StackConfig {
  const base = enableAllAddOns(createStackConfig());
  return {
    ...base,
    talos: { ...base.talos, version },
    applications: { ...base.applications, images: ["111122223333.dkr.ecr.eu-central-1.amazonaws.com/shop/"] },
    registryLogins: [{ registry: "docker.io", username: "example", revision }],
  };
}
