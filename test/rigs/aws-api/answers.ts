/** Answers the calls that the Lambda functions make, from facts about a cloud. */
import { type Answers, type Call, nest, type Reply, reject } from "./aws-api";
import type { CloudFacts, InstanceFacts } from "./cloud-facts";

export function answerFrom(facts: CloudFacts): Answers {
  const services: Readonly<Record<string, (call: Call, facts: CloudFacts) => Reply>> = {
    ec2,
    autoscaling: autoScaling,
    elasticloadbalancing: () => reject(400, "TargetGroupNotFound"),
    secretsmanager: secretsManager,
    lambda,
    s3,
  };
  return {
    "*": (call) => {
      facts.onRequest?.();
      return services[call.service]?.(call, facts) ?? reject(400, "InvalidAction");
    },
  };
}

function ec2({ action, parameters: form }: Call, facts: CloudFacts): Reply {
  if (facts.refuses?.(`ec2:${action}`)) return reject(403, "UnauthorizedOperation");
  if (action === "DescribeInstances") {
    const ids = [...form].filter(([key]) => key.startsWith("InstanceId.")).map(([, id]) => id);
    const named = facts.instances().filter(({ id }) => ids.length === 0 || ids.includes(id));
    if (named.length < ids.length) return reject(400, "InvalidInstanceID.NotFound");
    // The reference of DescribeInstances says that the call fails, but not with which error.
    if (named.some(({ isDisrupted }) => isDisrupted)) return reject(503, "Unavailable");
    const items = named.filter(filterOf(form)).map(instanceXml);
    return nest("Response reservationSet", items.map((item) => nest("item instancesSet", item)).join(""));
  }
  if (action === "DescribeVolumes") {
    const tag = (key: string, value: string) =>
      `<item><key>kubernetes.io/created-for/pvc/${key}</key><value>${value}</value></item>`;
    const items = Object.entries(facts.volumes?.() ?? {}).map(
      ([id, [namespace, name]]) =>
        `<item><volumeId>${id}</volumeId><tagSet>${tag("namespace", namespace)}${tag("name", name)}</tagSet></item>`,
    );
    return nest("Response volumeSet", items.join(""));
  }
  if (action === "DescribeNetworkInterfaces" && form.get("Filter.1.Name") === "group-name") {
    const members = facts.instances().filter(({ securityGroup }) => securityGroup === form.get("Filter.1.Value.1"));
    const items = members.map(({ id }) => nest("item attachment instanceId", id));
    return nest("Response networkInterfaceSet", items.join(""));
  }
  if (action === "DescribeNetworkInterfaces" && facts.listBalancerAddresses !== undefined) {
    const items = facts.listBalancerAddresses().map((one) => nest("item privateIpAddress", one));
    return nest("Response networkInterfaceSet", items.join(""));
  }
  if (action !== "GetConsoleOutput") return reject(400, "InvalidAction");
  const id = form.get("InstanceId") ?? "";
  const console = facts.console(id);
  if (console === undefined) return reject(400, "InvalidInstanceID.NotFound");
  // EC2 keeps the last 64 KiB.
  const output = Buffer.from(console, "latin1").subarray(-65_536).toString("base64");
  return nest("Response", nest("instanceId", id) + nest("output", output));
}

function autoScaling({ action, parameters: form }: Call, facts: CloudFacts): Reply {
  if (action === "DescribeInstanceRefreshes") {
    const refresh = nest("Status", "InProgress") + nest("StartTime", new Date(0).toISOString());
    return nest(`Response ${action}Result InstanceRefreshes`, facts.leaving?.length ? nest("member", refresh) : "");
  }
  const isRead = action === "DescribeAutoScalingGroups";
  if (!isRead) facts.onScaling?.(action, form.get("InstanceId") ?? "");
  const result = isRead ? describeGroups(facts.leaving ?? [], 9, facts.pool, facts.rollout?.()) : `<${action}Result/>`;
  return nest("Response", result);
}

