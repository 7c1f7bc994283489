/** What moto lacks or gets wrong for the AWS provider. Our responses return what was stored, and validate nothing. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text as readText } from "node:stream/consumers";
import { cbor } from "@smithy/core/cbor";
import type { AwsCall, Reply } from "../drills/moto";
import { DnsFirewallMock } from "./dns-firewall";

type Fields = Readonly<Record<string, unknown>>;

interface Alarm {
  readonly AlarmName?: string;
  readonly ActionsEnabled?: boolean;
  readonly Tags?: readonly { readonly Key: string }[] | undefined;
}

interface CloudWatchRequest extends Alarm {
  readonly AlarmNames?: readonly string[];
  readonly DashboardName?: string;
  readonly DashboardNames?: readonly string[];
  readonly ResourceARN?: string;
  readonly TagKeys?: readonly string[];
}

/** Calls that moto does not implement, and whose result the provider ignores. */
const IGNORED = /^(?:ec2:(?:Unm|M)onitorInstances|autoscaling:(?:Start|Cancel)InstanceRefresh)$/;

type Correction = readonly [action: RegExp, find: RegExp, replace: string];

const REQUEST_CORRECTIONS: readonly Correction[] = [
  // In AWS, a VPC is enough to make a hosted zone private.
  [/^route53:POST$/, /<\/HostedZoneConfig>(?=.*<VPC>)/, "<PrivateZone>true</PrivateZone>$&"],
  // In AWS, a root volume has the size of the AMI's snapshot by default.
  [/^ec2:RunInstances$/, /^(?!.*VolumeSize)/, "BlockDeviceMapping.1.Ebs.VolumeSize=8&"],
  // moto looks for the attachment's tags under another resource type.
  [/^ec2:CreateTransitGatewayVpcAttachment$/, /=transit-gateway-attachment/, "=transit-gateway-route-table"],
];

const RESPONSE_CORRECTIONS: readonly Correction[] = [
  // The provider takes even an empty association for a public IP address.
  [/^ec2:DescribeInstances$/, /<association\/>/g, ""],
  // moto keeps an interface attached to a terminated instance, and refuses to detach it.
  [/^ec2:DescribeNetworkInterfaces$/, /<attachment>.*?<\/attachment>/g, ""],
  // moto lists a launch template's own tags among those for its instances.
  [/^ec2:DescribeLaunchTemplateVersions$/, /<item><resourceType>launch-template<.*?<\/tagSet><\/item>/g, ""],
  // moto gives every lifecycle hook the same made-up queue and role.
  [/^autoscaling:DescribeLifecycleHooks$/, /<NotificationTargetARN>.*?<\/RoleARN>/g, ""],
];

export class MotoGaps {
  private readonly account: string;
  private readonly alarms = new Map<string, Alarm>();
  private readonly bucketDocuments = new Map<string, string>();
  private readonly dashboards = new Map<string, Fields>();
  private readonly dnsFirewall: DnsFirewallMock;
  private deletedAttachment: string | undefined;
  private snapshotPolicy: Fields = {};

  constructor(account: string) {
    this.account = account;
    this.dnsFirewall = new DnsFirewallMock(account);
  }

  /** `endpoint` is moto's own. Undefined for a call that can go there as it is. */
  answer(call: AwsCall, endpoint: string): Promise<Reply> | Reply | undefined {
    if (IGNORED.test(call.action)) return { text: `<Response><${call.action.split(":")[1]}Result/></Response>` };
    if ([...REQUEST_CORRECTIONS, ...RESPONSE_CORRECTIONS].some(([action]) => action.test(call.action))) {
      return forwardCorrected(call, endpoint);
    }
    if (call.action === "s3:PUT" && /^\/[^/?]+$/.test(call.url)) return createTaggedBucket(call, endpoint);
    if (call.action === "ec2:DescribeImages") return describeImage(call);
    if (/^ec2:(?:Delete|Describe)TransitGatewayVpcAttachment/.test(call.action)) return this.answerAttachment(call);
    if (call.action === "monitoring:POST") return this.answerCloudWatch(call);
    if (call.action.startsWith("guardduty:") && call.url.startsWith("/tags/")) return { status: 204, text: "" };
    if (call.action.startsWith("route53resolver:")) return this.dnsFirewall.answer(call);
    if (call.action.startsWith("dlm:")) return this.answerDlm(call);
    return call.action.startsWith("s3:") && /\?(?:policy|replication)=?$/.test(call.url)
      ? this.answerBucketDocument(call)
      : undefined;
  }

  /** moto fails to delete an attachment, and the provider waits to see it as deleted. An environment has one. */
  private answerAttachment({ action, body }: AwsCall): Reply | undefined {
    if (action.includes("Delete")) this.deletedAttachment = /tgw-attach-\w+/.exec(String(body))?.[0];
    if (this.deletedAttachment === undefined) return undefined;
    const item = `<transitGatewayAttachmentId>${this.deletedAttachment}</transitGatewayAttachmentId><state>deleted</state><options/>`;
    return {
      text: `<Response><transitGatewayVpcAttachments><item>${item}</item></transitGatewayVpcAttachments></Response>`,
    };
  }

