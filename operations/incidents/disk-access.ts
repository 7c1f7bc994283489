/** What keeps the evidence on a node's LUKS volumes readable after its instance is terminated. */
import { createWriteStream, existsSync } from "node:fs";
import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Bytes } from "../../pki/age-stream";
import { spellDocs } from "../../policy/spelling";
import type { Deployed } from "../deployed";
import { ExpectedError } from "../expected-error";
import { nodesAt } from "../kubernetes/api";
import { reasonOf } from "../talos/client";
import type { NodeNames } from "./machines";

/** A silent node must not delay its isolation for longer. */
const READ_MILLISECONDS = 15_000;

/**
 * With the key type nodeID, Talos derives the passphrases from the machine's UUID (internal/pkg/encryption/keys).
 * Kubernetes knows it even of a dead node. Returns both answers if they differ, and none if neither can be read.
 */
export async function readMachineUuids(
  deployed: Pick<Deployed, "session">,
  { address }: Pick<NodeNames, "address">,
): Promise<readonly string[]> {
  const opened = deployed.session();
  const fromTalos = opened.then(async (session) => {
    const spec = await session.withTalos(address, (talos) =>
      talos.resource("hardware", "SystemInformations.hardware.talos.dev", "systeminformation"),
    );
    return (spec as { readonly uuid?: string }).uuid;
  });
  const fromKubernetes = opened.then(async (session) => {
    const api = await session.readyKubernetes();
    return api && (await nodesAt(api, address))[0]?.status?.nodeInfo?.systemUUID;
  });
  const timeout = sleep(READ_MILLISECONDS, undefined, { ref: false });
  const answers = await Promise.all(
    [fromTalos, fromKubernetes].map((read) => Promise.race([read.catch(() => undefined), timeout])),
  );
  // They come from a suspect node, and go into tags and onto the screen.
  return [...new Set(answers.map(String).filter((uuid) => /^[0-9a-f-]{32,36}$/i.test(uuid)))];
}

/** Returns lines for the user. An instance keeps its UUID with a new root volume, so even a node that hung can tell it. */
export async function describeKeptDisks(deployed: Deployed, nodes: readonly NodeNames[]): Promise<readonly string[]> {
  if (deployed.config.encryption.diskKey === "tpm") return [];
  const describe = async (node: NodeNames): Promise<string> =>
    `  ${node.id}  ${(await readMachineUuids(deployed, node)).join(" or ") || "UNKNOWN"}`;
  return [
    `Keep these machine UUIDs, which open the old disks (${spellDocs("docs/runbooks/README.md")}):`,
    ...(await Promise.all(nodes.map(describe))),
  ];
}

/** Talos ends a complete archive with an error if it left out a socket or a file that vanished (pkg/archiver). */
async function* noteSkipped(archive: Bytes, file: string): Bytes {
  try {
    yield* archive;
  } catch (error) {
    if (!/errors? occurred: \* skipping /.test(reasonOf(error))) throw error;
    await writeFile(file, String(error), { mode: 0o600 });
  }
}

/** For `diskKey: tpm`, whose key ends with the instance. Not /var/lib/kubelet, where PVCs of any size are mounted. */
export async function copyFiles(deployed: Deployed, node: NodeNames, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const path of ["/var/log", ...(node.identity === undefined ? [] : ["/var/lib/etcd"]), "/var/lib/containerd"]) {
    const file = join(folder, `${path.slice(1).replaceAll("/", "-")}.tar.gz`);
    if (existsSync(file)) continue;
    const session = await deployed.session();
    await session
      .withTalos(node.address, (talos) =>
        pipeline(noteSkipped(talos.copy(path), `${file}.skipped`), createWriteStream(`${file}.part`, { mode: 0o600 })),
      )
      .catch((error: unknown) => {
        throw new ExpectedError(
          `could not copy ${path} of ${node.id} (${reasonOf(error)}); check that the node runs, or give up its files with --end --discard-disk`,
        );
      });
    await rename(`${file}.part`, file);
  }
}
