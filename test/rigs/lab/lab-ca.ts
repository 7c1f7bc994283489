/** The CA that the lab's images trust in place of the public ones. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync } from "node:fs";
import { join } from "node:path";
import { LAB_FOLDER } from "./programs";

export interface KeyPairFiles {
  readonly certificate: string;
  readonly key: string;
}

const FOLDER = join(LAB_FOLDER, ".authority");

/** Created on first use and then kept, because the cached images contain its certificate. */
export function getOrCreateLabCa(): KeyPairFiles {
  if (!existsSync(FOLDER)) {
    mkdirSync(LAB_FOLDER, { recursive: true });
    const fresh = mkdtempSync(`${FOLDER}-`);
    createKeyPair(fresh, ["-subj", "/CN=Palisade lab CA", "-days", "3650"]);
    renameSync(fresh, FOLDER);
  }
  return locateFiles(FOLDER);
}

/** Writes a server certificate and its key to `folder`. */
export function issueServerCertificate(folder: string, hosts: readonly string[]): KeyPairFiles {
  const { certificate, key } = getOrCreateLabCa();
  return createKeyPair(folder, [
    ...["-subj", "/CN=Palisade lab server", "-days", "2", "-CA", certificate, "-CAkey", key],
    ...["-addext", "basicConstraints=CA:FALSE"],
    ...["-addext", `subjectAltName=${hosts.map((host) => `DNS:${host}`).join(",")}`],
  ]);
}

function createKeyPair(folder: string, options: readonly string[]): KeyPairFiles {
  const files = locateFiles(folder);
  const request = ["req", "-x509", "-noenc", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"];
  execFileSync("openssl", [...request, ...options, "-out", files.certificate, "-keyout", files.key], { stdio: "pipe" });
  return files;
}

function locateFiles(folder: string): KeyPairFiles {
  return { certificate: join(folder, "tls.crt"), key: join(folder, "tls.key") };
}
