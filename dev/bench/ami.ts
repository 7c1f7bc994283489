/** The peak memory of `palisade ami` for a small and a large sparse disk, against a server that discards the blocks. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { crc32 } from "node:zlib";
import { GIB } from "../../cli/commands/ami/disk";
import { loadEnvironment } from "../../cli/lib/environment";
import { ROOT } from "../../cli/lib/root";
import { heading, table } from "../../cli/lib/terminal";
import { readSampleDisk } from "../../test/rigs/ami/disk";
import { awsVariables } from "../../test/rigs/aws-api/aws-api";
import { processRun } from "./process-run";

const [SECTOR, MIB] = [512, 1024 ** 2];

export async function measureAmi(): Promise<string> {
  const { id } = loadEnvironment({ environment: "staging" }).config.account;
  let uploaded = 0;
  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    if (request.method === "PUT") uploaded += body.length;
    response.end(answer(request.method === "PUT" ? "" : String(body), id));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-"));
  try {
    const rows: string[][] = [];
    for (const gib of [1, 10]) {
      const [file, peak] = [join(folder, "disk.raw"), join(folder, `peak-${gib}`)];
      writeDisk(file, gib * GIB);
      uploaded = 0;
      const { milliseconds } = await processRun(
        [join(ROOT, "cli", "start.mjs"), "ami", "staging", "--talos", "v1.14.1", "--file", file, "--json"],
        {
          ...awsVariables(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
          NODE_OPTIONS: `--require ${JSON.stringify(join(__dirname, "peak-memory.cjs"))}`,
          PALISADE_BENCH_PEAK: peak,
        },
      );
      const most = Math.max(...readFileSync(peak, "utf8").split("\n").map(Number));
      rows.push([gib * 1024, uploaded / MIB, milliseconds / 1000, most].map((value) => value.toFixed(0)));
    }
    const columns = ["DISK MIB", "UPLOADED MIB", "SECONDS", "PEAK MIB"].map((title) => ({ title, width: 15 }));
    return `${heading("palisade ami")}\n${table(columns, rows)}\n`;
  } finally {
    server.close();
    rmSync(folder, { recursive: true });
  }
}

function answer(body: string, account: string): string {
  const wrap = (path: string, inner: string): string =>
    `Response ${path}`.split(" ").reduceRight((xml, tag) => `<${tag}>${xml}</${tag}>`, inner);
  const query = new URLSearchParams(body);
  switch (query.get("Action")) {
    case "GetCallerIdentity":
      return wrap("GetCallerIdentityResult Arn", `arn:aws:iam::${account}:user/bench`);
    case "DescribeImages":
      return query.has("ImageId.1") ? wrap("imagesSet item imageState", "available") : wrap("imagesSet", "");
    case "DescribeSnapshots":
      return wrap("snapshotSet item status", "completed");
    case "RegisterImage":
      return wrap("imageId", "ami-0123456789abcdef0");
    default: {
      const KeyMetadata = { Arn: "key", KeyState: "Enabled", KeySpec: "SYMMETRIC_DEFAULT" };
      return JSON.stringify({ SnapshotId: "snap-1", KeyMetadata });
    }
  }
}

/** The sample disk with its backup partition table at the new end, and a tenth of random data. */
function writeDisk(file: string, bytes: number): void {
  const sample = readSampleDisk();
  const last = bytes / SECTOR - 1;
  const [header, backup] = [sample.subarray(SECTOR, 2 * SECTOR), sample.subarray(-SECTOR)];
  header.writeBigUInt64LE(BigInt(last), 32);
  backup.writeBigUInt64LE(BigInt(last), 24);
  backup.writeBigUInt64LE(BigInt(last - 32), 72);
  for (const one of [header, backup]) one.writeUInt32LE(crc32(one.fill(0, 16, 20).subarray(0, 92)), 16);
  const descriptor = openSync(file, "w");
  const write = (data: Buffer, position: number): number => writeSync(descriptor, data, 0, data.length, position);
  write(sample, 0);
  write(sample.subarray(-33 * SECTOR), bytes - 33 * SECTOR);
  const data = randomBytes(MIB);
  for (let position = sample.length; position < bytes - 2 * MIB; position += 10 * MIB) write(data, position);
  closeSync(descriptor);
}
