/** The permissions boundary of applications' roles. Add-ons keep the environment's, so no team's entry can widen or break them. */
import type { StackConfig } from "../../config/schema/schema";
import { policy } from "../iam/iam-document";
import { physicalName } from "../names";
import { type BoundaryPolicy, boundaryPolicy } from "./boundary";
import { toStatements } from "./team-permissions";

export function buildPodBoundary(config: StackConfig): BoundaryPolicy {
  // IAM rejects a policy without statements. This action needs no permission anyway.
  const entries = [{ actions: ["sts:GetCallerIdentity"], resources: ["*"] }, ...(config.account.podPermissions ?? [])];
  return { name: physicalName(config, "pod-boundary"), document: policy(...toStatements(entries)) };
}

export interface PodBoundary {
  readonly permissionsBoundary?: string;
  /** Absent if the boundary has another name than Palisade gives it: its document is then the team's own. */
  readonly knownBoundary?: BoundaryPolicy & { readonly isShared: boolean };
}

export function selectPodBoundary(config: StackConfig): PodBoundary {
  const { podBoundaryArn, permissionsBoundaryArn } = config.account;
  const permissionsBoundary = podBoundaryArn ?? permissionsBoundaryArn;
  if (permissionsBoundary === undefined) return {};
  const isShared = podBoundaryArn === undefined;
  const boundary = isShared ? boundaryPolicy(config) : buildPodBoundary(config);
  if (!permissionsBoundary.endsWith(`/${boundary.name}`)) return { permissionsBoundary };
  return { permissionsBoundary, knownBoundary: { ...boundary, isShared } };
}

/**
 * What a policy allows and the boundary doesn't, as "ACTION on RESOURCE". Conditions, NotAction and NotResource are
 * not compared. A statement may pair actions with resources that they don't apply to (s3:ListBucket with objects), so
 * each action and each resource needs only one covered pair.
 */
export function findUncovered(given: unknown, { document }: BoundaryPolicy): readonly string[] {
  const covers = (action: string, resource: string): boolean =>
    document.Statement.some(({ Action, Resource }) => matches(Action, action, "i") && matches(Resource, resource, ""));
  return readList(given, "Statement").flatMap((statement) => {
    if (!readList(statement, "Effect").includes("Allow")) return [];
    const actions = readList(statement, "Action").map(String);
    const resources = readList(statement, "Resource").map(String);
    const denied = actions.filter((action) => !resources.some((resource) => covers(action, resource)));
    return resources.flatMap((resource) =>
      (actions.some((action) => covers(action, resource)) ? denied : actions).map(
        (action) => `${action} on ${resource}`,
      ),
    );
  });
}

export function readList(element: unknown, name: string): readonly unknown[] {
  return [(element as Readonly<Record<string, unknown>> | null)?.[name] ?? []].flat();
}

export function matches(patterns: string | readonly string[], text: string, flags: string): boolean {
  return [patterns].flat().some((pattern) => {
    const source = pattern
      .replace(/[.+^${}()|[\]\\]/g, "\\$&")
      .replace(/\*+/g, ".*")
      .replaceAll("?", ".");
    return new RegExp(`^${source}$`, flags).test(text);
  });
}
