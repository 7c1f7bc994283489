/** A client of Image Factory's HTTP API (github.com/siderolabs/image-factory). */
import { createHash } from "node:crypto";
import { parse } from "yaml";
import { z } from "zod";
import { visible } from "../../../config/read/visible-text";
import type { ImageContents } from "../../../config/schema/image-contents";
import type { Fault } from "../../../config/schema/key";
import { EXTENSION_NAME, SCHEMATIC_ID } from "../../../config/schema/text-schema";
import { nameOf } from "../../../operations/aws-failure";
import { attempt } from "../../../pki/attempt";
import { ExpectedError } from "../../lib/exit";
import type { Source } from "./unpack";

export interface Schematic {
  readonly id: string;
  readonly extensions: readonly string[];
}

export interface Download extends Source {
  readonly bytes: number | undefined;
}

const schematicSchema = z.object({
  overlay: z.unknown().optional(),
  customization: z
    .object({
      embeddedMachineConfiguration: z.unknown().optional(),
      systemExtensions: z.object({ officialExtensions: z.array(z.string().regex(EXTENSION_NAME)).nullish() }).nullish(),
    })
    .nullable(),
});

/** Also finds what does not belong in an AMI, before a file is sent to a public service. */
export function readSchematic(text: string): Pick<Schematic, "extensions"> | Fault {
  const { data } = schematicSchema.safeParse(parseOrIgnore(text));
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

function parseOrIgnore(text: string): unknown {
  return attempt(() => parse(text, { logLevel: "error" }));
}

/** TLS is what authenticates an image, so plain HTTP is only for this machine. */
export function isProtected({ protocol, hostname }: URL): boolean {
  return protocol === "https:" || (protocol === "http:" && ["127.0.0.1", "[::1]", "localhost"].includes(hostname));
}

export class Factory {
  readonly #base: string;

  constructor(url: string) {
    this.#base = url.replace(/\/+$/, "");
  }

  /** Returns the ID. The same schematic always gets the same one. */
  async createSchematic(text: string): Promise<string> {
    const request = { method: "POST", body: text, headers: { "content-type": "application/yaml" } };
    const reply = parseOrIgnore(await this.#readText("schematics", request));
    const { data } = z.object({ id: z.string().regex(SCHEMATIC_ID) }).safeParse(reply);
    if (data === undefined) throw new ExpectedError(`${this.#base}: is not an Image Factory; correct --factory`);
    return data.id;
  }

  /** An ID is the SHA-256 of the schematic as the factory returns it. */
  async getSchematic(id: string): Promise<Schematic> {
    const text = await this.#readText(`schematics/${id}`);
    if (createHash("sha256").update(text).digest("hex") !== id) {
      throw new ExpectedError(`${this.#base}: returned a schematic whose SHA-256 is not ${id}; check --factory`);
    }
    const parsed = readSchematic(text);
    if ("wrong" in parsed) throw new ExpectedError(`schematic ${id}: ${parsed.wrong}; ${parsed.fix}`);
    return { id, ...parsed };
  }

  getSigningCertificate(): Promise<string> {
    return this.#readText("secureboot/signing-cert.pem");
  }

  /** Undefined if the factory has no checksums: without the Enterprise edition it answers 402, older ones 400. */
  async getChecksum(contents: ImageContents): Promise<string | undefined> {
    const path = `${locateImage(contents)}.sha256`;
    const response = await this.#request(path, {}, [400, 402, 404]);
    const text = await this.#readBody(path, response);
    if (!response.ok) return undefined;
    const checksum = /^[0-9a-f]{64}(?=\s)/.exec(text)?.[0];
    if (checksum === undefined) throw new ExpectedError(`${this.#base}/${path}: is not a checksum; check --factory`);
    return checksum;
  }

  async download(contents: ImageContents): Promise<Download> {
    const path = locateImage(contents);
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

  async #readText(path: string, request: RequestInit = {}): Promise<string> {
    return this.#readBody(path, await this.#request(path, request));
  }

  #readBody(path: string, response: Response): Promise<string> {
    return response.text().catch((error: unknown) => {
      throw this.#describeFailure(path, error);
    });
  }

  /** Node gives up after five minutes without data. */
  async #request(path: string, request: RequestInit = {}, tolerated: readonly number[] = []): Promise<Response> {
    const url = `${this.#base}/${path}`;
    const response = await fetch(url, request).catch((error: unknown) => {
      throw this.#describeFailure(path, error);
    });
    if (!isProtected(new URL(response.url))) {
      throw new ExpectedError(
        `${url}: redirects to an address without TLS; download the image yourself, and use --file`,
      );
    }
    const { ok, status } = response;
    if (ok || tolerated.includes(status)) return response;
    const reason = visible((await this.#readBody(path, response)).trim().split("\n")[0]?.slice(0, 200) ?? "");
    const fix = [401, 403].includes(status)
      ? "Palisade cannot sign in to a factory: download the image yourself, and use --file"
      : status >= 429
        ? "try again later"
        : "check the schematic, its extensions and the Talos release";
    throw new ExpectedError(`${url}: answered ${status} (${reason}); ${fix}`);
  }

  #describeFailure(path: string, error: unknown): ExpectedError {
    const cause = (error as Error).cause ?? error;
    const code = (cause as NodeJS.ErrnoException).code ?? nameOf(cause);
    return new ExpectedError(
      `${this.#base}/${path}: cannot be downloaded (${code}); try again, or download the image yourself and use --file`,
    );
  }
}

/** The factory compresses as the name says. Node reads gzip without another program. */
function locateImage({ schematic, version, architecture, secureBoot }: ImageContents): string {
  return `image/${schematic}/${version}/aws-${architecture}${secureBoot ? "-secureboot" : ""}.raw.gz`;
}
