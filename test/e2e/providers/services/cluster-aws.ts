/** AWS as the cluster's pods and kubelets see it: moto, with the lab's nodes as instances. Records requests by role. */
import { join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import type { Plan } from "../../../../model/plan";
import { type AwsCall, type Observer, type Reply, startMoto } from "../../../rigs/drills/moto";
import type { EngineStack } from "../../../rigs/engine/engine-stack";
import type { Lab } from "../../../rigs/lab/lab";
import { readState, writeState } from "../../../rigs/lab/lab-state";
import { Disks } from "./disks";
import { findTokenProblem } from "./web-identity";

const ZONES = "/2013-04-01/hostedzone";

export async function startClusterAws(lab: Lab, stack: EngineStack, plan: Plan, folder: string) {
  const disks = new Disks(lab, folder);
  /** moto chooses its own IDs for instances and zones. */
  const motoIds = new Map<string, string>();
  const rolesByAccessKey = new Map<string, string>([["stand-in", "deploy"]]);
  const requests = new Map<string, Parameters<Observer>[]>();
  const rejectedTokens = new Set<string>();

  async function callMoto(service: string, method: string, url: string, body = "") {
    const headers = {
      authorization: `AWS4-HMAC-SHA256 Credential=test/20260101/${plan.account.region}/${service}/aws4_request`,
      ...(service === "ecr" && { "x-amz-target": "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken" }),
      "content-type": service === "ec2" || service === "sts" ? "application/x-www-form-urlencoded" : "text/plain",
    };
    const toMoto = (text: string) => [...motoIds].reduce((all, [ours, its]) => all.replaceAll(ours, its), text);
    const response = await fetch(moto.settings.endpoint + toMoto(url), {
      method,
      headers,
      ...(body !== "" && { body: toMoto(body) }),
    });
    const text = [...motoIds].reduce((all, [ours, its]) => all.replaceAll(its, ours), await response.text());
    return { status: response.status, text };
  }

  async function exchangeToken(call: AwsCall): Promise<Reply> {
    const form = new URLSearchParams(String(call.body));
    const role = form.get("RoleArn") ?? "";
    const problem = findTokenProblem(stack.cloud().resources, role, form.get("WebIdentityToken") ?? "");
    if (problem !== undefined) {
      rejectedTokens.add(problem);
      return { status: 403, text: "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>" };
    }
    const reply = await callMoto("sts", "POST", "/", String(call.body));
    rolesByAccessKey.set(readElement(reply.text, "AccessKeyId"), role.split(`:role/${plan.prefix}-`)[1] ?? role);
    return reply;
  }

  async function launchInstances() {
    const ec2 = new EC2(moto.settings);
    for (const { instance } of Object.values(lab.nodes).filter((node) => !motoIds.has(node.instance))) {
      const Placement = { AvailabilityZone: `${plan.account.region}a` };
      const request = { ImageId: "ami-0123456789abcdef0", InstanceType: "m7i.large", Placement } as const;
      const { Instances = [] } = await ec2.runInstances({ ...request, MinCount: 1, MaxCount: 1 });
      motoIds.set(instance, Instances[0]?.InstanceId ?? "");
    }
  }

  async function publishRecords() {
    const { text } = await callMoto("route53", "GET", `${ZONES}/${zone}/rrset`);
    const records = text.split("<ResourceRecordSet>").filter((set) => readElement(set, "Type") === "TXT");
    const texts = records.map((set) => [
      readElement(set, "Name").replace(/\.$/, ""),
      [...set.matchAll(/<Value>(?:"|&#34;|&quot;)([\w-]+)/g)].map(([, value]) => value),
    ]);
    writeState(lab.folder, { ...readState(lab.folder), texts: Object.fromEntries(texts) });
  }

  let launching = Promise.resolve();
  async function answer(call: AwsCall): Promise<Reply | undefined> {
    if (call.action.endsWith(":AssumeRoleWithWebIdentity")) return await exchangeToken(call);
    const [service = ""] = call.action.split(":");
    if (service !== "ec2" && service !== "route53") return undefined;
    launching = launching.then(launchInstances);
    await launching;
    const reply = await callMoto(service, call.method, call.url, String(call.body));
    if (reply.status >= 300) return reply;
    if (service === "ec2") disks.follow(new URLSearchParams(String(call.body)), reply.text);
    else await publishRecords();
    return reply;
  }

  const moto = await startMoto(plan.account, join(folder, "aws"), answer, (call, response) => {
    const [, key] = /Credential=([^/]+)/.exec(call.headers.authorization ?? "") ?? [];
    if (key === undefined) return;
    const [node] = Object.entries(lab.nodes).find(([, { instance }]) => instance === key) ?? [];
    const role = rolesByAccessKey.get(key) ?? (node?.startsWith("worker-") ? "worker" : `unknown (${node})`);
    requests.set(role, [...(requests.get(role) ?? []), [call, response]]);
  });

  const { domain, hostedZoneId: zone = "" } = plan.applications ?? {};
  const fields = `<Name>${domain}</Name><CallerReference>lab</CallerReference>`;
  const created = await callMoto(
    "route53",
    "POST",
    ZONES,
    `<CreateHostedZoneRequest>${fields}</CreateHostedZoneRequest>`,
  );
  motoIds.set(zone, readElement(created.text, "Id").replace("/hostedzone/", ""));
  const [{ authorizationToken }] = JSON.parse((await callMoto("ecr", "POST", "/", "{}")).text).authorizationData;

  return {
    socketPath: moto.address,
    ec2: new EC2(moto.settings),
    registryPassword: String(Buffer.from(authorizationToken, "base64")).replace("AWS:", ""),
    /** By the key of the role in the plan. */
    requests,
    rejectedTokens,
    stop() {
      moto.stop();
      disks.stop();
    },
  };
}

function readElement(xml: string, name: string): string {
  return new RegExp(`<${name}>([^<]+)`).exec(xml)?.[1] ?? "";
}
