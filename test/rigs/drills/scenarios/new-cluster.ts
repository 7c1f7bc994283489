import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { parse, stringify } from "yaml";
import { toEc2Filters } from "../../../../operations/incidents/machines";
import type { Drill } from "../drill";
import { createVolume, describeApplication, describeBackdoors } from "../shop";
import type { Site } from "../site";
import { createTokenSecret } from "../token-secret";

const RUNBOOK = "new-cluster";
const SMALL = { "controlPlane.count": 1, "protection.disposable": true };
const SHOP = { "application:namespace": "shop" };
const KUBECTL = "kubectl --namespace shop";

export const settings = SMALL;
export const pulumi = SHOP;

interface Credentials {
  readonly certificate: object;
  readonly token: string;
  readonly talos: { readonly crt: string; readonly key: string };
}

export async function run(drill: Drill): Promise<void> {
  const { site: old, project: oldProject, writer } = drill;
  const oldVolume = await createVolume(old, old.plan.environment);
  writeFileSync(oldProject.file("old.json"), JSON.stringify(describeApplication(oldVolume)));
  writeFileSync(oldProject.file("backdoors.json"), JSON.stringify(describeBackdoors()));
  await drill.execute(`${KUBECTL} create -f old.json -f backdoors.json
${KUBECTL} rollout status deployment/web --timeout=240s`);
  await createTokenSecret(drill, "shop", "backdoor", "web");
  const stolen = await readCredentials(drill);
  assert.deepEqual(await tryCredentials(drill, stolen), ["accepted", "accepted", "accepted"]);
  drill.say("fault", "an attacker has an administrator's certificate, a token and a talosconfig, and has left RBAC");

  await drill.backUp();
  const summary = await drill.follow(RUNBOOK, "--identity", { show: /^(Exported|Left out)/ });
  for (const text of ["Secret/password", "RoleBinding/backdoor", "ClusterRoleBinding/backdoor", oldVolume])
    assert.ok(summary.includes(text), `the output does not name ${text}`);
  await drill.follow(RUNBOOK, "REVIEW");

  // As from a cluster that Palisade did not build. The client's writes are in the namespace default.
  const saved = writer.count;
  const node = { CONTROL_PLANE_IP: old.plan.controlPlane.nodes[0]?.address ?? "" };
  const talosctl = { talosctl: `talosctl --talosconfig ${old.file("talosconfig")}`, ...node };
  await drill.follow(RUNBOOK, "etcd snapshot", { fill: talosctl });
  await drill.follow(RUNBOOK, "--file", { fill: { shop: "default" }, show: /^Exported/ });
  await drill.follow(RUNBOOK, "--with-secrets", { fill: talosctl, show: /^Exported/ });
  const withSecrets = readFileSync(oldProject.file("shop-with-secrets.yaml"), "utf8");
  assert.ok(withSecrets.includes(btoa("old password")));
  assert.doesNotMatch(withSecrets, /service-account-token/);
  // The lab runs one cluster at a time, so this step comes earlier than in the runbook.
  await drill.follow(RUNBOOK, "--replicas 0");
  await drill.follow(RUNBOOK, "--standby-of", { fill: { REGION: old.plan.account.region } });
  const first = drill.site;
  await drill.moveToStandby("drill2");
  await first.stop();
  await drill.follow(RUNBOOK, "bootstrap");
  assert.match(await drill.follow(RUNBOOK, "palisade up"), /The cluster of drill2 is deployed/);
  drill.mayLose = [saved, writer.count];
  await drill.reconnect();
  await drill.follow(RUNBOOK, "palisade kubeconfig");
  assert.doesNotMatch(await drill.execute("kubectl get namespaces"), /^shop /m);

  assert.ok((await drill.follow(RUNBOOK, "palisade volumes")).includes(oldVolume));
  await drill.follow(RUNBOOK, "palisade failover", { show: /^(\[\d|Done|shop\/)/ });
  await drill.follow(RUNBOOK, "--dry-run");
  await drill.execute(`${KUBECTL} create secret generic password --from-literal=password=new`);
  await drill.follow(RUNBOOK, "create -f", { show: /created$/ });
  await drill.follow(RUNBOOK, "create -f", { fill: { shop: "default" } });
  await checkApplication(drill, oldVolume);
  // No EBS driver runs, so the StatefulSet would never be ready.
  await drill.execute(`${KUBECTL} delete statefulset db --cascade=foreground`);
  await drill.follow(RUNBOOK, "palisade failover", { fill: { " --no-dns": "" }, show: /^(\[\d|Done)/ });
  assert.match(readFileSync(drill.project.file("Pulumi.drill2.yaml"), "utf8"), /stage: active/);

  assert.deepEqual(await tryCredentials(drill, await readCredentials(drill)), ["accepted", "accepted", "accepted"]);
  assert.deepEqual(await tryCredentials(drill, stolen), ["rejected", "rejected", "rejected"]);
  drill.say("cluster", "rejects the old administrator's certificate, the old token and the old talosconfig");
  await drill.follow(RUNBOOK, "--now --test");
}

async function checkApplication(drill: Drill, volume: string): Promise<void> {
  const read = (object: string, path: string): Promise<string> =>
    drill.execute(`${KUBECTL} get ${object} --output='jsonpath={${path}}'`);
  await drill.execute(`${KUBECTL} rollout status deployment/web --timeout=240s
${KUBECTL} wait --for=create pod/db-0 --timeout=120s
${KUBECTL} get service/web serviceaccount/web cronjob/report networkpolicy/web ciliumnetworkpolicy/web`);
  assert.equal(await read("configmap/settings", ".data.open"), "no");
  assert.doesNotMatch(await read("secrets,rolebindings,clusterrolebindings", "..metadata.name"), /backdoor/);
  drill.say("cluster", "runs the application, without the old Secrets and the attacker's RBAC");

  // No EBS driver runs, so the volume is never attached.
  const claim = await read("pod/db-0", "..claimName");
  assert.equal(await read(`pvc/${claim}`, ".metadata.labels.app"), "db");
  const handle = await read(`pv/${await read(`pvc/${claim}`, ".spec.volumeName")}`, ".spec.csi.volumeHandle");
  const { account, plan } = drill.site;
  const { Snapshots } = await account.ec2.describeSnapshots(toEc2Filters({ "tag:palisade:snapshot-of": volume }));
  const { KeyMetadata } = await account.kms.describeKey({ KeyId: `alias/${plan.prefix}-volumes` });
  const [created] = (await account.ec2.describeVolumes({ VolumeIds: [handle] })).Volumes ?? [];
  assert.deepEqual([created?.SnapshotId, created?.KmsKeyId], [Snapshots?.[0]?.SnapshotId, KeyMetadata?.Arn]);
  drill.say(
    "cluster",
    "the StatefulSet's PVC has a volume from the old one's snapshot, with the new environment's key",
  );
}

async function readCredentials(drill: Drill): Promise<Credentials> {
  return {
    certificate: readConfig(drill.site, "kubeconfig").users[0].user,
    token: (await drill.site.cluster.kubectl(["--namespace=shop", "create", "token", "web"])).stdout.trim(),
    talos: readConfig(drill.site, "talosconfig").contexts.lab,
  };
}

/** The clients trust the current cluster's CAs, so that only a server can reject. Any other failure is returned as it is. */
async function tryCredentials(drill: Drill, { certificate, token, talos }: Credentials): Promise<readonly string[]> {
  const [kubeconfig, talosconfig] = [readConfig(drill.site, "kubeconfig"), readConfig(drill.site, "talosconfig")];
  const asUser = (user: object): object => ({ ...kubeconfig, users: [{ name: "lab", user }] });
  const context = { ...talosconfig.contexts.lab, crt: talos.crt, key: talos.key };
  const kubectl = "kubectl --kubeconfig tried auth whoami";
  const attempts = [
    [asUser(certificate), kubectl],
    [asUser({ token }), kubectl],
    [{ ...talosconfig, contexts: { lab: context } }, "talosctl --talosconfig tried etcd members"],
  ] as const;
  const results: string[] = [];
  for (const [config, command] of attempts) {
    writeFileSync(drill.project.file("tried"), stringify(config), { mode: 0o600 });
    let { code, output } = await drill.project.run(command);
    // In TLS 1.3 the server checks the client's certificate after the client's handshake ends, so a write may find the
    // connection closed before the alert is read.
    for (let retries = 30; retries > 0 && /broken pipe|connection reset/.test(output); retries--)
      ({ code, output } = await drill.project.run(command));
    const isRejected = /Unauthorized|must be logged in|remote error: tls: (?:unknown cert|certificate req)/.test(
      output,
    );
    results.push(code === 0 ? "accepted" : isRejected ? "rejected" : output);
  }
  return results;
}

function readConfig(site: Site, name: "kubeconfig" | "talosconfig"): ReturnType<typeof parse> {
  return parse(readFileSync(site.file(name), "utf8"));
}
