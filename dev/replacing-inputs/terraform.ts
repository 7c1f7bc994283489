/**
 * Calls Terraform's AWS provider through its plugin protocol. The provider's AWS requests go to a local server that
 * rejects them.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Client, credentials } from "@grpc/grpc-js";
import { loadSync } from "protobufjs";
import { moduleSources } from "../../test/rigs/lab/programs";
import { confineTo, installTerraformProvider } from "../../test/rigs/providers/plugins";

/** Stands for a value that is unknown when Terraform plans. */
export const TERRAFORM_UNKNOWN_VALUE = Symbol("unknown");
export const PROVIDER_AWS_REGION = "us-east-1";

/** The schema of a Terraform resource type or of a nested block, as the provider returns it. */
export interface TerraformBlockSchema {
  readonly attributes: readonly {
    name: string;
    type: Buffer;
    required: boolean;
    optional: boolean;
    writeOnly: boolean;
  }[];
  /** The nested blocks. `nesting` is 1 for an object, 2 for a list, and 3 for a set. */
  readonly blockTypes: readonly { typeName: string; block: TerraformBlockSchema; nesting: number }[];
}

interface Response {
  readonly diagnostics: readonly { severity: number; summary: string }[];
  readonly provider: { block: TerraformBlockSchema };
  readonly resourceSchemas: Readonly<Record<string, { block: TerraformBlockSchema }>>;
  readonly requiresReplace: readonly { steps: readonly { attributeName?: string }[] }[];
}

/** Encodes a value as MessagePack. Numbers must be below 128. */
function encodeMessagePack(value: unknown): readonly number[] {
  const head = (tag: number, { length }: { length: number }) => [tag, length >> 8, length & 255];
  if (value === TERRAFORM_UNKNOWN_VALUE) return [0xd4, 0, 0];
  if (value === null || value === undefined) return [0xc0];
  if (typeof value === "boolean") return [value ? 0xc3 : 0xc2];
  if (typeof value === "number") return [value];
  if (typeof value === "string") return [...head(0xda, value), ...Buffer.from(value)];
  if (Array.isArray(value)) return head(0xdc, value).concat(...value.map(encodeMessagePack));
  return head(0xde, Object.keys(value)).concat(...Object.entries(value).flat().map(encodeMessagePack));
}

/** Returns the values of a block in which no attribute or nested block is set. */
export function createEmptyBlockValues({ attributes, blockTypes }: TerraformBlockSchema): Record<string, unknown> {
  return Object.fromEntries([
    ...attributes.map(({ name }) => [name, null]),
    ...blockTypes.map(({ typeName, nesting }) => [typeName, nesting === 1 ? null : []]),
  ]);
}

/**
 * Starts Terraform's AWS provider, and returns its resource schemas and the functions to plan a change and to stop it.
 */
export async function startTerraformAwsProvider() {
  const sources = moduleSources("bridge", "github.com/hashicorp/terraform-plugin-go");
  const protocol = loadSync(join(sources, "tfprotov5/internal/tfplugin5/tfplugin5.proto"));
  const program = globSync(`${installTerraformProvider("aws")}_v*`);
  const server = createServer(({ headers }, response) => {
    // DescribeTable gets "not found" instead of a denial, because the plan for a DynamoDB table looks the table up.
    if (!String(headers["x-amz-target"]).endsWith(".DescribeTable")) response.writeHead(403).end();
    else response.writeHead(400).end('{"__type":"ResourceNotFoundException"}');
  }).listen(0, "127.0.0.1");
  await once(server.unref(), "listening");
  const variables = [
    ...confineTo(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
    "AWS_EC2_METADATA_DISABLED=true",
    "TF_PLUGIN_MAGIC_COOKIE=d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2",
    ...["TF_LOG_SDK=off", "TF_LOG_PROVIDER_AWS=off", "GOGC=400"],
  ];
  const encode = (value: unknown) => ({ msgpack: Buffer.from(encodeMessagePack(value)) });
  let client: Client;
  let stop: () => void;
  const call = (method: string, request: object, message = method) =>
    new Promise<Response>((resolve, reject) => {
      const find = (part: string) => protocol.lookupType(`tfplugin5.${message}.${part}`);
      client.makeUnaryRequest(
        `/tfplugin5.Provider/${method}`,
        (value: object) => Buffer.from(find("Request").encode(value).finish()),
        (bytes) => find("Response").decode(bytes) as unknown as Response,
        request,
        (error, response) => (response === undefined ? reject(error) : resolve(response)),
      );
    });
  const start = async (known?: Response): Promise<Response> => {
    const child = spawn("env", ["-i", ...variables, ...program], { stdio: ["ignore", "pipe", "ignore"] });
    stop = () => child.kill();
    const [line] = await once(createInterface({ input: child.stdout }), "line");
    const options = { "grpc.max_receive_message_length": -1, "grpc.enable_http_proxy": 0 };
    client = new Client(`unix:${String(line).split("|")[3]}`, credentials.createInsecure(), options);
    const schema = known ?? (await call("GetSchema", {}, "GetProviderSchema"));
    const config = encode({
      ...createEmptyBlockValues(schema.provider.block),
      ...{
        region: PROVIDER_AWS_REGION,
        access_key: "test",
        secret_key: "test",
        max_retries: 1,
        skip_metadata_api_check: "true",
      },
      ...{ skip_credentials_validation: true, skip_requesting_account_id: true },
    });
    const problem = (await call("Configure", { config })).diagnostics.find(({ severity }) => severity === 1);
    if (problem !== undefined) throw new Error(`the AWS provider rejects its settings: ${problem.summary}`);
    return schema;
  };
  const schema = await start();
  return {
    types: schema.resourceSchemas,
    stop: () => stop(),
    /** Plans a change, and returns the paths of the inputs that replace the resource, without list indexes. */
    async plan(typeName: string, old: object, now: object): Promise<readonly string[] | "rejected" | "crashed"> {
      const id = "id" in old ? { id: "test" } : {};
      const priorState = encode({ ...old, ...id });
      const proposedNewState = encode({ ...now, ...id });
      const config = encode(now);
      try {
        const plan = await call("PlanResourceChange", { typeName, priorState, proposedNewState, config });
        if (plan.diagnostics.some(({ severity }) => severity === 1)) return "rejected";
        return plan.requiresReplace.map(({ steps }) => steps.flatMap((step) => step.attributeName || []).join("."));
      } catch {
        process.stderr.write(`${typeName}: the provider crashed, and starts again\n`);
        client.close();
        stop();
        await start(schema);
        return "crashed";
      }
    },
  };
}
