/**
 * Mocks the outputs of the AWS resource types that model/aws doesn't describe, so that a program can pass an address or
 * an ARN to another resource in an offline preview. The names of the outputs are read from the type declarations of the
 * provider's SDK.
 *
 * Outputs that are also optional inputs generally stay unset, because AWS chooses their defaults, and a policy must not
 * mistake a mock value for a default.
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { isObject } from "../../config/read/schema-walk";
import { AWS_RESOURCE_TYPES } from "../../model/aws/services";
import { getResourceNameFromUrn, type PropertyMap } from "../../model/state";

/** The data from which the mock outputs of a resource are derived. */
export interface MockResourceOutputContext {
  readonly urn: string;
  readonly inputs: PropertyMap;
  /** The SHA-256 digest of the URN, in hexadecimal. */
  readonly hex: string;
  readonly partition: string;
  readonly region: string;
  readonly account: string;
}

interface DeclaredOutputs {
  /** The names of the string outputs that aren't also inputs, so that only AWS sets them. */
  readonly outputs: readonly string[];
  readonly hasName: boolean;
}

const declarations = new Map<string, DeclaredOutputs>();

/**
 * Returns the text of a `.d.ts` file of a provider's SDK. The result is empty if the file doesn't exist, or if that SDK
 * isn't installed next to `@pulumi/aws`.
 */
