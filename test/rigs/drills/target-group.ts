/** The Elastic Load Balancing API for the lab's load balancer (dev/tools/lab/vpc/target-group.go). */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../lab/until";
import type { AwsCall, Reply } from "./moto";

export class LabTargetGroup {
  readonly #folder: string;
  readonly #registered: Set<string>;

  /** From now on the load balancer of the lab in `folder` routes by registrations and health checks. */
  constructor(folder: string, addresses: readonly string[]) {
    this.#folder = folder;
    this.#registered = new Set(addresses);
    this.#save();
  }

  get states(): Readonly<Record<string, string>> {
    const file = join(this.#folder, "target-health.json");
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Record<string, string>) : {};
  }

  async waitUntilHealthy(addresses: readonly string[]): Promise<void> {
    const areHealthy = () => addresses.every((address) => this.states[address] === "healthy");
    if (!(await until(areHealthy, 60))) throw new Error(`not every target is healthy: ${JSON.stringify(this.states)}`);
  }

  async answer({ action, body }: AwsCall): Promise<Reply | undefined> {
    const [service, name] = action.split(":");
    if (service !== "elasticloadbalancing") return undefined;
    const reply = (xml: string): Reply => ({
      text: `<${name}Response><${name}Result>${xml}</${name}Result></${name}Response>`,
    });
    if (name === "DescribeTargetGroups")
      return reply("<TargetGroups><member><TargetGroupArn>lab</TargetGroupArn></member></TargetGroups>");
    if (name === "DescribeTargetHealth") {
      const members = Object.entries(this.states).map(
        ([id, state]) =>
          `<member><Target><Id>${id}</Id></Target><TargetHealth><State>${state}</State></TargetHealth></member>`,
      );
      return reply(`<TargetHealthDescriptions>${members.join("")}</TargetHealthDescriptions>`);
    }
    const address = new URLSearchParams(String(body)).get("Targets.member.1.Id") ?? "";
    if (name === "RegisterTargets") this.#registered.add(address);
    else if (name === "DeregisterTargets") this.#registered.delete(address);
    else return undefined;
    this.#save();
    await until(
      async () => ((this.states[address] ?? "draining") !== "draining") === this.#registered.has(address),
      3,
      0.1,
    );
    return reply("");
  }

  #save(): void {
    writeFileSync(join(this.#folder, "targets.json"), JSON.stringify([...this.#registered]));
  }
}
