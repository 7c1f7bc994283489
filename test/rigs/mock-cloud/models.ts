/** The model of each mock provider, on the cloud that CLOUD_FOLDER names. */
import { AwsModel } from "./aws-model";
import { CLOUD_FOLDER, Cloud } from "./cloud";
import { ClusterModel } from "./cluster-model";
import { KeyModel } from "./key-model";
import { KubernetesModel } from "./kubernetes-model";
import type { ProviderModel } from "./provider-model";

export function createModel(name: string): ProviderModel {
  const version = readPackageVersion(name);
  if (name === "tls" || name === "random") return new KeyModel(version);
  const cloud = new Cloud(cloudFolder());
  if (name === "kubernetes") return new KubernetesModel(version, cloud);
  if (name === "aws") return new AwsModel(version, cloud, new ClusterModel(cloudFolder(), () => cloud.resources));
  throw new Error(`no stand-in for the provider ${name}`);
}

/** The version of the provider's package, which programs ask for. If the project doesn't have the package, the program asks for no version. */
export function readPackageVersion(name: string): string {
  try {
    return (require(`@pulumi/${name}/package.json`) as { readonly version: string }).version;
  } catch {
    return "0.0.0";
  }
}

export function cloudFolder(): string {
  const folder = process.env[CLOUD_FOLDER] ?? "";
  if (folder === "")
    throw new Error(`${CLOUD_FOLDER} is not set to a folder; start the stand-ins with npm run test:lifecycle`);
  return folder;
}
