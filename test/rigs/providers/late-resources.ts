/**
 * Makes NAT gateways, interface endpoints and KMS aliases usable late, where moto has them at once. EC2 reports the first
 * two as pending meanwhile. An alias exists at once, but does not yet affect authorization.
 */
import type { Plan } from "../../../model/plan";
import { parseEtcdMemberGuardRequest } from "../../../operations/reconcile/request";
import { decodeOperation, readTags } from "../../iam/operation";
import { type AwsCall, askMoto, type Moto, type Observer, type Reply } from "../drills/moto";

/** Long enough for the provider to create everything that doesn't wait for these resources. */
export const DELAY_SECONDS = 90;

const NETWORK_ID = /\b(?:nat|vpce)-[0-9a-f]{8,}/;

export class LateResources {
  /** What was started while a resource that it needs was pending, or didn't exist. */
  readonly prematureStarts = new Set<string>();
  /** When each resource becomes usable, by its ID, and by its Name tag or alias. */
  readonly #usableAt = new Map<string, number>();
  readonly #functions = new Set<string>();
  readonly #settings: Moto["settings"];
  readonly #loadPlan: (environment: string) => Plan;

  constructor(settings: Moto["settings"], loadPlan: (environment: string) => Plan) {
    this.#settings = settings;
    this.#loadPlan = loadPlan;
  }

  async answer(call: AwsCall): Promise<Reply | undefined> {
    if (/^ec2:Describe(?:NatGateways|VpcEndpoints)$/.test(call.action)) {
      const [id = ""] = NETWORK_ID.exec(String(call.body)) ?? [];
      if (!this.#usableAt.has(id) || this.#isUsable(id)) return undefined;
      const reply = await askMoto(this.#settings, call);
      return { ...reply, text: reply.text.replace(/<state>available</i, "<state>pending<") };
    }
    if (call.action === "ec2:RunInstances") {
      const tags = readTags(decodeOperation(call));
      if (tags["palisade:role"] === "bastion") this.#start("the bastion", tags["palisade:environment"] ?? "");
    }
    const [, name = "", environment = ""] = /\/(palisade-([^/]+)-reconcile)\/invocations/.exec(call.url) ?? [];
    if (!this.#functions.has(name)) return undefined;
    // The function answers the creation of a member guard without a call to AWS.
    if (parseEtcdMemberGuardRequest(JSON.parse(String(call.body)))?.tf.action === "create") return undefined;
    const unusable = this.#start("reconcile", environment);
    if (unusable.length === 0) return undefined;
    const errorMessage = `not usable yet: ${unusable.join(", ")}`;
    return { headers: { "x-amz-function-error": "Unhandled" }, text: JSON.stringify({ errorMessage }) };
  }

  readonly observe: Observer = (call, { status, body }) => {
    if (status >= 300 || !/^(?:ec2:Create(?:NatGateway|VpcEndpoint)|kms:CreateAlias|lambda:POST)$/.test(call.action))
      return;
    const operation = decodeOperation(call);
    const { name, service, parameters } = operation;
    if (name === "CreateFunction") this.#functions.add(parameters.get("FunctionName") ?? "");
    if (service === "lambda" || parameters.get("VpcEndpointType") === "Gateway") return;
    for (const key of [parameters.get("AliasName"), readTags(operation)["Name"], NETWORK_ID.exec(String(body))?.[0]])
      if (key) this.#usableAt.set(key, Date.now() + DELAY_SECONDS * 1000);
  };

  #isUsable(key: string): boolean {
    return Date.now() >= (this.#usableAt.get(key) ?? Number.POSITIVE_INFINITY);
  }

  /** Returns what a caller in the VPC can't use yet. No API shows when an alias is usable, so it only has to exist. */
  #start(caller: string, environment: string): readonly string[] {
    const { endpoints, keys, network, prefix } = this.#loadPlan(environment);
    const aliases = keys.map(({ alias }) => alias);
    const pending = [
      ...network.natZoneKeys.map((zone) => `${prefix}-nat-${zone}`),
      ...endpoints.interfaces.map(({ service }) => `${prefix}-${service}`),
    ].filter((name) => !this.#isUsable(name));
    for (const name of [...pending, ...aliases.filter((alias) => !this.#usableAt.has(alias))])
      this.prematureStarts.add(`${caller} before ${name}`);
    return [...pending, ...aliases.filter((alias) => !this.#isUsable(alias))];
  }
}
