/** The gateway's load balancer: its targets, its part of AWS' API, and a visitor's requests through it and Envoy. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { text } from "node:stream/consumers";
import { freeAddress } from "../../lab/planned-cluster";
import { WebBalancer } from "../../lab/web-balancer";
import type { Fleet } from "../fleet";
import { describeTargets, isCallFor } from "../gateway-pool";
import type { AwsCall, Reply } from "../moto";
import type { Site } from "../site";
import { SHOP_HOST } from "./repository";
import { type Sample, TIMEOUT, takeSample } from "./samples";

type Address = Awaited<ReturnType<Site["cluster"]["lab"]["reach"]>>;

export class Gateway {
  readonly #site: Site;
  readonly #fleet: Fleet;
  readonly #balancer: WebBalancer;
  readonly #address: Address;
  /** Instance IDs. */
  readonly #registered = new Set<string>();

  private constructor(site: Site, fleet: Fleet, balancer: WebBalancer, address: Address) {
    this.#site = site;
    this.#fleet = fleet;
    this.#balancer = balancer;
    this.#address = address;
  }

  /** Starts the load balancer, which ends with the Site. */
  static async start(site: Site, fleet: Fleet): Promise<Gateway> {
    const { plan, cluster } = site;
    const [gateway] = plan.gateways;
    if (gateway === undefined) throw new Error(`${plan.environment} has no gateway`);
    const address = freeAddress(plan, gateway.loadBalancer.segment, 3);
    const balancer = await WebBalancer.start(cluster.lab, gateway, address);
    return new Gateway(site, fleet, balancer, await cluster.lab.reach(address, gateway.loadBalancer.port));
  }

  /** Registers and deregisters workers, as Auto Scaling does. */
  async updateTargets(): Promise<void> {
    const nodes = Object.entries(this.#site.cluster.lab.nodes).filter(([name]) => this.#fleet.inService.has(name));
    for (const id of this.#registered) {
      if (nodes.some(([, { instance }]) => instance === id)) continue;
      this.#registered.delete(id);
      await this.#balancer.deregister(id);
    }
    for (const [, { instance, address }] of nodes) {
      if (this.#registered.has(instance)) continue;
      this.#registered.add(instance);
      await this.#balancer.register(instance, address.split("/")[0] ?? "");
    }
  }

  /** Answers the calls that read the target group. Its name serves as its ARN. */
  async answer({ action, body }: AwsCall): Promise<Reply | undefined> {
    if (!action.startsWith("elasticloadbalancing:")) return undefined;
    const form = new URLSearchParams(String(body));
    if (!isCallFor(this.#balancer, form)) return undefined;
    return await describeTargets(this.#balancer, action.split(":")[1] ?? "");
  }

  /** Sends one request on a new connection. It goes to the load balancer whether or not a DNS record names that. */
  visit(): Promise<Sample> {
    return takeSample("requests", async () => {
      const request = get({
        ...this.#address,
        servername: SHOP_HOST,
        headers: { host: SHOP_HOST },
        agent: false,
        // Pebble creates a new root CA at each start. Envoy has no certificate but the one that Pebble issued.
        rejectUnauthorized: false,
        signal: AbortSignal.timeout(TIMEOUT),
      });
      const [response] = (await once(request, "response")) as [IncomingMessage];
      const body = await text(response);
      if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body}`);
      return body;
    });
  }
}
