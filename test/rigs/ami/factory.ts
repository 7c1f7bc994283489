/** A mock of Image Factory on loopback, after internal/frontend/http and pkg/schematic of siderolabs/image-factory. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { parse, stringify } from "yaml";
import { SIGNING_CERT } from "./disk";

export interface FactoryMock {
  readonly url: string;
  /** "GET /path". */
  readonly requests: string[];
  /** By ID. */
  readonly schematics: Map<string, string>;
  /** What every image request gets. */
  image: Buffer;
  /** Set, it is the Enterprise edition. */
  checksum?: string | undefined;
  /** Drops the connection halfway through the image. */
  isCut?: boolean;
  stop(): void;
}

const EXTENSIONS = ["ecr-credential-provider", "gvisor", "iscsi-tools"].map((name) => `siderolabs/${name}`);

export async function startFactory(image: Buffer): Promise<FactoryMock> {
  const server = createServer((request, response) => void serve(mock, request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const mock: FactoryMock = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests: [],
    schematics: new Map(),
    image,
    stop: () => server.close().closeAllConnections(),
  };
  store(mock, `customization: { systemExtensions: { officialExtensions: [${EXTENSIONS[0]}] } }`);
  return mock;
}

/** Go's YAML library indents by four. */
function store({ schematics }: FactoryMock, given: string): { readonly id: string; readonly schematic: string } {
  const schematic = stringify(parse(given), { indent: 4, collectionStyle: "block" });
  const id = createHash("sha256").update(schematic).digest("hex");
  schematics.set(id, schematic);
  return { id, schematic };
}

async function serve(mock: FactoryMock, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url = "" } = request;
  mock.requests.push(`${method} ${url}`);
  const reply = (status: number, body: string): void => void response.writeHead(status).end(body);
  const [, route, id = "", version, file = ""] = url.split("/");
  if (method === "POST") return reply(201, JSON.stringify(store(mock, await text(request))));
  if (url === "/secureboot/signing-cert.pem") return reply(200, readFileSync(SIGNING_CERT, "utf8"));
  if (route === "cdn") {
    response.writeHead(200, { "content-length": mock.image.length });
    if (!mock.isCut) return void response.end(mock.image);
    return void response.write(mock.image.subarray(0, mock.image.length / 2), () => response.destroy());
  }
  const isChecksum = file.endsWith(".sha256");
  if (isChecksum && mock.checksum === undefined) return reply(402, "enterprise not enabled\n");
  const schematic = mock.schematics.get(id);
  if (schematic === undefined) return reply(404, "schematic not found\n");
  if (route === "schematics") return reply(200, schematic);
  if (!/^aws-(?:amd64|arm64)(?:-secureboot)?\.raw\.gz/.test(file)) return reply(400, "invalid profile path\n");
  const unknown = schematic.match(/siderolabs\/\S+/g)?.find((name) => !EXTENSIONS.includes(name));
  if (unknown) return reply(400, `official extension "${unknown}" is not available for Talos version ${version}\n`);
  if (isChecksum) return reply(200, `${mock.checksum}  ${file.replace(".sha256", "")}\n`);
  response.writeHead(302, { location: `${mock.url}/cdn/asset` }).end();
}
