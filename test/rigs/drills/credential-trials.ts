/** Tries each key of a secrets bundle against the programs on a Site's nodes. */

import { createSign } from "node:crypto";
import { request } from "node:https";
import { withTalosClient } from "../../../operations/reconcile/session";
import { TALOS_PORT, TalosClient } from "../../../operations/talos/client";
import {
  type BundleCaName,
  type CertificateAndKey,
  joinTrustedCaCertificates,
  type SecretsBundle,
} from "../../../pki/bundle";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { deriveControlPlaneJoinToken } from "../../../pki/join-tokens";
import { capture } from "../lab/capture";
import { addHost } from "../lab/host";
import type { Lab } from "../lab/lab";
import { freeAddress } from "../lab/planned-cluster";
import type { Site } from "./site";

/** Prints the status of one HTTP/2 request, which is that of gRPC if there is one. */
const PEER = `
const { url, headers, ...tls } = JSON.parse(require("node:fs").readFileSync(0));
const end = (status) => { console.log(status); process.exit(); };
const session = require("node:http2").connect(url, tls).on("error", ({ code }) => end(code));
session.request({ ":method": "POST", "content-type": "application/grpc", ...headers })
  .on("response", (answer) => end(answer["grpc-status"] ?? answer[":status"]))
  .on("error", ({ code }) => end(code))
  .end(Buffer.alloc(5));`;
const INVALID_ARGUMENT = "3";

/** The host firewall opens etcd and trustd only to the nodes' subnets. */
export function addPeer({ cluster, plan }: Site): Promise<Lab["inside"]> {
  return addHost(cluster.lab, freeAddress(plan, "control-plane", 20));
}

/** Returns "NODE: KEY" with whether the node accepts it. `token`: any valid one of a service account, to sign again. */
export async function tryCredentials(
  site: Site,
  peer: Lab["inside"],
  keys: SecretsBundle,
  token: string,
): Promise<Readonly<Record<string, boolean>>> {
  const { lab } = site.cluster;
  const trust = (name: BundleCaName): string => joinTrustedCaCertificates(site.secrets, name);
  const sign = (name: BundleCaName, commonName: string, ...organizations: string[]): Promise<CertificateAndKey> =>
    issueClientCertificateAndKey({ authority: keys.certs[name], commonName, organizations, now: new Date(), hours: 1 });
  const present = ({ crt, key }: CertificateAndKey): object => ({ cert: crt, key });
  const callAsPeer = async (options: object): Promise<string> =>
    (await capture(...peer(process.execPath, ["-e", PEER]), { input: JSON.stringify(options) })).stdout.trim();
  const signed = `${Buffer.from('{"alg":"RS256"}').toString("base64url")}.${token.split(".")[1]}`;
  const bearers = {
    "service account key": `${signed}.${createSign("sha256").update(signed).sign(keys.certs.k8sServiceAccount.key, "base64url")}`,
    "workers' bootstrap token": keys.bootstrapToken,
    "control plane's bootstrap token": deriveControlPlaneJoinToken(keys),
  };
  const results: Record<string, boolean> = {};
  for (const [node, place] of Object.entries(lab.nodes)) {
    const [address = ""] = place.address.split("/");
    const talos = TalosClient.configured(
      await lab.reach(address, TALOS_PORT),
      address,
      trust("os"),
      await sign("os", "trial", "os:admin"),
    );
    results[`${node}: Talos CA`] = await withTalosClient(talos, () => talos.version()).then(
      () => true,
      () => false,
    );
    if (!node.startsWith("control-plane")) continue;
    const server = {
      ...(await lab.reach(address, 6443)),
      servername: "kubernetes",
      ca: trust("k8s"),
      path: "/api",
      agent: false,
    };
    const isSignedIn = (options: object): Promise<boolean> =>
      new Promise((resolve, reject) => {
        request({ ...server, ...options }, (answer) => resolve(answer.resume().statusCode !== 401))
          .on("error", reject)
          .end();
      });
    results[`${node}: Kubernetes CA`] = await isSignedIn(present(await sign("k8s", "trial", "system:masters")));
    results[`${node}: aggregator CA`] = await isSignedIn({
      ...present(await sign("k8sAggregator", "front-proxy-client")),
      headers: { "x-remote-user": "trial" },
    });
    for (const [name, bearer] of Object.entries(bearers))
      results[`${node}: ${name}`] = await isSignedIn({ headers: { authorization: `Bearer ${bearer}` } });
    const etcd = {
      url: `https://${address}:2379`,
      ca: trust("etcd"),
      headers: { ":path": "/etcdserverpb.Maintenance/Status" },
    };
    results[`${node}: etcd CA`] = (await callAsPeer({ ...etcd, ...present(await sign("etcd", "trial")) })) === "200";
    // trustd reads the empty request only after it has accepted the token.
    const headers = { ":path": "/securityapi.SecurityService/Certificate", token: keys.trustdToken };
    results[`${node}: trustd token`] =
      (await callAsPeer({ url: `https://${address}:50001`, ca: trust("os"), headers })) === INVALID_ARGUMENT;
  }
  return results;
}
