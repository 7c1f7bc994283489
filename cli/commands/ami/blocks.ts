/**
 * Chooses the blocks of a disk image to upload. A block that an encrypted snapshot lacks reads as random data, not as
 * zeros (github.com/awslabs/coldsnap/issues/395). So a block of zeros is skipped only where nothing can expect to read
 * it: outside the partitions, and in the free space of a file system.
 */
import { BLOCK_BYTES, type Disk, type Range, readDisk } from "./disk";
import { Fat } from "./fat";
import type { Partition } from "./partitions";
import type { Unpacked } from "./unpack";

/** Returns the indexes of the disk's blocks that must be uploaded, in ascending order. */
export function chooseBlocks(disk: Unpacked, partitions: readonly Partition[]): readonly number[] {
  // Both ends of the disk are always uploaded, because they contain the partition tables and the boot code.
  const ends = [
    { start: 0, end: Math.min(...partitions.map(({ start }) => start)) },
    { start: Math.max(0, disk.bytes - BLOCK_BYTES), end: disk.bytes },
  ];
  const used = partitions.flatMap((partition) =>
    subtract(partition, Fat.open(disk, partition)?.listFree() ?? listFreeXfs(disk, partition)),
  );
  const chosen = new Set(disk.filled);
  for (const { start, end } of [...ends, ...used]) {
    for (let index = Math.floor(start / BLOCK_BYTES); index * BLOCK_BYTES < end; index++) chosen.add(index);
  }
  return [...chosen].sort((one, other) => one - other);
}

/** Returns the parts of a byte range that lie outside the holes. The holes must be in ascending order. */
function subtract(whole: Range, holes: readonly Range[]): readonly Range[] {
  const starts = [whole.start, ...holes.map(({ end }) => end)];
  return starts
    .map((start, index) => ({ start, end: Math.min(whole.end, holes[index]?.start ?? whole.end) }))
    .filter(({ start, end }) => start < end);
}

/**
 * Lists the free byte ranges of an XFS 5 file system. Each allocation group has a tree of its free extents
 * (xfs_format.h in Linux), which is a single leaf in a new file system. A group with a deeper tree, and any other file
 * system, counts as full.
 */
function listFreeXfs(disk: Disk, { start }: Range): readonly Range[] {
  const superblock = readDisk(disk, start, 512);
  const block = superblock.readUInt32BE(4);
  const groupBytes = superblock.readUInt32BE(84) * block;
  const groups = superblock.readUInt32BE(88);
  if (superblock.toString("latin1", 0, 4) !== "XFSB" || block < 512 || groups > 1024) return [];
  return Array.from({ length: groups }, (_, group) => start + group * groupBytes).flatMap((base) => {
    const header = readDisk(disk, base + superblock.readUInt16BE(102), 512);
    if (header.toString("latin1", 0, 4) !== "XAGF") return [];
    const leaf = readDisk(disk, base + header.readUInt32BE(16) * block, block);
    const count = leaf.readUInt16BE(6);
    const isLeaf = leaf.toString("latin1", 0, 4) === "AB3B" && leaf.readUInt16BE(4) === 0;
    const fitsInBlock = 56 + count * 8 <= block;
    if (!isLeaf || !fitsInBlock) return [];
    return Array.from({ length: count }, (_, index) => {
      const first = leaf.readUInt32BE(56 + index * 8);
      const length = leaf.readUInt32BE(60 + index * 8);
      return { start: base + first * block, end: base + (first + length) * block };
    });
  });
}
