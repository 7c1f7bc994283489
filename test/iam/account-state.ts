/** What IAM would know of an account's resources. It comes only from the requests and responses so far. */
import type { SimulatedPolicyDocument } from "../support/model/iam-evaluator";
import { findValues, type Operation } from "./operation";

export interface KnownResource {
  tags: Readonly<Record<string, string>>;
  /** Of a key. */
  policy?: SimulatedPolicyDocument;
  /** Of a role. */
  boundary?: string;
}

export class AccountState {
  readonly id: string;
  readonly #resources = new Map<string, KnownResource>();
  readonly #associations = new Map<string, readonly string[]>();
  /** Key ARNs by region and alias. */
  readonly #aliases = new Map<string, string>();

  constructor(id: string) {
    this.id = id;
  }

  get(arn: string): KnownResource {
    const resource = this.#resources.get(arn) ?? { tags: {} };
    this.#resources.set(arn, resource);
    return resource;
  }

  /** The Name tag of Palisade's keys is their alias. */
  resolveKey(region: string, reference: string): string {
    const prefix = `arn:aws:kms:${region}:${this.id}:key/`;
    const [, alias] = reference.split("alias/");
    if (alias === undefined) return reference.startsWith("arn:") ? reference : prefix + reference;
    const aliased = this.#aliases.get(`${region} alias/${alias}`);
    if (aliased !== undefined) return aliased;
    const found = [...this.#resources].find(([arn, { tags }]) => arn.startsWith(prefix) && tags["Name"] === alias);
    if (found === undefined) throw new Error(`${region} has no key ${reference}`);
    return found[0];
  }

  /** EC2 authorizes the id of an association against the resources that it connects, and IAM that of a deletion task against its role. */
  resolveAssociation(id: string): readonly string[] {
    return this.#associations.get(id) ?? [id];
  }

  learnAlias({ service, name, region, parameters }: Operation): void {
    if (`${service}:${name}` !== "kms:CreateAlias") return;
    const key = this.resolveKey(region, parameters.get("TargetKeyId") ?? "");
    this.#aliases.set(`${region} ${parameters.get("AliasName")}`, key);
  }

  learnAssociations(operation: Operation, response: string): void {
    const [created] = /rtbassoc-\w+/.exec(response) ?? [];
    if (operation.name === "AssociateRouteTable" && created)
      this.#associations.set(created, findValues(operation, /Id$/));
    const [, task] = /<DeletionTaskId>([^<]+)/.exec(response) ?? [];
    if (task) this.#associations.set(task, findValues(operation, /^RoleName$/));
    if (operation.name !== "DescribeNetworkAcls") return;
    for (const item of response.split("<item>")) {
      const [id, subnet] = [/<networkAclAssociationId>([^<]+)/.exec(item)?.[1], /subnet-\w+/.exec(item)?.[0]];
      if (id && subnet) this.#associations.set(id, [subnet]);
    }
  }
}
