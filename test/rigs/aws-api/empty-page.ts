/**
 * AWS may answer a filtered search with an empty page and a token for the next one (see `NextToken` in the reference of
 * Secrets Manager's ListSecrets). The mocks always do, so that a caller who reads only one page fails its tests. They
 * also reject an EC2 search without a page size, which AWS answers only while the account is small.
 */
import { existsSync } from "node:fs";
import type { IncomingHttpHeaders } from "node:http";
import { dirname, join } from "node:path";

const TOKEN = "after-the-empty-page";

/** By the service's name in a signature: its package in the SDK, and an empty page in its protocol. */
const SERVICES: Readonly<Record<string, { readonly client: string; render(action: string): string }>> = {
  ec2: { client: "ec2", render: () => `<Response><nextToken>${TOKEN}</nextToken></Response>` },
  autoscaling: {
    client: "auto-scaling",
    render: (action) => `<Response><${action}Result><NextToken>${TOKEN}</NextToken></${action}Result></Response>`,
  },
  secretsmanager: { client: "secrets-manager", render: () => JSON.stringify({ NextToken: TOKEN }) },
};

/**
 * Returns the empty page if the request starts a filtered search, or the error for its page size. Otherwise it returns
 * the body for the mock to answer, without the empty page's token. Only the JavaScript SDK is treated like this: other
 * programs are not under test.
 */
export function enforcePaging(
  headers: IncomingHttpHeaders,
  body: Buffer,
): { readonly status: number; readonly text: string } | { readonly body: Buffer } {
  const service = SERVICES[/([\w-]+)\/aws4_request/.exec(headers.authorization ?? "")?.[1] ?? ""];
  if (service === undefined || !headers["user-agent"]?.includes("aws-sdk-js")) return { body };
  const target = headers["x-amz-target"]?.toString().split(".").at(-1);
  const { NextToken, ...fields }: Readonly<Record<string, string>> =
    target === undefined ? Object.fromEntries(new URLSearchParams(String(body))) : JSON.parse(String(body));
  if (NextToken === TOKEN) {
    return { body: Buffer.from(target === undefined ? String(new URLSearchParams(fields)) : JSON.stringify(fields)) };
  }
  const action = target ?? fields["Action"] ?? "";
  const problem = service.client === "ec2" && hasPages("ec2", action) && findPageSizeProblem(Object.keys(fields));
  if (problem) {
    const error = `<Code>InvalidParameterCombination</Code><Message>${action} ${problem}</Message>`;
    return { status: 400, text: `<Response><Errors><Error>${error}</Error></Errors></Response>` };
  }
  const startsSearch = NextToken === undefined && Object.keys(fields).some((name) => name.startsWith("Filter"));
  return startsSearch && hasPages(service.client, action) ? { status: 200, text: service.render(action) } : { body };
}

/** EC2 itself rejects a page size in a request that names its resources. */
function findPageSizeProblem(fields: readonly string[]): string | undefined {
  const namesResources = fields.some((name) => /^(?:\w+Ids?|GroupName|InstanceType)\.1$/.test(name));
  if (fields.includes("MaxResults")) return namesResources ? "names resources, and has MaxResults" : undefined;
  return namesResources ? undefined : "has no MaxResults: add it to operations/aws-pages.ts";
}

/** The SDK has a paginator for each action with pages. Looking for its file avoids loading the SDK. */
function hasPages(client: string, action: string): boolean {
  const folder = dirname(require.resolve(`@aws-sdk/client-${client}/package.json`));
  return existsSync(join(folder, "dist-es", "pagination", `${action}Paginator.js`));
}
