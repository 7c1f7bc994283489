/** Stands in for Secrets Manager and EC2, as far as the access commands call them. */
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";

export interface AwsAnswers {
  /** The secrets bundle; undefined if there is no secret. */
  bundle: string | undefined;
  /** Addresses of the API's load balancers. */
  balancers: readonly string[];
  /** Instance ids, separated by commas. */
  bastion: string | undefined;
}

const SECRET = "arn:aws:secretsmanager:eu-central-1:111122223333:secret:/palisade/test/talos-secrets-1-AbCdEf";

export class AwsServices {
  readonly answers: AwsAnswers;
  /** The calls in their order, such as "secretsmanager.ListSecrets" and "DescribeInstances". */
  readonly calls: string[] = [];
  private readonly server: Server;

  constructor(answers: AwsAnswers) {
    this.answers = answers;
    this.server = createServer((request, response) => {
      body(request)
        .then((text) => {
          const target = request.headers["x-amz-target"];
          if (typeof target === "string") {
            this.calls.push(target);
            response.setHeader("content-type", "application/x-amz-json-1.1");
            response.end(JSON.stringify(this.secretsManager(target)));
          } else {
            const action = new URLSearchParams(text).get("Action") ?? "";
            this.calls.push(action);
            response.setHeader("content-type", "text/xml");
            response.end(`<${action}Response>${this.ec2(action)}</${action}Response>`);
          }
        })
        .catch(() => response.destroy());
    });
  }

  async listen(): Promise<void> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  /** Variables that send all calls here, and keep the SDK from looking for credentials. */
  get variables(): Readonly<Record<string, string>> {
    const url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    return {
      AWS_ENDPOINT_URL: url,
      AWS_ACCESS_KEY_ID: "test",
      AWS_SECRET_ACCESS_KEY: "test",
      AWS_EC2_METADATA_DISABLED: "true",
    };
  }

  private secretsManager(target: string): unknown {
    const { bundle } = this.answers;
    if (target === "secretsmanager.ListSecrets") return { SecretList: bundle === undefined ? [] : [{ ARN: SECRET }] };
    return { ARN: SECRET, SecretString: bundle };
  }

  private ec2(action: string): string {
    const { balancers, bastion } = this.answers;
    if (action === "DescribeInstances") {
      const instances = (bastion?.split(",") ?? []).map(
        (id) => `<item><instancesSet><item><instanceId>${id}</instanceId></item></instancesSet></item>`,
      );
      return `<reservationSet>${instances.join("")}</reservationSet>`;
    }
    const items = balancers.map((address) => `<item><privateIpAddress>${address}</privateIpAddress></item>`);
    return `<networkInterfaceSet>${items.join("")}</networkInterfaceSet>`;
  }
}

async function body(request: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  for await (const part of request) parts.push(part as Buffer);
  return Buffer.concat(parts).toString("utf8");
}
