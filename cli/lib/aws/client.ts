/** AWS clients for the commands that set up an account. Their calls reject with AwsError. */
import { defined } from "../../../model/defined";
import { AwsError } from "../../../operations/aws-error";

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
  readonly expiration: Date;
}

/** Without `credentials` the SDK finds the caller's. */
export interface Target {
  readonly region: string;
  readonly credentials?: Credentials | undefined;
}

/** The SDK backs off between attempts. A search among Amazon's images takes several seconds. */
const LIMITS = {
  maxAttempts: 5,
  requestHandler: { connectionTimeout: 5_000, requestTimeout: 30_000, throwOnRequestTimeout: true },
};

type Settings = typeof LIMITS & { readonly region: string; readonly credentials?: Credentials };

interface Client {
  readonly config: { readonly serviceId: string };
  readonly middlewareStack: unknown;
}

/** The SDK types each client's stack by that service's inputs, which this middleware doesn't read. */
type MiddlewareStack = import("@aws-sdk/client-sts").STS["middlewareStack"];

/** IAM's prefixes, where they aren't the SDK's name of the service. */
const PREFIXES: Readonly<Record<string, string>> = { "CloudWatch Logs": "logs", "S3 Control": "s3" };

export function connect<T extends Client>(Service: new (settings: Settings) => T, { region, credentials }: Target): T {
  const client = new Service({ ...LIMITS, region, ...defined({ credentials }) });
  const { serviceId } = client.config;
  const prefix = PREFIXES[serviceId] ?? serviceId.toLowerCase().replaceAll(" ", "");
  (client.middlewareStack as MiddlewareStack).add(
    (next, { commandName = "" }) =>
      (args) =>
        next(args).catch((error: unknown) => {
          throw new AwsError(`${prefix}:${commandName.replace(/Command$/, "")}`, error);
        }),
    { step: "initialize" },
  );
  return client;
}

/** The items of all pages. */
export async function collect<Page, Item>(
  pages: AsyncIterable<Page>,
  pick: (page: Page) => readonly Item[] | undefined,
): Promise<readonly Item[]> {
  const items: Item[] = [];
  for await (const page of pages) items.push(...(pick(page) ?? []));
  return items;
}
