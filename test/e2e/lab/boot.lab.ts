/** Production's first control plane node on a kernel of its own, with Talos' AWS platform (test/rigs/vm). */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { CLUSTER_TARGET_ENV_VARIABLE, parseClusterStatus } from "../../../model/control-plane/cluster-target";
import { HARDENED_SYSCTLS } from "../../../model/machine/host";
import type { Plan } from "../../../model/plan";
import { buildLambdaBundle } from "../../../operations/bundle";
import type { LogEntry } from "../../../operations/log";
import { withTalosClient } from "../../../operations/reconcile/session";
import { TALOS_PORT, TalosClient } from "../../../operations/talos/client";
import {
  computeTalosCertFingerprint,
  fetchServerCertificate,
  findLastCertFingerprintInConsole,
} from "../../../operations/talos/peer";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { answerFrom } from "../../rigs/aws-api/answers";
import { AwsApi } from "../../rigs/aws-api/aws-api";
import { runFunction } from "../../rigs/aws-api/function-run";
import { Lab } from "../../rigs/lab/lab";
import { type PlannedCluster, plannedCluster } from "../../rigs/lab/planned-cluster";
import { until } from "../../rigs/lab/until";
import { applyLabVersions } from "../../rigs/lab/versions";
import { checkHost } from "../../rigs/vm/boot-files";
import { Instance } from "../../rigs/vm/instance";
import { createMirrorKeys, MIRROR_HOST, type MirrorKeys } from "../../rigs/vm/mirror";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readReleasedSample } from "../../support/stack/released-samples";

/** For each step. It only ends a hang: emulation on a busy machine is many times slower than on an idle one. */
const LIMIT_MINUTES = 30;
const VOLUMES = ["STATE", "EPHEMERAL"];
const KUBELET = "ghcr.io/siderolabs/kubelet";

let lab: Lab;
let aws: AwsApi;
let instance: Instance;

afterAll(async () => {
  await aws?.stop();
  await lab?.stop();
});

/** Changes only keys of the stack file that an isolated environment would set too. The signer is a certificate. */
function planProduction({ server, signer }: MirrorKeys): Plan {
  const sample = applyLabVersions(readReleasedSample("prod"));
  const stackFile = changeStackFileSection(sample, "access", { singleSignOn: undefined });
  const talos = {
    ...(JSON.parse(stackFile.values["palisade:talos"] ?? "{}") as object),
    trustedRoots: [{ name: "mirror", certificates: server.cert }],
    imageVerification: [
      { image: KUBELET, verify: "public-key", publicKey: signer.cert },
      { image: "*", verify: "skip" },
    ],
  };
  const mirrors = ["ghcr.io", "registry.k8s.io"].map((registry) => ({
    registry,
    endpoint: `https://${MIRROR_HOST}/v2/${registry}`,
  }));
  const changes = { "palisade:talos": JSON.stringify(talos), "palisade:registryMirrors": JSON.stringify(mirrors) };
  return validateAndPlanEnvironment({ ...stackFile, values: { ...stackFile.values, ...changes } }).plan;
}

function report(text: string): void {
  process.stderr.write(`boot: ${String(Math.round(process.uptime())).padStart(4)} s  ${text}\n`);
}

/** Repeats `check` until it no longer throws. The Talos API of an emulated node misses deadlines now and then. */
async function waitFor<T>(what: string, check: () => Promise<T>): Promise<T> {
  report(`waiting for ${what}`);
  let result: { readonly value: T } | undefined;
  let reason: unknown;
  const isOver = async (): Promise<boolean> => {
    try {
      result = { value: await check() };
      return true;
    } catch (error) {
      reason = error;
      return !(await instance.hasPower());
    }
  };
  await until(isOver, LIMIT_MINUTES * 60, 5);
  if (result !== undefined) return result.value;
  const lines = instance.console.split("\n").slice(-60).join("\n");
  throw new Error(`gave up waiting for ${what}: ${reason}\n\nThe end of the console:\n${lines}`);
}

/** Returns a function that calls the real bundle of `reconcile`, and adds the steps that it completes to `steps`. */
async function startFunction({ target, configs }: PlannedCluster, steps: string[]): Promise<() => Promise<void>> {
  const [bundle, socket] = [join(lab.folder, "reconcile.js"), join(lab.folder, "aws")];
  writeFileSync(bundle, buildLambdaBundle());
  const objects = new Map<string, string>();
  const tags = { "palisade:environment": "prod", "palisade:role": "control-plane", "palisade:identity": "a" };
  const { id, address, launched } = instance;
  aws = await AwsApi.start(
    answerFrom({
      instances: () => [{ id, address, launched, tags, state: "running" }],
      // EC2 returns the last 64 KB.
      console: () => instance.console.slice(-65_536),
      secret: (arn) => configs[arn],
      object: (path) => objects.get(path),
      putObject: (path, text) => void objects.set(path, text),
    }),
    socket,
  );
  return async () => {
    const { answer, error } = await runFunction({
      bundle,
      payload: { request: "reconcile", seconds: 10 },
      variables: { [CLUSTER_TARGET_ENV_VARIABLE]: JSON.stringify(target) },
      aws: socket,
      timeout: 120,
      inside: (program, args) => lab.inside(program, args),
      onLog: (line) => {
        const { step, what, reason = "" } = JSON.parse(line) as LogEntry;
        if (what === "done") steps.push(step);
        if (what === "done" || what === "failed") report(`reconcile: ${step} ${what} ${reason}`.trim());
      },
    });
    expect(error).toBeUndefined();
    // The other two control plane nodes have no instance.
    const { controlPlanes, problem } = parseClusterStatus(JSON.stringify(answer));
    expect({ state: controlPlanes[0]?.state, problem }).toMatchObject({ state: "voting" });
  };
}

