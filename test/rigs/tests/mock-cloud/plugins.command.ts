/** Simulated plugins, started as the engine starts them: as processes that print a port, answer, and end with their parent. */
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { LanguageRuntimeClient } from "@pulumi/pulumi/proto/language_grpc_pb";
import type { PluginInfo } from "@pulumi/pulumi/proto/plugin_pb";
import type { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as proto from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { ROOT } from "../../../../cli/lib/root";
import type { PropertyMap } from "../../../../cli/offline/deployment";
import { PROVIDERS, writeStandIns } from "../../engine/stand-ins";
import { CLOUD_FOLDER, Cloud } from "../../mock-cloud/cloud";
import { INTERRUPTION, type Interruption } from "../../mock-cloud/interruption";
import { ownFolder } from "./cloud-folder";
import { endPlugins, isGone, type PluginProcess, startPlugin } from "./plugin-process";
import { asked, connected, mapOf, struct } from "./provider-connection";

const folder = ownFolder();
const clients: grpc.Client[] = [];
beforeEach(() => writeStandIns(join(folder(), "bin"), join(folder(), "pulumi")));
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
  endPlugins();
});

const cloud = () => new Cloud(join(folder(), "cloud"));

function start(name: string, env: Readonly<Record<string, string>> = {}): Promise<PluginProcess> {
  return startPlugin(join(folder(), "bin", name), { [CLOUD_FOLDER]: join(folder(), "cloud"), ...env });
}

function provider({ port }: PluginProcess): ResourceProviderClient {
  const client = connected(port);
  clients.push(client);
  return client;
}

function versionOf(client: ResourceProviderClient | LanguageRuntimeClient): Promise<PluginInfo> {
  return asked((one: Empty, back) => client.getPluginInfo(one, back), new Empty());
}

describe("a provider", () => {
  it.each(PROVIDERS.filter((name) => name !== "kubernetes"))("%s reports the version of its package", async (name) => {
    const plugin = await start(`pulumi-resource-${name}`);
    const { version } = require(`@pulumi/${name}/package.json`) as { readonly version: string };
    expect((await versionOf(provider(plugin))).getVersion()).toBe(version);
  });

  it("kubernetes reports a version without its package", async () => {
    const plugin = await start("pulumi-resource-kubernetes");
    expect((await versionOf(provider(plugin))).getVersion()).toMatch(/^\d+\.\d+\.\d+$/);
  });

  it("ends when the engine is gone", async () => {
    const plugin = await start("pulumi-resource-random");
    plugin.parent.kill("SIGKILL");
    expect(await isGone(plugin.pid)).toBe(true);
  });

  it("does not start without a cloud folder", async () => {
    await expect(start("pulumi-resource-aws", { [CLOUD_FOLDER]: "" })).rejects.toThrow(
      "is not set to a folder; start the stand-ins with npm run test:lifecycle",
    );
  });
});

describe("the language host", () => {
  it("reports its port and its version, and ends when the engine is gone", async () => {
    const plugin = await start("pulumi-language-nodejs");
    expect(plugin.port).toBeGreaterThan(1023);
    const client = new LanguageRuntimeClient(`127.0.0.1:${plugin.port}`, grpc.credentials.createInsecure());
    clients.push(client);
    expect((await versionOf(client)).getVersion()).toBe("1.0.0");
    plugin.parent.kill("SIGKILL");
    expect(await isGone(plugin.pid)).toBe(true);
  });
});

const VPC = "aws:ec2/vpc:Vpc";
const URN = `urn:pulumi:test::palisade::${VPC}::network`;

describe("an interruption", () => {
  const interrupted = (given: Interruption) => start("pulumi-resource-aws", { [INTERRUPTION]: JSON.stringify(given) });

  function create(client: ResourceProviderClient, urn: string, inputs: PropertyMap = {}) {
    const request = new proto.CreateRequest().setUrn(urn).setType(VPC).setProperties(struct(inputs));
    return asked<proto.CreateRequest, proto.CreateResponse>((one, back) => client.create(one, back), request);
  }

  function changed(client: ResourceProviderClient, operation: "update" | "delete", id: string) {
    const request =
      operation === "update"
        ? new proto.UpdateRequest().setNews(struct({ tags: { a: "1" } }))
        : new proto.DeleteRequest();
    request.setUrn(URN).setType(VPC).setId(id);
    return request instanceof proto.UpdateRequest
      ? asked<proto.UpdateRequest, proto.UpdateResponse>((one, back) => client.update(one, back), request)
      : asked<proto.DeleteRequest, Empty>((one, back) => client.delete(one, back), request);
  }

  /** The call gets no answer, because its caller is gone. */
  async function killed(plugin: PluginProcess, call: Promise<unknown>): Promise<void> {
    const answered = call.then(
      () => true,
      () => false,
    );
    expect(await plugin.parentEnded).toBe("SIGKILL");
    expect(await isGone(plugin.pid)).toBe(true);
    expect(await answered).toBe(false);
  }

  it.each(["before", "after"] as const)("kills the engine %s the chosen creation, and at no other", async (moment) => {
    const plugin = await interrupted({ at: { operation: "create", urn: URN }, moment });
    const client = provider(plugin);
    const other = await create(client, `${URN}-other`);
    await killed(plugin, create(client, URN));
    const made = cloud().resources.map(({ urn }) => urn);
    expect(made.sort()).toEqual(moment === "after" ? [URN, `${URN}-other`] : [`${URN}-other`]);
    expect(mapOf(other.getProperties())["id"]).toBe(other.getId());
  });

  it.each([
    ["update", "before", [{}]],
    ["update", "after", [{ tags: { a: "1" } }]],
    ["delete", "before", [{}]],
    ["delete", "after", []],
  ] as const)("kills the engine at an %s, %s it", async (operation, moment, left) => {
    const plugin = await interrupted({ at: { operation, urn: URN }, moment });
    const client = provider(plugin);
    const made = await create(client, URN);
    await killed(plugin, changed(client, operation, made.getId()));
    expect(cloud().resources.map(({ inputs }) => inputs)).toEqual(left);
  });

  it("can kill the engine at the first operation of any kind, and never does so in a preview", async () => {
    const plugin = await interrupted({ at: "first", moment: "after" });
    const client = provider(plugin);
    const preview = new proto.CreateRequest().setUrn(URN).setType(VPC).setPreview(true);
    await asked<proto.CreateRequest, proto.CreateResponse>((one, back) => client.create(one, back), preview);
    await killed(plugin, create(client, URN));
    expect(cloud().resources).toHaveLength(1);
  });

  it("happens only on request", async () => {
    const plugin = await start("pulumi-resource-aws");
    expect((await create(provider(plugin), URN)).getId()).toMatch(/^vpc-/);
  });
});

it("start from a folder with spaces, quotes and dollar signs in its name", async () => {
  const odd = join(folder(), `it's "an" $odd \`folder\` \\ here`);
  mkdirSync(odd);
  for (const name of ["cli", "test", "node_modules"]) symlinkSync(join(ROOT, name), join(odd, name), "dir");
  jest.resetModules();
  jest.doMock("../../../../cli/lib/root", () => ({ ROOT: odd }));
  const standIns = require("../../engine/stand-ins") as typeof import("../../engine/stand-ins");
  standIns.writeStandIns(join(odd, "bin"), join(odd, "pulumi"));
  const plugin = await startPlugin(join(odd, "bin", "pulumi-resource-tls"));
  expect(plugin.port).toBeGreaterThan(1023);
});
