/** Calls the HTTP API of Talos' Image Factory (github.com/siderolabs/image-factory). */
import { createHash } from "node:crypto";
import { parse } from "yaml";
import { z } from "zod";
import { escapeControlCharacters } from "../../../config/read/visible-text";
import type { CustomAmiContents } from "../../../config/schema/image-contents";
import type { ValidationFault } from "../../../config/schema/key-declaration";
import { SCHEMATIC_ID_PATTERN, TALOS_EXTENSION_NAME_PATTERN } from "../../../config/schema/value-schema";
import { getErrorName } from "../../../operations/aws-failure";
import { type DownloadRequest, fetchWithProxyAndCa } from "../../../operations/fetch";
import { tryOrUndefined } from "../../../pki/attempt";
import { ExpectedError } from "../../lib/exit";
import type { DiskImageStream } from "./unpack";

/** The ID of an Image Factory schematic, and the system extensions that the schematic adds to an image. */
export interface FactorySchematic {
  readonly id: string;
  readonly extensions: readonly string[];
}

/** A stream of a disk image, with its size in bytes if that is known. */
export interface DiskImageDownload extends DiskImageStream {
  readonly bytes: number | undefined;
}

const schematicSchema = z.object({
  overlay: z.unknown().optional(),
  customization: z
    .object({
      embeddedMachineConfiguration: z.unknown().optional(),
      systemExtensions: z
        .object({ officialExtensions: z.array(z.string().regex(TALOS_EXTENSION_NAME_PATTERN)).nullish() })
        .nullish(),
    })
    .nullable(),
});

/**
 * Parses the YAML of an Image Factory schematic, and returns its extensions or a validation error. Settings that don't
 * belong in an AMI are errors too, so that they are found before the file is sent to the factory, which is a public
 * service.
 */
export function parseSchematic(text: string): Pick<FactorySchematic, "extensions"> | ValidationFault {
  const { data } = schematicSchema.safeParse(tryParseYaml(text));
  if (data === undefined) {
    const fix = "write YAML with names such as siderolabs/gvisor in customization.systemExtensions.officialExtensions";
    return { wrong: "is not a schematic", fix };
  }
  if (data.customization?.embeddedMachineConfiguration) {
    return { wrong: "embeds a machine configuration, which Palisade writes", fix: "move it to talos.patches" };
  }
  if (data.overlay) return { wrong: "has an overlay, which is for single-board computers", fix: "remove it" };
  return { extensions: [...new Set(data.customization?.systemExtensions?.officialExtensions)].sort() };
}

function tryParseYaml(text: string): unknown {
  return tryOrUndefined(() => parse(text, { logLevel: "error" }));
}

/**
 * Returns whether a URL uses HTTPS, or plain HTTP to this machine. TLS is what authenticates an image, so plain HTTP to
 * another host is not allowed.
 */
export function isHttpsOrLocalhost({ protocol, hostname }: URL): boolean {
  return protocol === "https:" || (protocol === "http:" && ["127.0.0.1", "[::1]", "localhost"].includes(hostname));
}

function adviseOnHttpStatus(status: number): string {
  if ([401, 403].includes(status)) {
    return "Palisade cannot sign in to a factory: download the image yourself, and use --file";
  }
  if (status >= 429) return "try again later";
  return "check the schematic, its extensions and the Talos release";
}

/** A client that registers schematics with an Image Factory, and downloads disk images from it. */
export class ImageFactoryClient {
  readonly #base: string;

  constructor(url: string) {
    this.#base = url.replace(/\/+$/, "");
  }