function readDeclarations(provider: string, file: string): string {
  const path = join(dirname(require.resolve("@pulumi/aws/package.json")), "..", provider, `${file}.d.ts`);
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

/**
 * Returns the field names of a provider function's result, from the type declarations of the provider's SDK. `token`
 * names the function, such as "aws:route53/getZone:getZone".
 */
export function listProviderInvokeResultFields(token: string): readonly string[] {
  const [, provider = "", file = ""] = /^([\w-]+):(?:index\/)?([\w/]+):/.exec(token) ?? [];
  const result = /^export interface \w+Result \{$[\s\S]*?^\}$/m.exec(readDeclarations(provider, file))?.[0] ?? "";
  return result.match(/(?<=^ {4}readonly )\w+/gm) ?? [];
}

/**
 * Reads the string outputs of an AWS resource type from its declaration file, such as "rds/instance", and caches them.
 */
function readDeclaredOutputs(file: string): DeclaredOutputs {
  const cached = declarations.get(file);
  if (cached !== undefined) return cached;
  const text = readDeclarations("aws", file);
  const args = /^export interface \w+Args \{$[\s\S]*?^\}$/m.exec(text)?.[0] ?? "";
  const isInput = (name: string): boolean => new RegExp(`^ {4}${name}\\??: `, "m").test(args);
  const strings = [...text.matchAll(/^ {4}readonly (\w+): pulumi\.Output<string>;$/gm)].map(([, name = ""]) => name);
  const declared = { outputs: strings.filter((name) => !isInput(name)), hasName: strings.includes("name") };
  declarations.set(file, declared);
  return declared;
}

/**
 * Matches the names of outputs that hold credentials. These outputs get no mock value. If a program passed such an
 * output on in plain text, the policies would see only a harmless mock value, and would miss that the real credential
 * is exposed.
 */
const CREDENTIAL_OUTPUT = /secret|password|token|privateKey/i;

/**
 * Returns mock outputs for a resource whose type model/aws doesn't describe. For some AWS types they include an `id`. A
 * Kubernetes object gets only its metadata, with a generated name if it has none. The types of other providers get no
 * outputs.
 */
export function mockOutputsOfUnknownResourceType(type: string, resource: MockResourceOutputContext): PropertyMap {
  const [, service, kind] = /^aws:([a-z0-9]+)\/(\w+):/.exec(type) ?? [];
  const { urn, inputs, hex, partition, region, account } = resource;
  const { metadata = {} } = inputs;
  if (type.startsWith("kubernetes:") && "kind" in inputs && isObject(metadata)) {
    return { metadata: { name: `${getResourceNameFromUrn(urn)}-${hex.slice(0, 8)}`, ...metadata } };
  }
  if (service === undefined || kind === undefined) return {};
  const { outputs, hasName } = readDeclaredOutputs(`${service}/${kind}`);
  const explicitName = inputs["name"] ?? inputs["identifier"] ?? inputs["clusterIdentifier"];
  // A resource without a name gets a random-looking suffix, as with Pulumi's auto-naming.
  const name = typeof explicitName === "string" ? explicitName : `${getResourceNameFromUrn(urn)}-${hex.slice(0, 7)}`;
  const arn = `arn:${partition}:${service}:${service === "iam" ? "" : region}:${account}:${kind}/${name}`;
  const mock = (output: string): string => (output === "arn" ? arn : `mock-${hex.slice(0, 7)}.${output}.invalid`);
  return {
    ...Object.fromEntries(
      outputs.filter((outputName) => !CREDENTIAL_OUTPUT.test(outputName)).map((output) => [output, mock(output)]),
    ),
    ...(hasName && inputs["name"] === undefined ? { name } : {}),
    ...REALISTIC_OUTPUTS[`${service}/${kind}`]?.(resource, name),
  };
}

/** Splits an ARN that has the form which `mockOutputsOfUnknownResourceType` guesses for a type. */
export function parseGuessedArn(
  type: string,
  arn: unknown,
): Readonly<Record<"service" | "path" | "name", string>> | undefined {
  const [, service = "", path = "", kind, name = ""] =
    /^arn:[^:]+:(\w+):[^:]*:\d+:((\w+)\/(.+))$/.exec(String(arn)) ?? [];
  return type.startsWith(`aws:${service}/${kind}:`) && !(type in AWS_RESOURCE_TYPES)
    ? { service, path, name }
    : undefined;
}

/**
 * Functions that build mock outputs in the same format as the real ones, by AWS resource type. They cover the outputs
 * whose format matters because programs put them into IAM policies, image references or connection strings.
 */
const REALISTIC_OUTPUTS: Readonly<Record<string, (resource: MockResourceOutputContext, name: string) => PropertyMap>> =
  {
    "ec2/networkAclAssociation": ({ hex }) => ({ id: `aclassoc-${hex.slice(0, 17)}` }),
    "ecr/repository": ({ account, region }, name) => ({
      registryId: account,
      repositoryUrl: `${account}.dkr.ecr.${region}.amazonaws.com/${name}`,
    }),
    "sqs/queue": ({ partition, region, account }, name) => {
      const url = `https://sqs.${region}.amazonaws.com/${account}/${name}`;
      return { id: url, url, arn: `arn:${partition}:sqs:${region}:${account}:${name}` };
    },
    "rds/instance": (resource, name) => {
      const { host, port, outputs } = mockDatabase(resource, name, "db");
      return { ...outputs, identifier: name, address: host, endpoint: `${host}:${port}` };
    },
    "rds/cluster": (resource, name) => {
      const { host, outputs } = mockDatabase(resource, name, "cluster");
      return { ...outputs, clusterIdentifier: name, endpoint: host };
    },
  };

function mockDatabase(
  { inputs, hex, partition, region, account }: MockResourceOutputContext,
  name: string,
  kind: "db" | "cluster",
): { readonly host: string; readonly port: number | undefined; readonly outputs: PropertyMap } {
  const engine = String(inputs["engine"]);
  const defaultPort = Object.entries(DATABASE_PORTS).find(([word]) => engine.includes(word))?.[1];
  const port = typeof inputs["port"] === "number" ? inputs["port"] : defaultPort;
  const secretArn = `arn:${partition}:secretsmanager:${region}:${account}:secret:rds!${kind}-${hex.slice(0, 32)}`;
  return {
    host: `${name}.${hex.slice(0, 12)}.${region}.rds.amazonaws.com`,
    port,
    outputs: {
      arn: `arn:${partition}:rds:${region}:${account}:${kind}:${name}`,
      ...(port === undefined ? {} : { port }),
      masterUserSecrets: inputs["manageMasterUserPassword"] === true ? [{ secretArn, secretStatus: "active" }] : [],
    },
  };
}

const DATABASE_PORTS = { postgres: 5432, mysql: 3306, mariadb: 3306, oracle: 1521, sqlserver: 1433 } as const;
