/** A stand-in for the API servers of a cluster: readiness and nodes, only for administrators. */
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import type { CertificateAndKey } from "../../pki/bundle";
import { issueTestServerCertificate } from "../support/operations/certificates";

interface NodeObject {
  readonly name: string;
  readonly address: string;
  readonly created: Date;
}

export class MockKubernetesApi {
  isReady = true;
  release = "v1.36.2";
  nodes: readonly NodeObject[] = [];
  /** Items by path, whatever the query. */
  readonly lists = new Map<string, readonly object[]>([["/api/v1/pods", []]]);
  /** Single objects by path. */
  readonly objects = new Map<string, object>();
  /** Status codes by path, such as that of an update which a webhook denies. */
  readonly statuses = new Map<string, number>();
  /** The paths of the DELETE requests. */
  readonly deleted: string[] = [];
  readonly port: number;
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
    this.port = (server.address() as AddressInfo).port;
    server.on("request", (request, response) => {
      const { subject } = (request.socket as TLSSocket).getPeerCertificate();
      if (subject.O !== "system:masters") return void response.writeHead(403).end();
      const [, name] = /^\/api\/v1\/nodes\/(.+)$/.exec(request.url ?? "") ?? [];
      const items = this.lists.get(request.url?.split("?")[0] ?? "");
      const object = this.objects.get(request.url ?? "");
      const status = this.statuses.get(request.url ?? "");
      if (status !== undefined) response.writeHead(status).end("{}");
      else if (items !== undefined) response.end(JSON.stringify({ items, metadata: {} }));
      else if (object !== undefined) response.end(JSON.stringify(object));
      else if (/^\/apis\/(?:apps|gateway\.networking\.k8s\.io|certificates\.k8s\.io)\//.test(request.url ?? ""))
        response.end(JSON.stringify({ items: [] }));
      else if (/\/(?:certificates|leases|secrets|mutating\w+)\//.test(request.url ?? "")) response.writeHead(404).end();
      else if (request.url?.includes(".fluxcd.io/")) response.writeHead(404).end();
      else if (request.url === "/readyz") response.writeHead(this.isReady ? 200 : 500).end();
      else if (request.url === "/version") response.end(JSON.stringify({ gitVersion: this.release }));
      else if (request.method === "DELETE") {
        this.deleted.push(request.url ?? "");
        const found = this.nodes.some((node) => node.name === name);
        this.nodes = this.nodes.filter((node) => node.name !== name);
        response.writeHead(found ? 200 : 404).end("{}");
      } else response.end(JSON.stringify({ items: this.nodes.map(nodeJson) }));
    });
  }

  static async start(name: string, authority: CertificateAndKey): Promise<MockKubernetesApi> {
    const { crt: cert, key } = await issueTestServerCertificate(name, authority);
    const server = createServer({ cert, key, ca: authority.crt, requestCert: true, rejectUnauthorized: true });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new MockKubernetesApi(server);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

function nodeJson({ name, address, created }: NodeObject): object {
  return {
    metadata: { name, creationTimestamp: created.toISOString() },
    status: { addresses: [{ type: "InternalIP", address }] },
  };
}
