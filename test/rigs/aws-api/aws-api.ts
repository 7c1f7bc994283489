/** A server that stands in for the AWS API. It knows only the calls that the functions make. */
import { rmSync } from "node:fs";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { answer } from "./answers";
import type { CloudFacts } from "./cloud-facts";

const SERVICES = ["EC2", "SECRETS_MANAGER", "S3", "LAMBDA"];

export class AwsApi {
  readonly #server: Server;
  readonly #place: number | string;

  private constructor(server: Server, place: number | string) {
    this.#server = server;
    this.#place = place;
  }

  /** Listens on a free port of this machine, or on a socket for a process in another network (function-process.cjs). */
  static async start(facts: CloudFacts, socket?: string): Promise<AwsApi> {
    const server = createServer((request, response) => {
      void bodyOf(request).then((body) => {
        const path = decodeURIComponent((request.url ?? "/").split("?")[0] ?? "/");
        const { status, type, text } = answer(
          { method: request.method ?? "", path, headers: request.headers, body },
          facts,
        );
        response.writeHead(status, { "content-type": type }).end(request.method === "HEAD" ? "" : text);
      });
    });
    if (socket !== undefined) rmSync(socket, { force: true });
    await new Promise<void>((resolve) => {
      if (socket === undefined) server.listen(0, "127.0.0.1", resolve);
      else server.listen(socket, resolve);
    });
    return new AwsApi(server, socket ?? (server.address() as AddressInfo).port);
  }

  /** Variables for a process that calls this server. They keep it from real AWS endpoints and from the metadata service. */
  get variables(): Readonly<Record<string, string>> {
    return awsVariables(`http://127.0.0.1:${this.#place}`);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

/** Sends every service to one URL. The credentials are made up, and nothing checks them. */
export function awsVariables(url: string): Readonly<Record<string, string>> {
  return {
    ...Object.fromEntries(SERVICES.map((service) => [`AWS_ENDPOINT_URL_${service}`, url])),
    AWS_ENDPOINT_URL: url,
    AWS_ACCESS_KEY_ID: "stand-in",
    AWS_SECRET_ACCESS_KEY: "stand-in",
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_CONFIG_FILE: "/dev/null",
    AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
  };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}
