/** The program of a simulated provider. The engine starts it as `provider-plugin.ts <name>` with its own address as last argument. */
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { createDrillModel, DRILL_SOCKET } from "../drills/provider";
import { Cloud } from "./cloud";
import { cloudFolder, createModel, readPackageVersion } from "./models";
import { servePlugin } from "./plugin-server";
import { providerService } from "./provider-service";

const [name = ""] = process.argv.slice(2);
const socket = process.env[DRILL_SOCKET];
const model =
  name === "aws" && socket !== undefined
    ? createDrillModel(readPackageVersion(name), new Cloud(cloudFolder()), socket)
    : createModel(name);
servePlugin(ResourceProviderService, providerService(model));
