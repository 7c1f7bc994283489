/** An administrator of the rehearsal's cluster, who connects through its load balancer as people and programs do. */

import { Agent, request } from "node:https";
import type { CertificateAndKey } from "../../../../pki/bundle";
import { issueClientCertificateAndKey } from "../../../../pki/client-certificate";
import type { Lab, LabNetwork } from "../../lab/lab";

export interface ApiAnswer {
  readonly status: number;
  readonly text: string;
}

/** Milliseconds to wait for an answer, because a control plane may disappear during a request. */
const PATIENCE = 5_000;
/** Hours that the certificate is valid: longer than any rehearsal. */
const HOURS = 12;

export class ApiClient {
  private readonly options: object;

  private constructor(options: object) {
    this.options = options;
  }

  static async signedBy(
    kubernetesAuthority: CertificateAndKey,
    lab: Lab,
    { api }: LabNetwork,
    ca = kubernetesAuthority.crt,
  ): Promise<ApiClient> {
    const { crt, key } = await issueClientCertificateAndKey({
      authority: kubernetesAuthority,
      commonName: "rehearsal",
      organizations: ["system:masters"],
      now: new Date(),
      hours: HOURS,
    });
    const door = await lab.reach(api.address, api.port);
    // Without keep-alive, because a kept connection would break with the control plane behind it.
    const agent = new Agent({ keepAlive: false });
    return new ApiClient({ ...door, ca, cert: crt, key, servername: api.name, agent });
  }

  /** Rejects if there is no answer. */
  ask(method: "GET" | "POST", path: string, body?: object): Promise<ApiAnswer> {
    return new Promise((resolve, reject) => {
      const asked = request(
        {
          ...this.options,
          method,
          path,
          headers: { "content-type": "application/json" },
          signal: AbortSignal.timeout(PATIENCE),
        },
        (response) => {
          const chunks: Buffer[] = [];
          response.on("data", (chunk: Buffer) => chunks.push(chunk));
          response.on("error", reject);
          response.on("end", () =>
            resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }),
          );
        },
      );
      asked.on("error", reject);
      asked.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  /** Whether the API says that it is ready. */
  async isReady(): Promise<boolean> {
    return (await this.ask("GET", "/readyz").catch(() => undefined))?.status === 200;
  }

  /** Names and data of the existing objects; undefined if the API doesn't answer. */
  async list(path: string): Promise<readonly ApiObject[] | undefined> {
    const answer = await this.ask("GET", path).catch(() => undefined);
    return answer?.status === 200
      ? (JSON.parse(answer.text) as { readonly items: readonly ApiObject[] }).items
      : undefined;
  }
}

export interface ApiObject {
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
}
