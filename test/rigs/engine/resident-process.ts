/** Serves the mock providers and the program of the current folder to one engine after the other. See resident.ts. */
import { once } from "node:events";
import { join } from "node:path";
import type * as grpc from "@grpc/grpc-js";
import { LanguageRuntimeService } from "@pulumi/pulumi/proto/language_grpc_pb";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { runWithPatchedPulumiSdk } from "../../../cli/offline/sdk-bookkeeping";
import { createModel } from "../mock-cloud/models";
import { listen, unary } from "../mock-cloud/plugin-server";
import { providerService } from "../mock-cloud/provider-service";
import { PROVIDERS } from "./mock-plugins";

export interface ResidentPorts {
  readonly program: number;
  /** As PULUMI_DEBUG_PROVIDERS has them. */
  readonly providers: string;
}

/** The Automation API's host of inline programs, which the SDK's declarations leave out. */
const { LanguageServer } = require("@pulumi/pulumi/automation/server") as {
  readonly LanguageServer: new (program: unknown) => grpc.UntypedServiceImplementation;
};

async function serve(): Promise<void> {
  // By this variable the program knows that it has an engine. Each run brings the real address.
  process.env["PULUMI_NODEJS_MONITOR"] = "";
  const host = new LanguageServer(require(join(process.cwd(), "index.ts")));
  const language = await listen();
  language.server.addService(LanguageRuntimeService, host);
  const providers = await Promise.all(PROVIDERS.map(async (name) => ({ name, ...(await listen()) })));
  const ports: ResidentPorts = {
    program: language.port,
    providers: providers.map(({ name, port }) => `${name}:${port}`).join(),
  };
  // Before each run: the models read the cloud again.
  process.on("message", () => {
    for (const { name, server } of providers) {
      server.removeService(ResourceProviderService);
      const attach = unary(() => new Empty());
      server.addService(ResourceProviderService, { ...providerService(createModel(name)), attach });
    }
    process.send?.(ports);
  });
  process.send?.(ports);
  await once(process, "disconnect");
  process.exit(0);
}

void runWithPatchedPulumiSdk(serve);
