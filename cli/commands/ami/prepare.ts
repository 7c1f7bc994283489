/** Reads or downloads the disk image for an AMI, and checks the whole image before anything is uploaded. */
import { createHash, type X509Certificate } from "node:crypto";
import { closeSync, createReadStream, statSync } from "node:fs";
import { escapeControlCharacters } from "../../../config/read/visible-text";
import type { CustomAmiContents } from "../../../config/schema/image-contents";
import { parseCertificate } from "../../../pki/pem";
import { ExpectedError } from "../../lib/exit";
import { toAbsolutePathFromUserCwd } from "../../lib/root";
import { getSystemErrorCode } from "../../lib/system";
import { printNotice } from "../../lib/terminal";
import { chooseBlocksToUpload } from "./blocks";
import { type DiskBootFiles, listDiskImageBootProblems, readBootFiles } from "./boot-files";
import { BYTES_PER_GIB, SNAPSHOT_BLOCK_BYTES } from "./disk";
import { type DiskImageDownload, ImageFactoryClient } from "./factory";
import { readPartitions } from "./partitions";
import { createProgressReporter, formatMiB } from "./progress";
import type { AmiRequest } from "./request";
import { type UnpackedDiskImage, unpackDiskImage } from "./unpack";

/** A request for an AMI, completed with the schematic and the signing certificate from Image Factory. */
export interface AmiRequestWithSigningCertificate extends AmiRequest {
  /** The certificate that signed the kernel. It is set only for Secure Boot. */
  readonly certificate: X509Certificate | undefined;
}

/** An unpacked and checked disk image, with the indexes of the blocks to upload. */
export interface PreparedDiskImage {
  /** The unpacked disk image. The caller must close its file descriptor. */
  readonly disk: UnpackedDiskImage;
  /** The SHA-256 of the download. A local file is hashed only if `--sha256` is given. */
  readonly sha256: string | undefined;
  readonly boot: DiskBootFiles;
  readonly blocks: readonly number[];
}

/**
 * Completes a request with data from Image Factory: the schematic's ID and extensions, and the signing certificate. A
 * request for a local file is returned unchanged.
 */
export async function addImageFactoryDataToAmiRequest(request: AmiRequest): Promise<AmiRequestWithSigningCertificate> {
  const { source, contents } = request;
  if ("file" in source) return request;
  const factory = new ImageFactoryClient(request.factory);
  const { id, extensions } = await factory.getSchematic(
    "id" in source ? source.id : await factory.createSchematic(source.text),
  );
  const { version, architecture, ...features } = contents;
  let { certificate } = request;
  if (contents.secureBoot && certificate === undefined) {
    certificate = parseCertificate(await factory.getSigningCertificate());
    if (certificate === undefined) {
      throw new ExpectedError(`${request.factory}: returned no valid Secure Boot signing certificate`, {
        next: "give the certificate with --signing-cert",
      });
    }
  }
  const complete: CustomAmiContents = {
    version,
    architecture,
    schematic: id,
    extensions: [...extensions],
    ...features,
  };
  return { ...request, contents: complete, certificate };
}

/**
 * Downloads or reads the disk image, unpacks it, and checks its digest, partitions and boot files. Throws
 * `ExpectedError` if the image is damaged or doesn't match the request.
 */
export async function prepareDiskImage(request: AmiRequestWithSigningCertificate): Promise<PreparedDiskImage> {
  const { source, contents, certificate, target } = request;
  const factory = "file" in source ? undefined : new ImageFactoryClient(request.factory);
  if (factory !== undefined)
    printNotice(`Requesting the image from ${request.factory}, which may have to build it first`);
  const publishedChecksum = await factory?.getChecksum(contents);
  const { name, chunks, bytes } =
    "file" in source ? openFile(source.file) : await new ImageFactoryClient(request.factory).download(contents);
  const showProgress = createProgressReporter(factory === undefined ? "Reading" : "Downloading", bytes);
  // A local file is hashed only if `--sha256` is given, because hashing takes most of the time for a raw file.
  const needsHash = factory !== undefined || request.sha256 !== undefined;
  const hash = needsHash ? createHash("sha256") : undefined;
  async function* read(): AsyncIterable<Uint8Array> {
    let done = 0;
    for await (const chunk of chunks) {
      done += chunk.length;
      hash?.update(chunk);
      showProgress(done);
      yield chunk;
    }
  }
  const disk = await unpackDiskImage({ name, chunks: read() }, target.volumeGiB * BYTES_PER_GIB);
  try {
    const sha256 = hash?.digest("hex");
    const mismatchedDigest = [request.sha256, publishedChecksum].find(
      (digest) => digest !== undefined && digest !== sha256,
    );
    if (mismatchedDigest !== undefined) {
      throw new ExpectedError(
        `${name}: has the SHA-256 ${sha256} instead of ${mismatchedDigest} (from ${mismatchedDigest === request.sha256 ? "--sha256" : "the Image Factory"}), so it is damaged or is not the expected image`,
        {
          next: "don't use this image; check the expected digest, and download the image again",
        },
      );
    }
    const partitions = readPartitions(disk);
    const boot = readBootFiles(disk, partitions);
    const problems = listDiskImageBootProblems(boot, contents, certificate);
    if (problems.length > 0) throw new ExpectedError(problems.map((problem) => `${name}: ${problem}`).join("\n"));
    const blocks = chooseBlocksToUpload(disk, partitions);
    const origins = [request.sha256 && "--sha256", publishedChecksum && "the factory's checksum"].filter(Boolean);
    const result = origins.length > 0 ? `matches ${origins.join(" and ")}` : "not compared: the factory publishes none";
    printNotice(
      sha256 === undefined ? "The file's origin is not checked: add --sha256." : `SHA-256 ${sha256} (${result})`,
    );
    printNotice(
      boot.kernel?.version === undefined
        ? `The disk is complete and for ${boot.architecture}. It has no unified kernel image, so its release and platform are not checked.`
        : `The disk is complete, and has Talos ${boot.kernel.version} for ${boot.architecture}.`,
    );
    printNotice(`${formatMiB(blocks.length * SNAPSHOT_BLOCK_BYTES)} of its ${formatMiB(disk.bytes)} are in use.`);
    return { disk, sha256, boot, blocks };
  } catch (error) {
    closeSync(disk.descriptor);
    throw error;
  }
}

function openFile(file: string): DiskImageDownload {
  const name = escapeControlCharacters(file);
  const path = toAbsolutePathFromUserCwd(file);
  async function* read(): AsyncIterable<Uint8Array> {
    try {
      yield* createReadStream(path, { highWaterMark: SNAPSHOT_BLOCK_BYTES });
    } catch (error) {
      throw new ExpectedError(`${name}: cannot be read (${getSystemErrorCode(error)})`, {
        next: "check the file and its disk",
      });
    }
  }
  return { name, chunks: read(), bytes: statSync(path).size };
}
