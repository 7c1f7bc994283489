/** What the cluster would answer when an object is created. */
import type { KubernetesObject } from "../kubernetes/kubernetes-objects";

export interface Objection {
  /** `undecided`: the answer depends on an unknown value, or on an object that only the cluster has. */
  readonly action: "deny" | "warn" | "undecided";
  /** The name of a ValidatingAdmissionPolicy, or "LimitRange", "ResourceQuota", "PodSecurity" or "RBAC". */
  readonly source: string;
  /** Quotes nothing of the object but amounts of resources, because any text may be a secret. */
  readonly message: string;
  /** The index of the policy's validation. */
  readonly validation?: number;
}

/** Turns an objection into an undecided one, if there is a reason. */
export function doubt(objection: Objection, reason: string | undefined): Objection {
  if (reason === undefined || objection.action === "undecided") return objection;
  return { ...objection, action: "undecided", message: `${objection.message} (${reason})` };
}

/** The objections to each object. */
export type Answers = ReadonlyMap<KubernetesObject, readonly Objection[]>;

/** Who sends a request, as `request.userInfo` has it. */
export interface User {
  readonly username: string;
  readonly groups: readonly string[];
}

export function describeServiceAccount(namespace: string, name: string): User {
  return {
    username: `system:serviceaccount:${namespace}:${name}`,
    groups: ["system:serviceaccounts", `system:serviceaccounts:${namespace}`, "system:authenticated"],
  };
}

export function describeObjection({ source, message }: Objection): string {
  return `${source}: ${message}`;
}
