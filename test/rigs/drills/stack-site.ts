/** Connects a stack on the engine to an empty Site. The program generates the secrets, and its instances are nodes. */
import { join } from "node:path";
import type { Plan } from "../../../model/plan";
import { parseSecretsBundle } from "../../../pki/bundle-yaml";
import type { EngineStack } from "../engine/engine-stack";
import type { LabOptions } from "../lab/lab";
import { Fleet } from "./fleet";
import { Site } from "./site";

export interface StackSite {
  readonly site: Site;
  /** Each run of the engine needs its `variables`. */
  readonly fleet: Fleet;
  /** The Auto Scaling groups that get a node: only the first that may not be empty, since each node takes memory. */
  readonly groups: readonly string[];
}

export async function startStackSite(
  name: string,
  stack: EngineStack,
  plan: Plan,
  options: LabOptions = {},
): Promise<StackSite> {
  const site = await Site.startEmpty(name, plan, options);
  const groups = plan.workers.flatMap((group) => (group.min > 0 ? [group.name] : [])).slice(0, 1);
  const fleet = new Fleet(site, join(stack.folder, "cloud"), groups);
  adoptGeneratedSecrets(site, fleet);
  fleet.listen();
  return { site, fleet, groups };
}

/** Gives the Site's administrator and functions the secrets that the program stores. */
export function adoptGeneratedSecrets(site: Site, fleet: Fleet): void {
  fleet.onBundle = async (text) => {
    const read = parseSecretsBundle(text, new Date());
    if (!("bundle" in read)) throw new Error("the program has stored an invalid secrets bundle");
    await site.useSecrets(read.bundle);
  };
}
