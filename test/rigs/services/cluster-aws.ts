/** AWS as the cluster's pods and kubelets see it: the Site's moto, behind an STS that verifies tokens. Records requests by role. */
import { join } from "node:path";
import type { Fleet } from "../drills/fleet";
import type { AwsCall, Observer, Reply } from "../drills/moto";
import type { Site } from "../drills/site";
import { readState, writeState } from "../lab/lab-state";
import { findTokenProblem } from "./web-identity";

const ZONES = "/2013-04-01/hostedzone";

export async function startClusterAws(site: Site, fleet: Fleet, folder: string) {
  const { plan } = site;
  const { lab } = site.cluster;
  /** moto chooses its own IDs for hosted zones. */
  const motoIds = new Map<string, string>();
  const rolesByAccessKey = new Map<string, string>([["stand-in", "deploy"]]);
  const requests = new Map<string, Parameters<Observer>[]>();
  const rejectedTokens = new Set<string>();

  async function callMoto(service: string, method: string, url: string, body = "") {
    const headers = {
      authorization: `AWS4-HMAC-SHA256 Credential=test/20260101/${plan.account.region}/${service}/aws4_request`,
      ...(service === "ecr" && { "x-amz-target": "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken" }),
      "content-type": service === "sts" ? "application/x-www-form-urlencoded" : "text/plain",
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
    const problem = findTokenProblem(fleet.listResources(), role, form.get("WebIdentityToken") ?? "");
    if (problem !== undefined) {
      rejectedTokens.add(problem);
      return { status: 403, text: "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>" };
    }
    const reply = await callMoto("sts", "POST", "/", String(call.body));
    rolesByAccessKey.set(readElement(reply.text, "AccessKeyId"), role.split(`:role/${plan.prefix}-`)[1] ?? role);
    return reply;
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

  async function answer(call: AwsCall): Promise<Reply | undefined> {
    if (call.action.endsWith(":AssumeRoleWithWebIdentity")) return await exchangeToken(call);
    if (!call.action.startsWith("route53:")) return undefined;
    const reply = await callMoto("route53", call.method, call.url, String(call.body));
    if (reply.status < 300) await publishRecords();
    return reply;
  }

  const moto = await site.moto.share(plan.account.region, join(folder, "aws"), answer, (call, response) => {
    site.disks?.follow(call, response);
    const [, key] = /Credential=([^/]+)/.exec(call.headers.authorization ?? "") ?? [];
    if (key === undefined) return;
    const [node] = Object.entries(lab.nodes).find(([, { instance }]) => instance === key) ?? [];
    const role = rolesByAccessKey.get(key) ?? (node?.startsWith("worker-") ? "worker" : `unknown (${node})`);
    requests.set(role, requests.get(role) ?? []);
    requests.get(role)?.push([call, response]);
  });

  const { domain, hostedZoneId: zone = "" } = plan.applications ?? {};
  if (zone !== "") {
    const fields = `<Name>${domain}</Name><CallerReference>${plan.environment}</CallerReference>`;
    const request = `<CreateHostedZoneRequest>${fields}</CreateHostedZoneRequest>`;
    const created = await callMoto("route53", "POST", ZONES, request);
    motoIds.set(zone, readElement(created.text, "Id").replace("/hostedzone/", ""));
  }
  const [{ authorizationToken }] = JSON.parse((await callMoto("ecr", "POST", "/", "{}")).text).authorizationData;

  return {
    socketPath: moto.address,
    ec2: site.account.ec2,
    registryPassword: String(Buffer.from(authorizationToken, "base64")).replace("AWS:", ""),
    /** By the key of the role in the plan. */
    requests,
    rejectedTokens,
    stop: moto.stop,
  };
}

function readElement(xml: string, name: string): string {
  return new RegExp(`<${name}>([^<]+)`).exec(xml)?.[1] ?? "";
}