  /**
   * Keeps a bucket's policy or replication rules. moto would enforce a policy without its conditions, so "deny unless
   * TLS" would deny everything. It also forgets which encrypted objects a rule replicates.
   */
  private answerBucketDocument({ method, url, body }: AwsCall): Reply | undefined {
    // The SDKs differ in a slash after the bucket, and in a final "=".
    const key = url.replace(/[/=]/g, "");
    if (method === "PUT") this.bucketDocuments.set(key, String(body));
    if (method === "DELETE") this.bucketDocuments.delete(key);
    if (method !== "GET") return { status: 204, text: "" };
    const text = this.bucketDocuments.get(key);
    return text === undefined ? undefined : { text };
  }

  /** The provider talks to CloudWatch in CBOR, which moto does not read. */
  private answerCloudWatch({ url, body, region }: AwsCall): Reply {
    const request = cbor.deserialize(body) as CloudWatchRequest;
    const prefix = `arn:aws:cloudwatch:${region}:${this.account}:alarm:`;
    const arn = request.ResourceARN ?? prefix + (request.AlarmName ?? request.AlarmNames?.[0]);
    const alarm = this.alarms.get(arn);
    const operation = url.split("/").at(-1);
    let response: Fields = {};
    const dashboard = request.DashboardName ?? request.DashboardNames?.[0];
    if (dashboard !== undefined) {
      const DashboardArn = `arn:aws:cloudwatch::${this.account}:dashboard/${dashboard}`;
      if (operation === "PutDashboard") this.dashboards.set(dashboard, { ...request, DashboardArn });
      else if (operation === "DeleteDashboards") this.dashboards.delete(dashboard);
      else response = this.dashboards.get(dashboard) ?? {};
    } else if (operation === "PutMetricAlarm") this.alarms.set(arn, { ...request, Tags: (alarm ?? request).Tags });
    else if (operation === "DeleteAlarms") this.alarms.delete(arn);
    else if (operation === "DisableAlarmActions") this.alarms.set(arn, { ...alarm, ActionsEnabled: false });
    else if (operation === "DescribeAlarms") response = { MetricAlarms: alarm ? [{ ...alarm, AlarmArn: arn }] : [] };
    else if (operation === "ListTagsForResource") response = { Tags: alarm?.Tags ?? [] };
    else {
      const { Tags: added = [], TagKeys: removed = added.map(({ Key }) => Key) } = request;
      const kept = (alarm?.Tags ?? []).filter(({ Key }) => !removed.includes(Key));
      this.alarms.set(arn, { ...alarm, Tags: [...kept, ...added] });
    }
    const headers = { "smithy-protocol": "rpc-v2-cbor", "content-type": "application/cbor" };
    return { headers, text: cbor.serialize(response) };
  }

  /** moto has no Data Lifecycle Manager. An environment has one policy. */
  private answerDlm({ method, body, region }: AwsCall): Reply {
    const PolicyId = "policy-0123456789abcdef0";
    const PolicyArn = `arn:aws:dlm:${region}:${this.account}:policy/${PolicyId}`;
    if (body.length > 0) {
      const request = JSON.parse(String(body)) as Fields;
      const Tags = { ...(this.snapshotPolicy["Tags"] as Fields), ...(request["Tags"] as Fields) };
      this.snapshotPolicy = { ...this.snapshotPolicy, ...request, Tags, PolicyId, PolicyArn };
    }
    const { snapshotPolicy: Policy } = this;
    return { text: JSON.stringify(method === "GET" ? { Policy, Tags: Policy["Tags"] } : { PolicyId }) };
  }
}

async function forwardCorrected({ action, method, url, headers, body }: AwsCall, endpoint: string): Promise<Reply> {
  const correct = (text: string, [of, find, replace]: Correction): string =>
    of.test(action) ? text.replace(find, replace) : text;
  const { "content-length": _, ...others } = headers;
  const sent = request(endpoint, { method, path: url, headers: others, agent: false });
  sent.end(REQUEST_CORRECTIONS.reduce(correct, String(body)));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return { status: response.statusCode ?? 500, text: RESPONSE_CORRECTIONS.reduce(correct, await readText(response)) };
}

/** moto ignores the tags of CreateBucket. */
async function createTaggedBucket(call: AwsCall, endpoint: string): Promise<Reply> {
  const reply = await forwardCorrected(call, endpoint);
  const [, tags] = /<Tags>(.+)<\/Tags>/.exec(String(call.body)) ?? [];
  if (reply.status === 200 && tags !== undefined) {
    const body = Buffer.from(`<Tagging><TagSet>${tags}</TagSet></Tagging>`);
    await forwardCorrected({ ...call, url: `${call.url}?tagging`, body }, endpoint);
  }
  return reply;
}

/** Every AMI exists. Its root device is the one that moto gives to all instances. */
export function describeImage({ body }: AwsCall): Reply {
  const asked = new URLSearchParams(String(body));
  const digest = createHash("sha256")
    .update([...asked.values()].sort().join())
    .digest("hex");
  const id = asked.get("ImageId.1") ?? `ami-${digest.slice(0, 17)}`;
  return {
    text: `<DescribeImagesResponse><imagesSet><item>
      <imageId>${id}</imageId><imageState>available</imageState>
      <rootDeviceType>ebs</rootDeviceType><rootDeviceName>/dev/sda1</rootDeviceName>
    </item></imagesSet></DescribeImagesResponse>`,
  };
}
