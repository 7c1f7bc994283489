/**
 * Checks a running cluster's certificates, clocks and etcd members, for the `certificate-monitor` Lambda function and
 * the `verify` command.
 */
import { createPublicKey } from "node:crypto";
import { DescribeInstancesCommand, EC2Client } from "@aws-sdk/client-ec2";
import { ISOLATED_TAG } from "../../model/control-plane/cluster-target";
import type { CertificateAndKey } from "../../pki/bundle";
import { type Authorities, listPublicKeys } from "../../pki/issuer";
import { asked, tagOf } from "../aws-call";
import { createClient } from "../aws-client";
import type { Reach } from "../reach";
import { KUBERNETES_PORT, used } from "../reconcile/session";
import { reasonOf, TALOS_PORT, TalosClient } from "../talos/client";
import { hasLeader } from "../talos/machine-service";
import { peerCertificate } from "../talos/peer";

/** The cluster to inspect, the credentials to connect with, and the expected values. */
export interface Inspection {
  readonly environment: string;
  readonly region: string;
  readonly authorities: Authorities;
  /** The Talos client certificate and key, which have the role os:reader. */
  readonly client: CertificateAndKey;
  readonly reach: Reach;
  readonly warningDays: number;
  readonly controlPlaneCount: number;
  /** True if `reach` connects to the Kubernetes API through its load balancer, so that any API server may respond. */
  readonly isBalanced?: true;
}

/** The result of one check of a certificate's issuer, a certificate's expiry, or the health of a node. */
export interface Finding {
  readonly about: "issuer" | "expiry" | "health";
  readonly isFine: boolean;
  readonly text: string;
  readonly days?: number;
}

interface Node {
  readonly address: string;
  readonly isControlPlane: boolean;
  readonly isIsolated: boolean;
  /** The instance state as EC2 reports it, such as "running". */
  readonly state: string | undefined;
  /** Whether the instance was launched so recently that it may not respond yet. */
  readonly isNew: boolean;
}

const NEW_MILLISECONDS = 10 * 60_000;
const NODES_AT_ONCE = 5;
/**
 * The minimum number of days before a CA expires at which the check warns. The period is long because a new CA replaces
 * every node, which a team needs time to plan.
 */
const CA_WARNING_DAYS = 365;

/**
 * Checks the expiry of the CAs and the states of the instances, and then the certificates, clock and etcd member of
 * each running node that isn't isolated. Returns passed checks as well as failed ones.
 */
export async function inspect(work: Inspection): Promise<readonly Finding[]> {
  const findings = Object.entries(work.authorities.ends).map(([name, end]) =>
    expiry(`the ${name} CA`, end, Math.max(work.warningDays, CA_WARNING_DAYS)),
  );
  const all = await nodesOf(work);
  const count = all.filter(({ isControlPlane }) => isControlPlane).length;
  if (count < work.controlPlaneCount)
    findings.push(health(false, `only ${count} of ${work.controlPlaneCount} control plane nodes have an instance`));
  for (const { address, state, isIsolated } of all)
    if (!isIsolated && state?.startsWith("stop"))
      findings.push(health(false, `the instance at ${address} is ${state}`));
  const nodes = all.filter(({ state, isIsolated }) => state === "running" && !isIsolated);
  if (!nodes.some(({ isControlPlane }) => isControlPlane))
    findings.push(health(false, "no control plane node is running"));
  for (let at = 0; at < nodes.length; at += NODES_AT_ONCE) {
    const batch = nodes.slice(at, at + NODES_AT_ONCE);
    const findingsByNode = await Promise.all(batch.map((node) => inspectNode(work, node)));
    findings.push(...findingsByNode.flat());
  }
  return findings;
}

async function nodesOf({ environment, region }: Inspection): Promise<readonly Node[]> {
  const Filters = [
    { Name: "tag:palisade:environment", Values: [environment] },
    { Name: "tag:palisade:role", Values: ["control-plane", "worker"] },
    { Name: "instance-state-name", Values: ["pending", "running", "stopping", "stopped"] },
  ];
  const { Reservations = [] } = await asked("find-instances", undefined, "ec2:DescribeInstances", () =>
    createClient(EC2Client, { region }).send(new DescribeInstancesCommand({ Filters })),
  );
  return Reservations.flatMap(({ Instances = [] }) => Instances).map((one) => ({
    address: one.PrivateIpAddress ?? "",
    isControlPlane: tagOf(one, "palisade:role") === "control-plane",
    isIsolated: tagOf(one, ISOLATED_TAG) !== undefined,
    state: one.State?.Name,
    isNew: Date.now() - (one.LaunchTime?.getTime() ?? 0) < NEW_MILLISECONDS,
  }));
}

