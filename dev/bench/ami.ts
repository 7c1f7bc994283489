/**
 * Measures the peak memory of the `ami` command for a small and a large sparse disk, against a mock AWS server that
 * discards the uploaded blocks.
 */
import { randomBytes } from "node:crypto";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { BYTES_PER_GIB } from "../../cli/commands/ami/disk";
import { loadEnvironment } from "../../cli/lib/environment";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, renderTerminalTable } from "../../cli/lib/terminal";
import { readSampleDisk } from "../../test/rigs/ami/disk";
import { AwsApi, nest } from "../../test/rigs/aws-api/aws-api";
import { listReleasedSampleArguments, selectReleasedSample } from "../../test/support/stack/released-samples";
import { timeNodeProcess } from "./process-run";

const SECTOR_BYTES = 512;
const MIB = 1024 ** 2;

export async function benchmarkAmiUpload(): Promise<string> {
  const { id } = loadEnvironment(selectReleasedSample("staging")).config.account;
  let uploaded = 0;
  const aws = await AwsApi.start({
    "sts:GetCallerIdentity": () => nest("Response GetCallerIdentityResult Arn", `arn:aws:iam::${id}:user/bench`),
    "ec2:DescribeImages": ({ parameters }) =>
      nest("Response imagesSet", parameters.has("ImageId.1") ? nest("item imageState", "available") : ""),
    "ec2:DescribeSnapshots": () => nest("Response snapshotSet item status", "completed"),
    "ec2:RegisterImage": () => nest("Response imageId", "ami-0123456789abcdef0"),
    "*": ({ action, body }) => {
      if (action === "PUT") uploaded += body.length;
      return { SnapshotId: "snap-1", KeyMetadata: { Arn: "key", KeyState: "Enabled", KeySpec: "SYMMETRIC_DEFAULT" } };
    },
  });
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-"));
  try {
    const rows: string[][] = [];
    for (const gib of [1, 10]) {
      const file = join(folder, "disk.raw");
      const peak = join(folder, `peak-${gib}`);
      writeDisk(file, gib * BYTES_PER_GIB);
      uploaded = 0;
      const { milliseconds } = await timeNodeProcess(
        [
          join(PALISADE_ROOT, "cli", "start.mjs"),
          "ami",
          ...listReleasedSampleArguments("staging"),
          "--talos",
          "v1.14.1",
          "--file",
          file,
          "--json",
        ],
        {
          ...aws.variables,
          NODE_OPTIONS: `--require ${JSON.stringify(join(__dirname, "peak-memory.cjs"))}`,
          PALISADE_BENCH_PEAK: peak,
        },
      );
      const peakMib = Math.max(...readFileSync(peak, "utf8").split("\n").map(Number));
      rows.push([gib * 1024, uploaded / MIB, milliseconds / 1000, peakMib].map((value) => value.toFixed(0)));
    }
    const columns = ["DISK MIB", "UPLOADED MIB", "SECONDS", "PEAK MIB"].map((title) => ({ title, width: 15 }));
    return `${formatHeading("palisade ami")}\n${renderTerminalTable(columns, rows)}\n`;
  } finally {
    await aws.stop();
    rmSync(folder, { recursive: true });
  }
}

/**
 * Writes a sparse disk image: the sample disk, enlarged to `bytes`, with its backup partition table at the new end. A
 * tenth of the disk is random data.
 */
function writeDisk(file: string, bytes: number): void {
  const sample = readSampleDisk();
  const last = bytes / SECTOR_BYTES - 1;
  const header = sample.subarray(SECTOR_BYTES, 2 * SECTOR_BYTES);
  const backup = sample.subarray(-SECTOR_BYTES);
  header.writeBigUInt64LE(BigInt(last), 32);
  backup.writeBigUInt64LE(BigInt(last), 24);
  backup.writeBigUInt64LE(BigInt(last - 32), 72);
  for (const tableHeader of [header, backup])
    tableHeader.writeUInt32LE(crc32(tableHeader.fill(0, 16, 20).subarray(0, 92)), 16);
  const descriptor = openSync(file, "w");
  const write = (data: Buffer, position: number): number => writeSync(descriptor, data, 0, data.length, position);
  write(sample, 0);
  write(sample.subarray(-33 * SECTOR_BYTES), bytes - 33 * SECTOR_BYTES);
  const data = randomBytes(MIB);
  for (let position = sample.length; position < bytes - 2 * MIB; position += 10 * MIB) write(data, position);
  closeSync(descriptor);
}
