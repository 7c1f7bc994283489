/**
 * Calls the real AWS provider directly, as the engine does. Every request of the provider goes to the emulator.
 *
 * The provider always runs behind dev/tools/bridge. Where its code asks for a replacement, and not its schema, Pulumi's
 * plugin names `__meta` in place of the input, so its plans don't tell what an input does.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as proto from "@pulumi/pulumi/proto/provider_pb";
import type { PropertyMap } from "../../../model/state";
import type { Interceptor } from "../../rigs/drills/moto";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { writeRealPlugins } from "../../rigs/providers/plugins";
import { asked, connected, mapOf, struct } from "./provider-connection";

/** By top-level input. */
export interface Plan {
  readonly changed: readonly string[];
  readonly replacing: readonly string[];
}

export interface Created {
  readonly type: string;
  readonly id: string;
  readonly inputs: PropertyMap;
  readonly outputs: PropertyMap;
}

const ACCOUNT = { id: "111122223333", region: "us-east-1" };

const createUrn = (type: string): string => `urn:pulumi:test::test::${type}::test`;

export class AwsPlugin {
  private readonly client: ResourceProviderClient;
  private readonly actions: string[];
  readonly stop: () => void;

  private constructor(client: ResourceProviderClient, actions: string[], stop: () => void) {
    this.client = client;
    this.actions = actions;
    this.stop = stop;
  }

  static async start(intercept?: Interceptor): Promise<AwsPlugin> {
    const actions: string[] = [];
    const moto = await startAwsEmulator(ACCOUNT, ({ action }) => actions.push(action), intercept);
    const folder = mkdtempSync(join(tmpdir(), "palisade-plugin-"));
    writeRealPlugins(folder, { real: ["aws"], awsEndpoint: moto.address, ignoreInstalled: true });
    const child = spawn(join(folder, "pulumi-resource-aws"), {
      env: { PATH: process.env["PATH"], HOME: folder, AWS_EC2_METADATA_DISABLED: "true" },
      stdio: ["ignore", "pipe", "inherit"],
    });
    let client: ResourceProviderClient | undefined;
    const stop = (): void => {
      client?.close();
      child.kill();
      moto.stop();
      rmSync(folder, { recursive: true, force: true });
    };
    try {
      const lines = createInterface({ input: child.stdout });
      const [port] = await Promise.race([once(lines, "line"), once(lines, "close")]);
      if (port === undefined) throw new Error("the AWS provider did not start; see the error above");
      const started = connected(Number(port));
      client = started;
      const settings = struct({ region: ACCOUNT.region, accessKey: "test", secretKey: "test" });
      await asked((one, back) => started.configure(one, back), new proto.ConfigureRequest().setArgs(settings));
      return new AwsPlugin(started, actions, stop);
    } catch (error) {
      stop();
      throw error;
    }
  }

  /** The state has only the old inputs. */
  async plan(type: string, olds: PropertyMap, news: PropertyMap): Promise<Plan> {
    const request = new proto.DiffRequest().setUrn(createUrn(type)).setId("test").setNews(struct(news));
    request.setOlds(struct({ id: "test", region: ACCOUNT.region, ...olds })).setOldInputs(struct(olds));
    const diff: proto.DiffResponse = await asked((one, back) => this.client.diff(one, back), request);
    return { changed: diff.getDiffsList(), replacing: diff.getReplacesList() };
  }

  /** Returns the reasons for which the provider rejects the inputs. */
  async check(type: string, inputs: PropertyMap): Promise<readonly string[]> {
    const request = new proto.CheckRequest().setUrn(createUrn(type)).setNews(struct(inputs));
    const checked: proto.CheckResponse = await asked((one, back) => this.client.check(one, back), request);
    return checked.getFailuresList().map((failure) => failure.getReason());
  }

  /** Returns the IAM actions of the provider's requests since the last update, deletion or call of this method. */
  takeActions(): readonly string[] {
    return this.actions.splice(0);
  }

  async create(type: string, inputs: PropertyMap): Promise<Created> {
    const request = new proto.CreateRequest().setUrn(createUrn(type)).setProperties(struct(inputs));
    const created: proto.CreateResponse = await asked((one, back) => this.client.create(one, back), request);
    return { type, id: created.getId(), inputs, outputs: mapOf(created.getProperties()) };
  }

  /** Refreshes the resource. The ID is empty if the provider finds none. */
  async read({ type, id, inputs, outputs }: Created): Promise<Created> {
    const request = new proto.ReadRequest().setUrn(createUrn(type)).setId(id);
    request.setInputs(struct(inputs)).setProperties(struct(outputs));
    const read: proto.ReadResponse = await asked((one, back) => this.client.read(one, back), request);
    return { type, id: read.getId(), inputs: mapOf(read.getInputs()), outputs: mapOf(read.getProperties()) };
  }

  /** Returns the IAM actions of the provider's requests. */
  async update({ type, id, inputs, outputs }: Created, changes: PropertyMap): Promise<readonly string[]> {
    const request = new proto.UpdateRequest().setUrn(createUrn(type)).setId(id).setOlds(struct(outputs));
    request.setOldInputs(struct(inputs)).setNews(struct({ ...inputs, ...changes }));
    this.actions.length = 0;
    await asked((one, back) => this.client.update(one, back), request);
    return this.actions.splice(0);
  }

  /** Returns the IAM actions of the provider's requests. */
  async delete({ type, id, outputs }: Created): Promise<readonly string[]> {
    const request = new proto.DeleteRequest().setUrn(createUrn(type)).setId(id).setProperties(struct(outputs));
    this.actions.length = 0;
    await asked((one, back) => this.client.delete(one, back), request);
    return this.actions.splice(0);
  }
}