async function inspectNode(work: Inspection, node: Node): Promise<readonly Finding[]> {
  const { authorities } = work;
  // The expiry of the Talos API's certificate isn't checked, because it lasts a day and Talos renews it. If it has
  // expired, the Talos calls below fail.
  const talos = await checkServerCertificate(work, node, {
    name: "Talos",
    port: TALOS_PORT,
    caPublicKeys: listPublicKeys(authorities.talos),
  });
  const nodeHealth = talos[0]?.isFine ? await healthOf(work, node) : [];
  if (!node.isControlPlane) return [...talos, ...nodeHealth];
  const kubernetes = await checkServerCertificate(work, node, {
    name: "Kubernetes",
    port: KUBERNETES_PORT,
    caPublicKeys: authorities.kubernetes.keys,
    warningDays: work.warningDays,
  });
  return [...talos, ...nodeHealth, ...kubernetes];
}

/** An API that a node serves, with the public keys of the CAs that may have issued its certificate. */
interface ServedApi {
  readonly name: string;
  readonly port: number;
  readonly caPublicKeys: readonly string[];
  readonly warningDays?: number;
}

/** Checks that a pinned CA issued an API's server certificate, and checks its expiry if `warningDays` is given. */
async function checkServerCertificate(
  { reach, isBalanced }: Inspection,
  node: Node,
  { name, port, caPublicKeys, warningDays }: ServedApi,
): Promise<readonly Finding[]> {
  const location = isBalanced && port === KUBERNETES_PORT ? "its load balancer" : node.address;
  const what = `the ${name} API at ${location}`;
  const certificate = await peerCertificate(await reach(node.address, port), 5_000);
  if (certificate === undefined)
    return node.isNew && !node.isControlPlane ? [] : [health(false, `${what} does not answer`)];
  const isFine = caPublicKeys.some((key) =>
    certificate.verify(createPublicKey({ key, encoding: "base64", format: "der", type: "spki" })),
  );
  const issuer = {
    about: "issuer",
    isFine,
    text: `${what} has ${isFine ? "the pinned" : "another"} CA, until ${certificate.validTo}`,
  } as const;
  return warningDays === undefined ? [issuer] : [issuer, expiry(what, certificate.validTo, warningDays)];
}

/**
 * Checks through the Talos API that a node's clock is in sync, and that a control plane node's etcd member is healthy.
 */
async function healthOf(
  { authorities, client, reach }: Inspection,
  { address, isControlPlane }: Node,
): Promise<readonly Finding[]> {
  return await used(
    TalosClient.configured(await reach(address, TALOS_PORT), address, authorities.talos, client),
    async (talos) => {
      const { synced } = (await talos.resource("runtime", "TimeStatuses.v1alpha1.talos.dev", "node")) as {
        readonly synced: boolean;
      };
      const clock = health(synced, `the clock of ${address} is ${synced ? "" : "not "}in sync`);
      if (!isControlPlane) return [clock];
      const etcd = await talos.etcdStatus();
      const problems = [...(hasLeader(etcd) ? [] : ["does not vote, or has no leader"]), ...(etcd?.errors ?? [])];
      return [clock, health(problems.length === 0, `etcd at ${address}: ${problems.join(", ") || "votes"}`)];
    },
  ).catch((error: unknown) => [health(false, `Talos at ${address} failed: ${reasonOf(error)}`)]);
}

function expiry(what: string, end: string, least: number): Finding {
  const days = Math.floor((Date.parse(end) - Date.now()) / 86_400_000);
  return { about: "expiry", isFine: days >= least, days, text: `${what} has ${days} days left` };
}

function health(isFine: boolean, text: string): Finding {
  return { about: "health", isFine, text };
}
