import assert from "node:assert/strict";
import { createVerify, type JsonWebKey } from "node:crypto";
import { createReadStream } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { OIDC_ISSUER_FILE_PATHS } from "../../../../model/iam/bucket-policies";
import { EtcdDatabase } from "../../../../operations/etcd/database";
import { isEncryptedWithAnyKey } from "../../../../operations/etcd/stored-object";
import { hasReadyCondition } from "../../../../operations/kubernetes/api";
import type { SecretsBundle } from "../../../../pki/bundle";
import { until } from "../../lab/until";
import { Cloud } from "../../mock-cloud/cloud";
import { addPeer, tryCredentials } from "../credential-trials";
import type { Drill } from "../drill";
import { interruptUp, prepareKeyChanges, runKubectl } from "../key-changes";
import { createTokenSecret } from "../token-secret";

const ROTATE = "npx palisade rotate drill";
const TOKEN = "-n kube-system create token pod-client --duration=3h";
const SECRET = "-n pod-client get secret old -o jsonpath={.data.word}";
const POLL_SECONDS = 3;

export const pulumi = {};

export async function run(drill: Drill): Promise<void> {
  const { site, writer } = drill;
  const deploy = await prepareKeyChanges(drill);
  const rotate = (fill = {}) =>
    drill.follow("rotate-keys", "palisade rotate", { fill, show: /keys\.rotation|Secrets are/ });
  const [old, oldToken, peer] = [site.secrets, await runKubectl(drill, TOKEN), await addPeer(site)];
  const expectAll = async (keys: SecretsBundle, isAccepted: boolean): Promise<void> => {
    const results = Object.entries(await tryCredentials(site, peer, keys, oldToken));
    assert.deepEqual(
      results.filter(([, result]) => result !== isAccepted),
      [],
    );
    drill.say(
      "cluster",
      `${isAccepted ? "accepts" : "rejects"} the ${keys === old ? "old" : "new"} keys in all ${results.length} trials`,
    );
  };
  await expectAll(old, true);
  await runKubectl(drill, "-n pod-client create secret generic old --from-literal=word=old");
  await createTokenSecret(drill, "pod-client", "legacy", "default");
  const saved = writer.count;
  const before = await takeBackup(drill);

  await rotate();
  await expectRejection(drill, ROTATE, /the cluster at original/);
  await deploy();
  await runKubectl(drill, "create namespace new");
  const readRoots = async () =>
    (await site.cluster.kubectl(["-n", "new", "get", "configmap", "-o=yaml"])).stdout.match(/BEGIN CERT/g);
  await until(async () => (await readRoots()) !== null, 60);
  assert.equal((await readRoots())?.length, 2, "a new namespace lacks a CA");

  await rotate();
  let during = "";
  await deploy(async () => {
    await interruptUp(drill);
    await expectRejection(drill, ROTATE, /1-issue has not reached every node/);
    during = await takeBackup(drill);
  });
  const newToken = await runKubectl(drill, TOKEN);
  assert.deepEqual(
    [oldToken, newToken].map((token) => isPublished(drill, token)),
    [true, true],
  );
  await expectRejection(drill, ROTATE, /pod-client\/legacy.* wait \d+ min/);
  await runKubectl(drill, "-n pod-client delete secret legacy");
  assert.notEqual(await countSecrets(drill, old), 0);

  drill.say("clock", "the hour in which pods renew their tokens is skipped");
  await rotate({ drill: "drill --skip-wait" });
  assert.equal(await countSecrets(drill, old), 0);
  drill.say("etcd", "has no Secret that the old key decrypts");
  await watchKubelets(drill, deploy());
  const checkEnd = async (): Promise<void> => {
    await drill.waitForEtcd();
    await expectAll(old, false);
    await expectAll(site.secrets, true);
    assert.equal(atob(await runKubectl(drill, SECRET)), "old");
    const published = await runKubectl(
      drill,
      "-n kube-system get configmap extension-apiserver-authentication kube-root-ca.crt -o jsonpath={..data.*}",
    );
    assert.deepEqual(
      [old, site.secrets].flatMap(({ certs }) =>
        [certs.k8s, certs.k8sAggregator].map(({ crt }) => published.includes(crt.trim())),
      ),
      [false, false, true, true],
    );
    drill.say("cluster", "reads the old Secret, and publishes only the new CAs");
  };
  await checkEnd();
  assert.deepEqual(
    [oldToken, newToken].map((token) => isPublished(drill, token)),
    [false, true],
  );
  drill.say("aws", "the published keys verify a new token, and no old one");
  await expectRejection(drill, `${ROTATE} --revert`, /only a key rotation at the stage "accept" or "issue"/);

  await runKubectl(drill, "-n pod-client delete secret old");
  await drill.execute(`npx palisade restore-namespace drill pod-client --identity snapshots.txt --backup ${during}`);
  assert.equal(atob(await runKubectl(drill, SECRET)), "old");
  drill.say("cluster", "has a deleted Secret again, from the backup in the middle of the stage issue");
  const rebuild = `npx palisade rebuild drill --identity snapshots.txt --replace-running --backup ${before}`;
  drill.step(rebuild);
  const written = writer.count;
  await drill.execute(rebuild, { show: /^(Reading|Done)/ });
  drill.mayLose = [saved, writer.count];
  assert.equal((await writer.findings(written - 1, written)).length, 1, "the cluster has not gone back to the backup");
  await checkEnd();
}

