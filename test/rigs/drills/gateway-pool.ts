/** Auto Scaling for the pool behind load balancers. The real function `reconcile` gets the lifecycle hooks. */
import { freeAddress, prefixOf } from "../lab/planned-cluster";
import { LabError } from "../lab/programs";
import { until } from "../lab/until";
import type { WebBalancer } from "../lab/web-balancer";
import type { AwsCall, Reply } from "./moto";
import type { Site } from "./site";

export class GatewayPool {
  readonly #site: Site;
  readonly #balancers: readonly WebBalancer[];
  readonly #instances = new Map<string, { readonly address: string; state: string }>();

  /** Takes over `site.fault`. */
  constructor(site: Site, balancers: readonly WebBalancer[]) {
    this.#site = site;
    this.#balancers = balancers;
    site.fault = (call) => this.#answer(call);
  }

  /** The instance waits in the launch hook until `admit`. */
  async launch(name: string): Promise<void> {
    const { plan } = this.#site;
    const address = freeAddress(plan, "worker", this.#instances.size);
    const node = { name, address: `${address}/${prefixOf(plan, "worker")}` };
    const id = await this.#site.launch(`worker-${this.#balancers[0]?.pool}`, node);
    this.#instances.set(id, { address, state: "Pending:Wait" });
  }

  /** Auto Scaling registers an instance after its launch hook. */
  async admit(name: string): Promise<void> {
    const id = this.#site.instances.get(name) ?? "";
    await this.#awaitHook(id, "LAUNCHING");
    this.#setState(id, "InService");
    for (const balancer of this.#balancers) await this.#register(balancer, id);
  }

  /** Auto Scaling deregisters an instance before its terminating hook. The deregistration delay is skipped. */
  async remove(name: string): Promise<void> {
    const id = this.#site.instances.get(name) ?? "";
    for (const balancer of this.#balancers) await balancer.deregister(id);
    this.#setState(id, "Terminating:Wait");
    await this.#awaitHook(id, "TERMINATING");
    this.#setState(id, "Terminated");
    await this.#site.cluster.lab.shutDown(name);
    await this.#site.terminate(name);
  }

  #setState(id: string, state: string): void {
    const instance = this.#instances.get(id);
    if (instance !== undefined) instance.state = state;
  }

  #register(balancer: WebBalancer, id: string): Promise<void> {
    return balancer.register(id, this.#instances.get(id)?.address ?? "");
  }

  async #awaitHook(id: string, transition: string): Promise<void> {
    const earlier = this.#site.scaling.length;
    const detail = { EC2InstanceId: id, LifecycleTransition: `autoscaling:EC2_INSTANCE_${transition}` };
    let result: unknown;
    const isComplete = async (): Promise<boolean> => {
      result = await this.#site.call("reconcile", { source: "aws.autoscaling", detail });
      return this.#site.scaling.slice(earlier).some((call) => call.startsWith(`CompleteLifecycleAction ${id}`));
    };
    if (!(await until(isComplete, 420, 2))) throw new LabError(`${id} is still in its hook: ${JSON.stringify(result)}`);
  }

  async #answer({ action, body }: AwsCall): Promise<Reply | undefined> {
    const [, name = ""] = action.split(":");
    const form = new URLSearchParams(String(body));
    const arns = this.#balancers.map(getTargetGroupArn);
    if (name === "DescribeAutoScalingGroups") {
      const instances = [...this.#instances].map(
        ([id, { state }]) => `<InstanceId>${id}</InstanceId><LifecycleState>${state}</LifecycleState>`,
      );
      const lists = renderList("Instances", instances) + renderList("TargetGroupARNs", arns);
      return reply(
        name,
        renderList("AutoScalingGroups", [`<AutoScalingGroupName>workers</AutoScalingGroupName>${lists}`]),
      );
    }
    const balancer = this.#balancers.find((candidate) => isCallFor(candidate, form));
    if (balancer === undefined) return undefined;
    if (name !== "RegisterTargets") return await describeTargets(balancer, name);
    await this.#register(balancer, form.get("Targets.member.1.Id") ?? "");
    return reply(name, "");
  }
}

function getTargetGroupArn({ targetGroup }: WebBalancer): string {
  return `arn:aws:elasticloadbalancing:eu-central-1:111122223333:targetgroup/${targetGroup}/0123456789abcdef`;
}

/** Returns whether a call's parameters name the load balancer's target group. */
export function isCallFor(balancer: WebBalancer, form: URLSearchParams): boolean {
  return (
    form.get("TargetGroupArn") === getTargetGroupArn(balancer) || form.get("Names.member.1") === balancer.targetGroup
  );
}

/** Answers the calls that read the load balancer's target group, and no other. */
export async function describeTargets(balancer: WebBalancer, action: string): Promise<Reply | undefined> {
  if (action === "DescribeTargetGroups") {
    const group = `<TargetGroupArn>${getTargetGroupArn(balancer)}</TargetGroupArn>`;
    return reply(action, renderList("TargetGroups", [group]));
  }
  if (action !== "DescribeTargetHealth") return undefined;
  const targets = Object.entries(await balancer.describeHealth()).map(
    ([id, state]) => `<Target><Id>${id}</Id></Target><TargetHealth><State>${state}</State></TargetHealth>`,
  );
  return reply(action, renderList("TargetHealthDescriptions", targets));
}

function reply(action: string, xml: string): Reply {
  return { text: `<${action}Response><${action}Result>${xml}</${action}Result></${action}Response>` };
}

function renderList(name: string, members: readonly string[]): string {
  return `<${name}>${members.map((member) => `<member>${member}</member>`).join("")}</${name}>`;
}
