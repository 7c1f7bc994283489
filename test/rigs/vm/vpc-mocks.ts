/**
 * A process in the lab's network with what an instance finds in a VPC besides DHCP and DNS: instance metadata (IMDSv2
 * only, at an ordinary address), a time server and a registry mirror. Its argument is a file with `MockSettings`. It logs
 * each request to the mirror.
 */
import { randomUUID } from "node:crypto";
import { createSocket } from "node:dgram";
import { createReadStream, readFileSync, statSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { MANIFEST_TYPE, type MirrorKeys } from "./mirror";

export interface MockSettings {
  /** Of the metadata service and the mirror. */
  readonly address: string;
  readonly timeServer: string;
  /** By path below /latest/meta-data/. */
  readonly metadata: Readonly<Record<string, string>>;
  /** In base64. */
  readonly userData: string;
  readonly tls: MirrorKeys["server"];
  readonly blobs: string;
  readonly tags: Readonly<Record<string, string>>;
}

const settings = JSON.parse(readFileSync(process.argv[2] ?? "", "utf8")) as MockSettings;
const TOKEN = randomUUID();
/** NTP counts from 1900. */
const NTP_OFFSET_MILLISECONDS = 2_208_988_800_000;

function serveMetadata({ method, url = "", headers }: IncomingMessage, response: ServerResponse): void {
  if (method === "PUT" && url === "/latest/api/token") {
    response.writeHead(200, { "x-aws-ec2-metadata-token-ttl-seconds": "300" }).end(TOKEN);
  } else if (headers["x-aws-ec2-metadata-token"] !== TOKEN) {
    response.writeHead(401).end();
  } else if (url === "/latest/user-data") {
    response.end(Buffer.from(settings.userData, "base64"));
  } else {
    const value = settings.metadata[url.replace("/latest/meta-data/", "")];
    response.writeHead(value === undefined ? 404 : 200).end(value);
  }
}

function serveImages({ method, url = "", headers }: IncomingMessage, response: ServerResponse): void {
  const [, repository, kind, name = ""] = /^\/v2\/(.+)\/(manifests|blobs)\/([^?/]+)/.exec(url) ?? [];
  const digest = settings.tags[`${repository}:${name}`] ?? name;
  const blob = join(settings.blobs, digest.replace("sha256:", ""));
  const file = statSync(blob, { throwIfNoEntry: false });
  process.stdout.write(`${method} ${url} ${file?.isFile() ? "found" : "missing"}\n`);
  if (!file?.isFile()) {
    response.writeHead(404).end();
    return;
  }
  // containerd resumes a pull that a Bootstrap call has cancelled.
  const start = Number(/^bytes=(\d+)-/.exec(headers.range ?? "")?.[1] ?? 0);
  response.writeHead(start > 0 ? 206 : 200, {
    "content-type": kind === "manifests" ? MANIFEST_TYPE : "application/octet-stream",
    "content-length": file.size - start,
    "docker-content-digest": digest,
    ...(start > 0 && { "content-range": `bytes ${start}-${file.size - 1}/${file.size}` }),
  });
  if (method === "HEAD") response.end();
  else pipeline(createReadStream(blob, { start }), response, () => {});
}

/** RFC 5905, section 7.3: a version 4 server of stratum 3. */
function answerTime(question: Buffer): Buffer {
  const answer = Buffer.alloc(48);
  answer.set([0x24, 3, question[2] ?? 0, 0xec]);
  const now = (BigInt(Date.now() + NTP_OFFSET_MILLISECONDS) << 32n) / 1000n;
  for (const offset of [16, 32, 40]) answer.writeBigUInt64BE(now, offset);
  question.copy(answer, 24, 40, 48);
  return answer;
}

createServer(serveMetadata).listen(80, settings.address);
createTlsServer(settings.tls, serveImages).listen(443, settings.address);
const time = createSocket("udp4", (question, { port, address }) => time.send(answerTime(question), port, address));
time.bind(123, settings.timeServer, () => process.stdout.write("ready\n"));
