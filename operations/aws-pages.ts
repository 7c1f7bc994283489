/**
 * Reads all pages of an AWS list or search call whose page token is in `PAGE_TOKEN_FIELDS`. Any page can be short or
 * empty, even the first page of a search with one result, so one page may not be the complete response. `createClient`
 * applies this to every call.
 */

type Fields = Readonly<Record<string, unknown>>;

/**
 * The response fields in which AWS services return the next page's token, each paired with the request field that takes
 * the token.
 */
const PAGE_TOKEN_FIELDS = [
  ["NextToken", "NextToken"],
  ["nextToken", "nextToken"],
  ["NextContinuationToken", "ContinuationToken"],
  ["NextMarker", "Marker"],
  ["Marker", "Marker"],
] as const;

/** The request fields with which AWS services limit the number of results. */
const LIMIT_FIELDS = ["MaxResults", "maxResults", "MaxRecords", "MaxItems", "MaxKeys", "Limit", "limit"] as const;

/**
 * The page sizes of the EC2 lists that Palisade reads, within the limits of EC2's API model. Other services have default
 * page sizes. EC2 would try to return everything at once, which can be throttled or time out in a large account.
 */
const PAGE_SIZES: Readonly<Record<string, number>> = {
  "ec2:DescribeClientVpnEndpoints": 1000,
  "ec2:DescribeDhcpOptions": 1000,
  "ec2:DescribeFlowLogs": 1000,
  "ec2:DescribeImages": 1000,
  "ec2:DescribeInstanceTypeOfferings": 1000,
  "ec2:DescribeInstanceTypes": 100,
  "ec2:DescribeInstances": 1000,
  "ec2:DescribeInternetGateways": 1000,
  "ec2:DescribeManagedPrefixLists": 100,
  "ec2:DescribeNatGateways": 1000,
  "ec2:DescribeNetworkAcls": 1000,
  "ec2:DescribeNetworkInterfaces": 1000,
  "ec2:DescribePrefixLists": 100,
  "ec2:DescribeReplaceRootVolumeTasks": 50,
  "ec2:DescribeRouteTables": 100,
  "ec2:DescribeSecurityGroups": 1000,
  "ec2:DescribeSnapshots": 1000,
  "ec2:DescribeSubnets": 1000,
  "ec2:DescribeTransitGatewayVpcAttachments": 1000,
  "ec2:DescribeTransitGateways": 1000,
  "ec2:DescribeVolumes": 500,
  "ec2:DescribeVpcBlockPublicAccessExclusions": 1000,
  "ec2:DescribeVpcEndpoints": 1000,
  "ec2:DescribeVpcPeeringConnections": 1000,
  "ec2:DescribeVpcs": 1000,
  "ec2:GetManagedPrefixListEntries": 100,
};

/** The lists in an EC2 request that narrow a search. Any other list names resources, which excludes a page size. */
const SEARCH_FIELDS = ["Filter", "Filters", "Owners", "OwnerIds", "ExecutableUsers", "RestorableByUserIds"];

/** Returns the request with a page size, if it is a search that would otherwise have no pages. */
export function addPageSize(action: string, input: object): object {
  const size = PAGE_SIZES[action];
  if (size === undefined) return input;
  const namesResources = Object.entries(input).some(
    ([field, value]) => Array.isArray(value) && value.length > 0 && !SEARCH_FIELDS.includes(field),
  );
  return namesResources ? input : { ...input, MaxResults: (input as Fields)["MaxResults"] ?? size };
}

/**
 * Repeats an AWS request until there are no more pages, and concatenates the lists of all pages. If the request has a
 * limit such as `MaxResults`, reading stops once there are at least that many results.
 *
 * A request that has a field such as `NextToken`, even an undefined one, gets a single page, because its caller is
 * paginating by itself. The SDK's paginators set that field, so use them to read only part of a long list.
 */
export async function readAllPages<Response extends { readonly output: object }>(
  input: object,
  send: (input: object) => Promise<Response>,
): Promise<Response> {
  let response = await send(input);
  if (PAGE_TOKEN_FIELDS.some(([, field]) => field in input)) return response;
  const requestedLimit = LIMIT_FIELDS.map((field) => (input as Fields)[field]).find(Boolean);
  const limit = Number(requestedLimit ?? Number.POSITIVE_INFINITY);
  let previousToken: unknown;
  for (;;) {
    const output = response.output as Fields;
    const tokenFields = PAGE_TOKEN_FIELDS.find(([field]) => output[field]);
    const lists = Object.entries(output).filter((entry): entry is [string, unknown[]] => Array.isArray(entry[1]));
    if (tokenFields === undefined || lists.some(([, items]) => items.length >= limit)) return response;
    const [responseField, requestField] = tokenFields;
    const token = output[responseField];
    // The loop ends if a response has the same page token as the one before, because on their last page Route 53 and S3
    // return the request's own marker again.
    if (token === previousToken) return response;
    previousToken = token;
    const next = await send({ ...input, [requestField]: token });
    const joined = lists.map(([field, items]) => [field, items.concat((next.output as Fields)[field] ?? [])]);
    response = { ...next, output: { ...next.output, ...Object.fromEntries(joined) } };
  }
}
