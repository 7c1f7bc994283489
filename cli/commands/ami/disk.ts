/** A raw disk image in a file, read at any position. */
import { readSync } from "node:fs";
import { ExpectedError } from "../../lib/exit";

/** The only block size of the EBS direct APIs. */
export const BLOCK_BYTES = 512 * 1024;
export const GIB = 1024 ** 3;

/** Bytes of the disk. `end` is exclusive. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

export interface Disk {
  /** For messages: the file or URL that it came from. */
  readonly name: string;
  readonly descriptor: number;
  readonly bytes: number;
}

/** No table or header of a boot disk is larger, so a damaged length cannot exhaust the memory. */
const MAX_READ = 64 * 1024 ** 2;

export function readDisk(disk: Disk, position: number, length: number): Buffer {
  if (length > MAX_READ || position + length > disk.bytes) throw describeDamage(disk, "a table points outside it");
  const buffer = Buffer.alloc(length);
  readSync(disk.descriptor, buffer, 0, length, position);
  return buffer;
}

export function describeDamage({ name }: Pick<Disk, "name">, what: string): ExpectedError {
  return new ExpectedError(`${name}: is truncated or damaged (${what}); download or build it again`);
}