async function expectRejection(drill: Drill, command: string, reason: RegExp): Promise<void> {
  const output = (await drill.execute(command, { code: 1 })).replaceAll(/\s+/g, " ");
  assert.match(output, reason);
  drill.say("output", output.trim());
}

/** Measures what the runbook announces for the control plane nodes that wait for their turn. */
async function watchKubelets(drill: Drill, deployed: Promise<void>): Promise<void> {
  const { site, writer } = drill;
  const old = new Set(site.instances.values());
  const seconds = { notReady: 0, unreachable: 0 };
  const ended = deployed.then(() => true);
  while (!(await Promise.race([ended, sleep(POLL_SECONDS * 1000, false)]))) {
    for (const { identity, address } of site.plan.controlPlane.nodes) {
      if (!old.has(site.instances.get(`control-plane-${identity}`) ?? "")) continue;
      const path = `/api/v1/nodes/ip-${address.replaceAll(".", "-")}.${site.cluster.planned.network.domain}`;
      const [node, health] = await Promise.all(
        [path, `${path}/proxy/healthz`].map((one) => writer.api.ask("GET", one).catch(() => undefined)),
      );
      if (node?.status === 200 && !hasReadyCondition(JSON.parse(node.text))) seconds.notReady += POLL_SECONDS;
      if (health?.status !== 200) seconds.unreachable += POLL_SECONDS;
    }
  }
  drill.say(
    "cluster",
    `before their turns, nodes were NotReady for ${seconds.notReady} s, and API servers failed to call their kubelets for ${seconds.unreachable} s`,
  );
}

async function takeBackup({ site }: Drill): Promise<string> {
  const { answer, error } = await site.call("etcd-backup");
  assert.equal(error, undefined);
  return (answer as { readonly id: string }).id;
}

/** Those in a new backup that the bundle's key has encrypted. */
async function countSecrets(drill: Drill, { secretboxEncryptionSecret }: SecretsBundle): Promise<number> {
  const id = await takeBackup(drill);
  await drill.execute(`npx palisade restore drill --identity snapshots.txt --backup ${id} -o ${id}.db`);
  const database = await EtcdDatabase.open(createReadStream(drill.project.file(`${id}.db`)));
  const secrets = await database.readValues((key) => key.startsWith("/registry/secrets/"));
  return [...secrets.values()].filter((value) => isEncryptedWithAnyKey(value, [secretboxEncryptionSecret])).length;
}

/** As STS does: with the key of the issuer's file that the token names. */
function isPublished({ site }: Drill, token: string): boolean {
  const file = new Cloud(site.file("cloud")).resources.find(
    ({ inputs }) => inputs["key"] === OIDC_ISSUER_FILE_PATHS.keys,
  );
  const { keys } = JSON.parse(String(file?.inputs["content"])) as { readonly keys: readonly JsonWebKey[] };
  const [header = "", claims, signature = ""] = token.split(".");
  const key = keys.find(({ kid }) => kid === JSON.parse(String(Buffer.from(header, "base64url"))).kid);
  return (
    key !== undefined &&
    createVerify("sha256").update(`${header}.${claims}`).verify({ key, format: "jwk" }, signature, "base64url")
  );
}
