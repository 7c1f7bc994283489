/** The program of a simulated provider. The engine starts it as `provider-plugin.ts <name>` with its own address as last argument. */
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { createDrillModel, DRILL_SOCKET } from "../drill/provider";
import { Lab } from "../lab/lab";
import { Cloud } from "./cloud";
import { cloudFolder, createModel, readPackageVersion } from "./models";
import { NodeModel, REAL_NODES, type RealNodes } from "./node-model";
import { servePlugin } from "./plugin-server";
import type { ProviderModel } from "./provider-model";
import { providerService } from "./provider-service";

const [name = ""] = process.argv.slice(2);
const socket = process.env[DRILL_SOCKET];
const model =
  name === "aws" && socket !== undefined
    ? createDrillModel(readPackageVersion(name), new Cloud(cloudFolder()), socket)
    : createModel(name);
servePlugin(ResourceProviderService, providerService(withNodes(model)));

/** Instances are real nodes if the rehearsal has started a lab for them. */
function withNodes(own: ProviderModel): ProviderModel {
  const nodes = process.env[REAL_NODES];
  if (name !== "aws" || nodes === undefined) return own;
  const { lab: labName, worker } = JSON.parse(nodes) as RealNodes;
  const lab = Lab.running(labName);
  if (lab === undefined) throw new Error(`the lab ${labName} is not running; npm run rehearse -- --nodes starts one`);
  return new NodeModel(own, cloudFolder(), lab, worker);
}
