/** HAProxy as a gateway's NLB: TCP with PROXY protocol v2, the planned health check, and no retries. */

import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { GATEWAY_TARGET_GROUP_SETTINGS, type GatewayPlan } from "../../../model/applications";
import { addHost } from "./host";
import type { Lab } from "./lab";
import { LabError, unpackPackages } from "./programs";
import { until } from "./until";

const PACKAGES = ["haproxy", "liblua5.3-0", "libopentracing-c-wrapper0", "libopentracing1"];
const MAX_TARGETS = 9;

export class WebBalancer {
  readonly gateway: GatewayPlan;
  readonly address: string;
  readonly #socket: string;
  /** Instance IDs by the number of their server. */
  readonly #targets: string[] = [];

  private constructor(lab: Lab, gateway: GatewayPlan, address: string) {
    this.gateway = gateway;
    this.address = address;
    this.#socket = join(lab.folder, `${gateway.kind}.sock`);
  }

  /** It has no targets yet, and ends with the lab. */
  static async start(lab: Lab, gateway: GatewayPlan, address: string): Promise<WebBalancer> {
    const balancer = new WebBalancer(lab, gateway, address);
    const file = join(lab.folder, `${gateway.kind}.cfg`);
    writeFileSync(file, balancer.#renderConfig());
    const [folder, host] = [unpackPackages(PACKAGES), await addHost(lab, address)];
    const command = [`LD_LIBRARY_PATH=${folder}/usr/lib/x86_64-linux-gnu`, `${folder}/usr/sbin/haproxy`, "-f", file];
    spawn(...host("env", command), { detached: true, stdio: "ignore" }).unref();
    if (await until(() => balancer.#ask("show info").then(Boolean, () => false), 20)) return balancer;
    throw new LabError(`HAProxy did not start; check its configuration with: ${command.join(" ")} -c`);
  }

  /** The target gets requests once it has passed its health checks. */
  async register(instance: string, address: string): Promise<void> {
    if (instance in (await this.describeHealth())) return;
    const server = `web/node${this.#targets.push(instance) - 1}`;
    const steps = [`addr ${address}`, "state drain", "health down", "state ready"];
    await this.#ask(steps.map((step) => `set server ${server} ${step}`).join(";"));
  }

  /** Open connections stay. */
  async deregister(instance: string): Promise<void> {
    await this.#ask(`set server web/node${this.#targets.lastIndexOf(instance)} state maint`);
  }

  async describeHealth(): Promise<Readonly<Record<string, "healthy" | "unhealthy">>> {
    const rows = (await this.#ask("show stat")).split("\n").map((line) => line.split(","));
    const column = rows[0]?.indexOf("status") ?? 0;
    return Object.fromEntries(
      this.#targets.flatMap((instance, index) => {
        const status = rows.find(([, server]) => server === `node${index}`)?.[column] ?? "";
        return status === "MAINT" ? [] : [[instance, status.startsWith("UP") ? "healthy" : "unhealthy"]];
      }),
    );
  }

  #ask(command: string): Promise<string> {
    const socket = connect(this.#socket);
    socket.write(`${command}\n`);
    return text(socket);
  }

  #renderConfig(): string {
    const { loadBalancer, gatewayPort, healthCheckPort, redirectHttp } = this.gateway;
    const { path, matcher, interval, timeout, healthyThreshold, unhealthyThreshold } =
      GATEWAY_TARGET_GROUP_SETTINGS.healthCheck;
    return `global
  maxconn 4000
  nbthread 1
  stats socket "${this.#socket}" level admin
listen web
  mode tcp
  bind :${loadBalancer.port}${redirectHttp ? ",:80" : ""}
  balance roundrobin
  retries 0
  timeout connect 10s
  timeout client 350s
  timeout server 350s
  timeout check ${timeout}s
  option httpchk
  http-check send meth GET uri ${path} ver HTTP/1.1 hdr Host ${this.address}:${loadBalancer.port}
  http-check expect status ${matcher}
  default-server check port ${healthCheckPort} check-ssl verify none inter ${interval}s rise ${healthyThreshold} fall ${unhealthyThreshold}
  server-template node 0-${MAX_TARGETS - 1} 127.0.0.1:${gatewayPort} disabled send-proxy-v2 check-send-proxy
`;
  }
}
