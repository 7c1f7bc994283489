/** The program of a simulated provider. The engine starts it as `provider-plugin.ts <name>` with its own address as last argument. */
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { createDrillModel, DRILL_SOCKET } from "../drill/provider";
import { Lab } from "../lab/lab";
import { AwsModel } from "./aws-model";
import { CLOUD_FOLDER, Cloud } from "./cloud";
import { ClusterModel } from "./cluster-model";
import { KeyModel } from "./key-model";
import { KubernetesModel } from "./kubernetes-model";
import { NodeModel, REAL_NODES, type RealNodes } from "./node-model";
import { servePlugin } from "./plugin-server";
import type { ProviderModel } from "./provider-model";
import { providerService } from "./provider-service";

const MODELS: Readonly<Record<string, (version: string) => ProviderModel>> = {
  aws: (version) => {
    const cloud = new Cloud(cloudFolder());
    const socket = process.env[DRILL_SOCKET];
    if (socket !== undefined) return createDrillModel(version, cloud, socket);
    return new AwsModel(version, cloud, new ClusterModel(cloudFolder(), () => cloud.resources));
  },
  kubernetes: (version) => new KubernetesModel(version, new Cloud(cloudFolder())),
  tls: (version) => new KeyModel(version),
  random: (version) => new KeyModel(version),
};

const [name = ""] = process.argv.slice(2);
const model = MODELS[name];
if (model === undefined) throw new Error(`no stand-in for the provider ${name}`);
servePlugin(ResourceProviderService, providerService(withNodes(model(packageVersion()))));

/** Instances are real nodes if the rehearsal has started a lab for them. */
function withNodes(own: ProviderModel): ProviderModel {
  const nodes = process.env[REAL_NODES];
  if (name !== "aws" || nodes === undefined) return own;
  const { lab: labName, worker } = JSON.parse(nodes) as RealNodes;
  const lab = Lab.running(labName);
  if (lab === undefined) throw new Error(`the lab ${labName} is not running; npm run rehearse -- --nodes starts one`);
  return new NodeModel(own, cloudFolder(), lab, worker);
}

/** The version of the provider's package, which programs ask for. If the project doesn't have the package, the program asks for no version. */
function packageVersion(): string {
  try {
    return (require(`@pulumi/${name}/package.json`) as { readonly version: string }).version;
  } catch {
    return "0.0.0";
  }
}

function cloudFolder(): string {
  const folder = process.env[CLOUD_FOLDER] ?? "";
  if (folder === "")
    throw new Error(`${CLOUD_FOLDER} is not set to a folder; start the stand-ins with npm run rehearse`);
  return folder;
}