async function readText(talos: TalosClient, path: string): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of talos.readFile(path)) chunks.push(chunk);
  return Buffer.concat(chunks).toString().trim();
}

/** The first bytes of each partition, by its label. They are read from the disk, without Talos. */
async function readPartitionHeads(disk: string): Promise<Readonly<Record<string, string>>> {
  const table = execFileSync("sgdisk", ["--print", disk], { encoding: "utf8" });
  const file = await open(disk);
  const heads: Record<string, string> = {};
  for (const [, sector, label = ""] of table.matchAll(/^ +\d+ +(\d+) .* (\w+)$/gm)) {
    heads[label] = (await file.read(Buffer.alloc(8), 0, 8, Number(sector) * 512)).buffer.toString("latin1");
  }
  await file.close();
  return heads;
}

test(
  "a node gets from its user data to etcd and the kubelet on encrypted volumes, and survives a power cut",
  async () => {
    checkHost();
    report("preparing the images, the kernel and the disk");
    const keys = createMirrorKeys();
    const plan = planProduction(keys);
    const secrets = await generateSecretsBundle(new Date());
    const planned = plannedCluster(plan, secrets);
    const [node] = planned.nodes;
    if (node === undefined) throw new Error("the plan has no node");
    lab = await Lab.start("boot", planned.network);
    const zone = `${plan.account.region}a`;
    instance = await Instance.create(lab, node, zone, keys);
    const api = await lab.reach(instance.address, TALOS_PORT);
    await instance.powerOn();

    await waitFor("maintenance mode, and its fingerprint on the console", async () => {
      const certificate = await fetchServerCertificate(api, 10_000);
      expect(certificate === undefined ? "no answer" : computeTalosCertFingerprint(certificate)).toBe(
        findLastCertFingerprintInConsole(instance.console),
      );
    });
    expect(instance.console).toMatch(/nftables chains updated.*ingress/);
    // User data with only the firewall must not create STATE, which would stay unencrypted.
    expect(Object.keys(await readPartitionHeads(instance.files.disk))).toEqual(["EFI", "BIOS", "BOOT", "META"]);

    const steps: string[] = [];
    const reconcile = await startFunction(planned, steps);
    await waitFor("reconcile to configure the node and start etcd", reconcile);
    expect(steps).toEqual(expect.arrayContaining(["configure", "record-start", "record-cluster"]));

    const authority = secrets.certs.os;
    const subject = { commonName: "lab", organizations: ["os:admin"] };
    const client = await issueClientCertificateAndKey({ authority, ...subject, now: new Date(), hours: 24 });
    const withTalos = <T>(use: (talos: TalosClient) => Promise<T>): Promise<T> =>
      withTalosClient(TalosClient.configured(api, instance.address, authority.crt, client), use);
    const inspect = () =>
      withTalos(async (talos) => {
        const healthy = (await talos.services()).filter(({ state, health }) => state === "Running" && health?.healthy);
        expect(healthy.map(({ id }) => id)).toEqual(expect.arrayContaining(["etcd", "kubelet"]));
        const volumes: unknown[] = [];
        for (const name of VOLUMES)
          volumes.push(await talos.resource("runtime", "VolumeStatuses.block.talos.dev", name));
        const sysctls: Record<string, string> = {};
        for (const name of Object.keys(HARDENED_SYSCTLS))
          sysctls[name] = await readText(talos, `/proc/sys/${name.replaceAll(".", "/")}`);
        return {
          volumes,
          sysctls,
          name: await talos.resource("k8s", "Nodenames.kubernetes.talos.dev", "nodename"),
          platform: await talos.resource("runtime", "PlatformMetadatas.talos.dev", "platformmetadata"),
          members: await talos.etcdMembers(),
          boot: await readText(talos, "/proc/sys/kernel/random/boot_id"),
        };
      });
    const expected = {
      volumes: VOLUMES.map(() => ({ phase: "ready", encryptionProvider: "luks2" })),
      sysctls: HARDENED_SYSCTLS,
      name: { nodename: instance.hostname },
      platform: { providerId: `aws:///${zone}/${instance.id}` },
      members: [{ isLearner: false, peerUrls: [`https://${instance.address}:2380`] }],
    };
    const before = await waitFor("a healthy kubelet", inspect);
    expect(before).toMatchObject(expected);
    expect(instance.mirrorLog).toMatch(new RegExp(`^HEAD /v2/${KUBELET}/manifests/sha256-\\w+\\.sig\\S* found$`, "m"));

    // containerd doesn't sync the files of an image that it unpacks.
    await waitFor("the images to reach the disk", async () => {
      const memory = await withTalos((talos) => readText(talos, "/proc/meminfo"));
      expect(memory).toMatch(/^Dirty: +\d{1,3} kB\nWriteback: +0 kB$/m);
    });
    await instance.cutPower();
    const LUKS2 = "LUKS\xba\xbe\x00\x02";
    expect(await readPartitionHeads(instance.files.disk)).toMatchObject({ STATE: LUKS2, EPHEMERAL: LUKS2 });
    await instance.powerOn();
    const after = await waitFor("etcd and the kubelet after a power cut", inspect);
    expect(after).toMatchObject({ ...expected, members: before.members });
    expect(after.boot).not.toBe(before.boot);
    steps.length = 0;
    await waitFor("reconcile to find its member again", reconcile);
    expect(steps).toEqual([]);
    report("done");
  },
  6 * LIMIT_MINUTES * 60_000,
);