/** One group with these instances in its terminating lifecycle hook, a state that moto lacks. */
export function describeGroups(
  leaving: readonly string[],
  maxSize = 9,
  pool?: CloudFacts["pool"],
  rollout?: ReturnType<Required<CloudFacts>["rollout"]>,
): string {
  const state = "<LifecycleState>Terminating:Wait</LifecycleState>";
  const version = nest("Version", rollout?.version ?? "");
  const successors = (rollout?.successors ?? []).map((id) =>
    nest("member", nest("InstanceId", id) + nest("LifecycleState", "InService") + nest("LaunchTemplate", version)),
  );
  const instances = [
    ...leaving.map((id) => `<member><InstanceId>${id}</InstanceId>${state}</member>`),
    ...successors,
  ].join("");
  const template = rollout && nest("MixedInstancesPolicy LaunchTemplate LaunchTemplateSpecification", version);
  const details =
    pool === undefined
      ? ""
      : `<DesiredCapacity>${pool.size}</DesiredCapacity><AvailabilityZones><member>${pool.zone}</member></AvailabilityZones><Tags><member><Key>palisade:pool</Key><Value>${pool.name}</Value></member></Tags>`;
  const group = `${details}${template ?? ""}<AutoScalingGroupName>workers</AutoScalingGroupName><MaxSize>${maxSize}</MaxSize><Instances>${instances}</Instances>`;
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

function attribute({ state, tags }: InstanceFacts, name: string): string {
  return (name === "instance-state-name" ? state : tags[name.replace("tag:", "")]) ?? "";
}

function instanceXml({ id, state, launched, address, tags }: InstanceFacts): string {
  const tagItems = Object.entries(tags).map(([key, value]) => `<item><key>${key}</key><value>${value}</value></item>`);
  return `<item><instanceId>${id}</instanceId><instanceState><name>${state}</name></instanceState>${address === undefined ? "" : `<privateIpAddress>${address}</privateIpAddress>`}<launchTime>${launched.toISOString()}</launchTime><tagSet>${tagItems.join("")}</tagSet></item>`;
}

function secretsManager({ action, body }: Call, facts: CloudFacts): Reply {
  if (action === "ListSecrets" && facts.listSecrets !== undefined) {
    const { Filters } = JSON.parse(String(body)) as {
      readonly Filters: readonly [{ readonly Values: readonly [string] }];
    };
    return { SecretList: facts.listSecrets(Filters[0].Values[0]).map((ARN) => ({ ARN })) };
  }
  if (action !== "GetSecretValue") return reject(400, "InvalidRequestException");
  if (facts.refuses?.("secretsmanager:GetSecretValue")) return reject(400, "AccessDeniedException");
  const { SecretId } = JSON.parse(String(body)) as { readonly SecretId: string };
  const text = facts.secret(SecretId);
  return text === undefined ? reject(400, "ResourceNotFoundException") : { ARN: SecretId, SecretString: text };
}

function lambda({ path }: Call, facts: CloudFacts): Reply {
  const name = /^\/2015-03-31\/functions\/([^/]+)$/.exec(path)?.[1] ?? "";
  if (facts.refuses?.("lambda:GetFunction")) return reject(403, "AccessDeniedException");
  const variables = facts.variables?.(name);
  if (variables === undefined) return reject(404, "ResourceNotFoundException");
  return { Configuration: { FunctionName: name, Environment: { Variables: variables } } };
}

function s3({ action, path, headers, body }: Call, facts: CloudFacts): Reply {
  if (facts.refuses?.(action === "PUT" ? "s3:PutObject" : "s3:GetObject")) return reject(403, "AccessDenied");
  const name = path.slice(1);
  const text = facts.object(name);
  if (action !== "PUT") return text ?? reject(404, "NoSuchKey");
  if (headers["if-none-match"] === "*" && text !== undefined) return reject(412, "PreconditionFailed");
  facts.putObject(name, String(body));
  return "";
}