  /** Registers a schematic with the factory, and returns its ID. The same schematic always gets the same ID. */
  async createSchematic(text: string): Promise<string> {
    const request = { method: "POST", body: text, headers: { "content-type": "application/yaml" } };
    const reply = tryParseYaml(await this.#readText("schematics", request));
    const { data } = z.object({ id: z.string().regex(SCHEMATIC_ID_PATTERN) }).safeParse(reply);
    if (data === undefined)
      throw new ExpectedError(
        `${this.#base}: returned no image ID, so it is not an Image Factory (Talos' service that builds disk images)`,
        { next: "correct --factory, or leave it out to use the public one" },
      );
    return data.id;
  }

  /**
   * Downloads a schematic, and verifies it against its ID, which is the SHA-256 of the text that the factory returns.
   */
  async getSchematic(id: string): Promise<FactorySchematic> {
    const text = await this.#readText(`schematics/${id}`);
    if (createHash("sha256").update(text).digest("hex") !== id) {
      throw new ExpectedError(
        `${this.#base}: returned a wrong or altered image definition (schematic): its SHA-256 does not match the requested ID ${id}`,
        {
          next: "check that --factory names a Talos Image Factory that you trust, and that no proxy changes its answers",
        },
      );
    }
    const parsed = parseSchematic(text);
    if ("wrong" in parsed) throw new ExpectedError(`schematic ${id}: ${parsed.wrong}`, { next: parsed.fix });
    return { id, ...parsed };
  }

  getSigningCertificate(): Promise<string> {
    return this.#readText("secureboot/signing-cert.pem");
  }

  /**
   * Returns the SHA-256 that the factory publishes for an image, or undefined if it publishes no checksums. A factory
   * without the Enterprise edition answers with status 402, and older versions with 400.
   */
  async getChecksum(contents: CustomAmiContents): Promise<string | undefined> {
    const path = `${buildImagePath(contents)}.sha256`;
    const response = await this.#request(path, {}, [400, 402, 404]);
    const text = await this.#readBody(path, response);
    if (!response.ok) return undefined;
    const checksum = /^[0-9a-f]{64}(?=\s)/.exec(text)?.[0];
    if (checksum === undefined)
      throw new ExpectedError(
        `${this.#base}/${path}: did not return a SHA-256 checksum, so the image cannot be verified`,
        { next: "check that --factory names a Talos Image Factory" },
      );
    return checksum;
  }

  async download(contents: CustomAmiContents): Promise<DiskImageDownload> {
    const path = buildImagePath(contents);
    const { body, headers } = await this.#request(path);
    const fail = (error: unknown): ExpectedError => this.#describeFailure(path, error);
    async function* read(): AsyncIterable<Uint8Array> {
      try {
        yield* body ?? [];
      } catch (error) {
        throw fail(error);
      }
    }
    return { name: `${this.#base}/${path}`, chunks: read(), bytes: Number(headers.get("content-length")) || undefined };
  }

  async #readText(path: string, request: DownloadRequest = {}): Promise<string> {
    return this.#readBody(path, await this.#request(path, request));
  }

  #readBody(path: string, response: Response): Promise<string> {
    return response.text().catch((error: unknown) => {
      throw this.#describeFailure(path, error);
    });
  }

  /**
   * Sends a request to the factory, and throws on an error status that is not in `tolerated`. It sets no timeout,
   * because a download gives up after five minutes without data.
   */
  async #request(path: string, request: DownloadRequest = {}, tolerated: readonly number[] = []): Promise<Response> {
    const url = `${this.#base}/${path}`;
    const response = await fetchWithProxyAndCa(url, request).catch((error: unknown) => {
      throw this.#describeFailure(path, error);
    });
    if (!isHttpsOrLocalhost(new URL(response.url))) {
      throw new ExpectedError(`${url}: cannot be downloaded safely, because it redirects to an address without TLS`, {
        next: "download the image yourself, and use --file",
      });
    }
    const { ok, status } = response;
    if (ok || tolerated.includes(status)) return response;
    const reason = escapeControlCharacters(
      (await this.#readBody(path, response)).trim().split("\n")[0]?.slice(0, 200) ?? "",
    );
    throw new ExpectedError(`${url}: answered ${status} (${reason})`, { next: adviseOnHttpStatus(status) });
  }

  #describeFailure(path: string, error: unknown): ExpectedError {
    if (error instanceof ExpectedError) return error;
    const cause = (error as Error).cause ?? error;
    const code = (cause as NodeJS.ErrnoException).code ?? getErrorName(cause);
    return new ExpectedError(`${this.#base}/${path}: cannot be downloaded (${code})`, {
      next: "try again, or download the image yourself and use --file",
    });
  }
}

/**
 * Returns the path of a disk image on the factory. The file extension selects the compression, and gzip is used because
 * Node reads it without another program.
 */
function buildImagePath({ schematic, version, architecture, secureBoot }: CustomAmiContents): string {
  return `image/${schematic}/${version}/aws-${architecture}${secureBoot ? "-secureboot" : ""}.raw.gz`;
}
