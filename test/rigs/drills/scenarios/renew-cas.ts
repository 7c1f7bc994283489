import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { BUNDLE_CA_NAMES, CA_LIFETIME_HOURS } from "../../../../pki/bundle";
import { generateSecretsBundle } from "../../../../pki/new-bundle";
import { addPeer, tryCredentials } from "../credential-trials";
import { type Drill, UP } from "../drill";
import { interruptUp, prepareKeyChanges, runKubectl } from "../key-changes";
import type { Site } from "../site";

const HOUR = 3_600_000;

export const pulumi = {};

/** The CAs have 90 days left. */
export async function prepare(site: Site): Promise<void> {
  await site.useSecrets(await generateSecretsBundle(new Date(Date.now() - (CA_LIFETIME_HOURS - 90 * 24) * HOUR)));
}

export async function run(drill: Drill): Promise<void> {
  const { site } = drill;
  const deploy = await prepareKeyChanges(drill);
  const old = site.secrets;
  await drill.follow("rotate-keys", "--renew", { show: /keys\.renewedOn/ });
  await deploy();
  for (const name of BUNDLE_CA_NAMES) {
    const { validTo } = new X509Certificate(site.secrets.certs[name].crt);
    assert.ok(Date.parse(validTo) > Date.now() + (CA_LIFETIME_HOURS - 72) * HOUR, `${name} expires on ${validTo}`);
  }
  const published = await runKubectl(drill, "get configmap kube-root-ca.crt -o jsonpath={.data.*}");
  assert.equal(published, site.secrets.certs.k8s.crt.trim());
  const token = await runKubectl(drill, "-n kube-system create token pod-client");
  const results = await tryCredentials(site, await addPeer(site), old, token);
  assert.deepEqual(
    Object.keys(results).filter((name) => !results[name]),
    [],
  );
  drill.say("cluster", "has CAs for ten more years, and accepts every earlier credential");

  const listOthers = () => [...site.instances].filter(([name]) => name !== "control-plane-a");
  const others = listOthers();
  await drill.follow("rotate-keys", "palisade rotate");
  await interruptUp(drill);
  drill.step("runs rotate --revert, and up");
  await drill.execute(`npx palisade rotate drill --revert\n${UP}`);
  await drill.waitForEtcd();
  assert.deepEqual(listOthers(), others);
  assert.equal(await runKubectl(drill, "get configmap kube-root-ca.crt -o jsonpath={.data.*}"), published);
  drill.say("cluster", "has only the renewed CAs again, and no other node was replaced");
}
