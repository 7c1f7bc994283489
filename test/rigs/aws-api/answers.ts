/** Answers in the formats of the AWS services: XML for EC2, JSON for Secrets Manager and Lambda, raw bytes and XML for S3. */
import type { CloudFacts, InstanceFacts } from "./cloud-facts";

export interface Call {
  readonly method: string;
  /** Decoded, with the leading slash. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: string;
}

export interface Answer {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

export function answer(call: Call, facts: CloudFacts): Answer {
  facts.onRequest?.();
  const target = call.headers["x-amz-target"];
  if (typeof target === "string") return secretsManager(target, call, facts);
  if (call.path.startsWith("/2015-03-31/functions/")) return lambda(call, facts);
  if (call.method === "POST" && call.path === "/") {
    const form = new URLSearchParams(call.body);
    if (form.get("Action") === "DescribeTargetGroups")
      return xml(400, "<ErrorResponse><Error><Code>TargetGroupNotFound</Code></Error></ErrorResponse>");
    return form.get("Version") === "2011-01-01" ? autoScaling(form, facts) : ec2(form, facts);
  }
  return s3(call, facts);
}

function ec2(form: URLSearchParams, facts: CloudFacts): Answer {
  const action = form.get("Action") ?? "";
  const fail = (status: number, code: string): Answer =>
    xml(status, `<Response><Errors><Error><Code>${code}</Code><Message>${code}</Message></Error></Errors></Response>`);
  if (facts.refuses?.(`ec2:${action}`)) return fail(403, "UnauthorizedOperation");
  if (action === "DescribeInstances") {
    const items = facts.instances().filter(filterOf(form)).map(instanceXml);
    const reservations = items.map((item) => `<item><instancesSet>${item}</instancesSet></item>`).join("");
    return xml(
      200,
      `<DescribeInstancesResponse><reservationSet>${reservations}</reservationSet></DescribeInstancesResponse>`,
    );
  }
  if (action === "DescribeVolumes") {
    const tag = (key: string, value: string) =>
      `<item><key>kubernetes.io/created-for/pvc/${key}</key><value>${value}</value></item>`;
    const items = Object.entries(facts.volumes?.() ?? {}).map(
      ([id, [namespace, name]]) =>
        `<item><volumeId>${id}</volumeId><tagSet>${tag("namespace", namespace)}${tag("name", name)}</tagSet></item>`,
    );
    return xml(200, `<DescribeVolumesResponse><volumeSet>${items.join("")}</volumeSet></DescribeVolumesResponse>`);
  }
  if (action === "DescribeNetworkInterfaces" && facts.listBalancerAddresses !== undefined) {
    const items = facts
      .listBalancerAddresses()
      .map((one) => `<item><privateIpAddress>${one}</privateIpAddress></item>`);
    return xml(
      200,
      `<${action}Response><networkInterfaceSet>${items.join("")}</networkInterfaceSet></${action}Response>`,
    );
  }
  if (action !== "GetConsoleOutput") return fail(400, "InvalidAction");
  const id = form.get("InstanceId") ?? "";
  const console = facts.console(id);
  if (console === undefined) return fail(400, "InvalidInstanceID.NotFound");
  // EC2 keeps the last 64 KiB.
  const output = Buffer.from(console, "latin1").subarray(-65_536).toString("base64");
  return xml(
    200,
    `<GetConsoleOutputResponse><instanceId>${id}</instanceId><output>${output}</output></GetConsoleOutputResponse>`,
  );
}

function autoScaling(form: URLSearchParams, facts: CloudFacts): Answer {
  const action = form.get("Action") ?? "";
  const isRead = action === "DescribeAutoScalingGroups";
  if (!isRead) facts.onScaling?.(action, form.get("InstanceId") ?? "");
  const result = isRead ? describeGroups(facts.leaving ?? []) : `<${action}Result/>`;
  return xml(200, `<${action}Response>${result}</${action}Response>`);
}

/** One group with these instances in its terminating lifecycle hook, a state that moto lacks. */
export function describeGroups(leaving: readonly string[]): string {
  const state = "<LifecycleState>Terminating:Wait</LifecycleState>";
  const instances = leaving.map((id) => `<member><InstanceId>${id}</InstanceId>${state}</member>`).join("");
  const group = `<AutoScalingGroupName>workers</AutoScalingGroupName><MaxSize>9</MaxSize><Instances>${instances}</Instances>`;
  return `<DescribeAutoScalingGroupsResult><AutoScalingGroups><member>${group}</member></AutoScalingGroups></DescribeAutoScalingGroupsResult>`;
}

/** An instance matches if it has one of the values of each filter. */
function filterOf(form: URLSearchParams): (instance: InstanceFacts) => boolean {
  const filters: { readonly name: string; readonly values: readonly string[] }[] = [];
  for (let index = 1; form.has(`Filter.${index}.Name`); index += 1) {
    const values = [...form].filter(([key]) => key.startsWith(`Filter.${index}.Value.`)).map(([, value]) => value);
    filters.push({ name: form.get(`Filter.${index}.Name`) ?? "", values });
  }
  return (instance) => filters.every(({ name, values }) => values.includes(attribute(instance, name)));
}

function attribute({ id, state, tags }: InstanceFacts, name: string): string {
  if (name === "instance-id") return id;
  return (name === "instance-state-name" ? state : tags[name.replace("tag:", "")]) ?? "";
}

function instanceXml({ id, state, launched, address, tags }: InstanceFacts): string {
  const tagItems = Object.entries(tags).map(([key, value]) => `<item><key>${key}</key><value>${value}</value></item>`);
  return `<item><instanceId>${id}</instanceId><instanceState><name>${state}</name></instanceState>${address === undefined ? "" : `<privateIpAddress>${address}</privateIpAddress>`}<launchTime>${launched.toISOString()}</launchTime><tagSet>${tagItems.join("")}</tagSet></item>`;
}

function secretsManager(target: string, { body }: Call, facts: CloudFacts): Answer {
  const fail = (type: string): Answer => json(400, { __type: type, message: type });
  if (target === "secretsmanager.ListSecrets" && facts.listSecrets !== undefined) {
    const { Filters } = JSON.parse(body) as { readonly Filters: readonly [{ readonly Values: readonly [string] }] };
    return json(200, { SecretList: facts.listSecrets(Filters[0].Values[0]).map((ARN) => ({ ARN })) });
  }
  if (target !== "secretsmanager.GetSecretValue") return fail("InvalidRequestException");
  if (facts.refuses?.("secretsmanager:GetSecretValue")) return fail("AccessDeniedException");
  const { SecretId } = JSON.parse(body) as { readonly SecretId: string };
  const text = facts.secret(SecretId);
  return text === undefined ? fail("ResourceNotFoundException") : json(200, { ARN: SecretId, SecretString: text });
}

function lambda({ path }: Call, facts: CloudFacts): Answer {
  const name = /^\/2015-03-31\/functions\/([^/]+)$/.exec(path)?.[1] ?? "";
  if (facts.refuses?.("lambda:GetFunction")) return json(403, { __type: "AccessDeniedException" });
  const variables = facts.variables?.(name);
  if (variables === undefined) return json(404, { __type: "ResourceNotFoundException" });
  return json(200, { Configuration: { FunctionName: name, Environment: { Variables: variables } } });
}

function s3({ method, path, headers, body }: Call, facts: CloudFacts): Answer {
  const fail = (status: number, code: string): Answer => xml(status, `<Error><Code>${code}</Code></Error>`);
  const action = method === "PUT" ? "s3:PutObject" : "s3:GetObject";
  if (facts.refuses?.(action)) return fail(403, "AccessDenied");
  const name = path.slice(1);
  const text = facts.object(name);
  if (method === "PUT") {
    if (headers["if-none-match"] === "*" && text !== undefined) return fail(412, "PreconditionFailed");
    facts.putObject(name, body);
    return { status: 200, type: "text/plain", text: "" };
  }
  return text === undefined ? fail(404, "NoSuchKey") : { status: 200, type: "application/json", text };
}

function xml(status: number, text: string): Answer {
  return { status, type: "text/xml", text: `<?xml version="1.0" encoding="UTF-8"?>\n${text}` };
}

function json(status: number, value: object): Answer {
  return { status, type: "application/x-amz-json-1.1", text: JSON.stringify(value) };
}
