/**
 * EC2 and IMDS for the AWS cloud controller: a process in the lab's network, whose instances are the lab's nodes. It
 * denies actions that the control plane nodes' role doesn't list, and prints each action with its result.
 */
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { readState } from "./lab-state";

export interface MockSettings {
  readonly address: string;
  readonly port: number;
  /** The lab's folder. */
  readonly folder: string;
  readonly region: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly actions: readonly string[];
}

interface Instance {
  readonly id: string;
  readonly address: string;
  readonly name: string;
}

type Answer = readonly [status: number, body: string];

const settings = JSON.parse(process.argv[2] ?? "") as MockSettings;
const zone = `${settings.region}a`;

function listInstances(): readonly Instance[] {
  const { nodes, names } = readState(settings.folder);
  return Object.values(nodes).map((node) => {
    const [address = ""] = node.address.split("/");
    return { id: node.instance, address, name: Object.keys(names).find((name) => names[name] === address) ?? "" };
  });
}

/** EC2's XML: an element for each property, and `item` elements for a list. */
function toXml(value: unknown): string {
  if (Array.isArray(value)) return value.map((item: unknown) => toXml({ item })).join("");
  if (typeof value !== "object" || value === null)
    return String(value).replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return Object.entries(value)
    .map(([name, inner]) => `<${name}>${toXml(inner)}</${name}>`)
    .join("");
}

function describeInstance({ id, address, name }: Instance): object {
  return {
    instanceId: id,
    instanceType: "m7i.large",
    instanceState: { name: "running" },
    privateDnsName: name,
    privateIpAddress: address,
    vpcId: "vpc-lab",
    subnetId: "subnet-lab",
    placement: { availabilityZone: zone },
    tagSet: Object.entries(settings.tags).map(([key, value]) => ({ key, value })),
    networkInterfaceSet: [
      { status: "in-use", attachment: { deviceIndex: 0 }, privateIpAddressesSet: [{ privateIpAddress: address }] },
    ],
  };
}

function answerEc2(form: URLSearchParams): Answer {
  const action = form.get("Action") ?? "";
  const asked = [...form.values()];
  const found = listInstances().filter(({ id, address, name }) =>
    [id, address, name].some((key) => asked.includes(key)),
  );
  const results: Readonly<Record<string, object>> = {
    DescribeInstances: { reservationSet: found.map((instance) => ({ instancesSet: [describeInstance(instance)] })) },
    DescribeAvailabilityZones: {
      availabilityZoneInfo: [{ zoneName: zone, zoneId: "lab-az1", zoneType: "availability-zone" }],
    },
    DescribeInstanceTopology: { instanceSet: [] },
  };
  const isAllowed = settings.actions.includes(`ec2:${action}`);
  process.stdout.write(`${isAllowed ? "allowed" : "denied"} ec2:${action}\n`);
  if (isAllowed && action in results) return [200, toXml({ [`${action}Response`]: results[action] })];
  const [status, Code] = isAllowed ? [400, "InvalidAction"] : [403, "UnauthorizedOperation"];
  return [status, toXml({ Response: { Errors: { Error: { Code } } } })];
}

function answerImds(path: string, caller: string | undefined): Answer {
  const instance = listInstances().find(({ address }) => address === caller);
  if (instance === undefined) return [403, ""];
  const credentials = {
    // Tells other mocks which instance signed a request.
    AccessKeyId: instance.id,
    SecretAccessKey: "mock",
    Token: "mock",
    Expiration: "2099-01-01T00:00:00Z",
  };
  const identity = { region: settings.region, availabilityZone: zone, instanceId: instance.id, privateIp: caller };
  const body = {
    "/latest/api/token": "mock",
    "/latest/dynamic/instance-identity/document": JSON.stringify(identity),
    "/latest/meta-data/instance-id": instance.id,
    "/latest/meta-data/iam/security-credentials": "mock",
    "/latest/meta-data/iam/security-credentials/mock": JSON.stringify({ Code: "Success", ...credentials }),
  }[path.replace(/\/$/, "")];
  return body === undefined ? [404, ""] : [200, body];
}

createServer(async (request, response) => {
  const [status, body] =
    request.method === "POST"
      ? answerEc2(new URLSearchParams(await text(request).catch(() => "")))
      : answerImds(request.url ?? "", request.socket.remoteAddress);
  response.writeHead(status, { "x-aws-ec2-metadata-token-ttl-seconds": "300" }).end(body);
}).listen(settings.port, settings.address, () => process.stdout.write("listening\n"));
