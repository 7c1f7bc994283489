/** The content of a registry mirror with a private CA: the lab's images of etcd and the kubelet, with cosign signatures. */
import { execFileSync } from "node:child_process";
import { createHash, sign } from "node:crypto";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Image, labImages, writeArchive } from "../lab/images";
import { builtProgram } from "../lab/programs";

export const MIRROR_HOST = "registry.test";
export const MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json";

/** With private keys. */
export interface MirrorKeys {
  readonly server: KeyPair;
  readonly signer: KeyPair;
}

interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

export function createMirrorKeys(): MirrorKeys {
  return { server: createCertificate(MIRROR_HOST), signer: createCertificate("signer.test") };
}

function createCertificate(name: string): KeyPair {
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout -".split(" ");
  const names = ["-subj", `/CN=${name}`, "-addext", `subjectAltName=DNS:${name}`];
  const output = execFileSync("openssl", [...request, ...names], { encoding: "utf8", stdio: "pipe" });
  const start = output.indexOf("-----BEGIN CERTIFICATE");
  return { key: output.slice(0, start), cert: output.slice(start) };
}

/**
 * Writes blobs to `folder`, named by their digests, and returns the digests by image name. The control plane's images are
 * left out: an emulated API server never becomes ready, and would slow down everything else.
 */
export function writeMirror(folder: string, { signer }: MirrorKeys): Readonly<Record<string, string>> {
  mkdirSync(folder);
  const put = (mediaType: string, content: object): Descriptor => {
    const text = JSON.stringify(content);
    const hex = createHash("sha256").update(text).digest("hex");
    writeFileSync(join(folder, hex), text);
    return { mediaType, digest: `sha256:${hex}`, size: text.length };
  };
  const tags: Record<string, string> = {};
  for (const image of labImages().filter(({ namespace }) => namespace === "system")) {
    const digest = writeBlobs(unwrapKubelet(image), folder);
    const [repository] = image.name.split(":");
    const critical = {
      identity: { "docker-reference": repository },
      image: { "docker-manifest-digest": digest },
      type: "cosign container image signature",
    };
    const payload = { critical, optional: null };
    const signature = sign("sha256", Buffer.from(JSON.stringify(payload)), signer.key).toString("base64");
    const layer = {
      ...put("application/vnd.dev.cosign.simplesigning.v1+json", payload),
      annotations: { "dev.cosignproject.cosign/signature": signature },
    };
    const config = put("application/vnd.oci.image.config.v1+json", {});
    const manifest = put(MANIFEST_TYPE, { schemaVersion: 2, mediaType: MANIFEST_TYPE, config, layers: [layer] });
    tags[image.name] = digest;
    tags[`${repository}:${digest.replace(":", "-")}.sig`] = manifest.digest;
  }
  return tags;
}

/** In the lab, a script hides the kernel's parameters from the kubelet. Here it must see them. */
function unwrapKubelet(image: Image): Image {
  const { "usr/local/libexec/kubelet": wrapped, ...files } = image.files;
  if (wrapped === undefined) return image;
  return { ...image, files: { ...files, "usr/local/bin/kubelet": { from: builtProgram("kubelet") } } };
}

/** Returns the digest of the image's manifest. */
function writeBlobs(image: Image, folder: string): string {
  const scratch = join(folder, "scratch");
  writeArchive(image, scratch);
  const index = JSON.parse(readFileSync(join(scratch, "layout/index.json"), "utf8")) as { manifests: [Descriptor] };
  cpSync(join(scratch, "layout/blobs/sha256"), folder, { recursive: true });
  rmSync(scratch, { recursive: true });
  return index.manifests[0].digest;
}
