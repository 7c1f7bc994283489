/** Defines the results of an offline evaluation of admission control, and the user who sends a request. */
import type { KubernetesObject } from "../kubernetes/kubernetes-objects";

/** A denial, a warning or an undecided result that admission control gives when an object is created. */
export interface AdmissionObjection {
  /**
   * What admission control does with the request. It is `undecided` if the result depends on an unknown value, or on an
   * object that only the cluster has.
   */
  readonly action: "deny" | "warn" | "undecided";
  /**
   * The origin of the objection: a ValidatingAdmissionPolicy's name, "LimitRange", "ResourceQuota", "PodSecurity" or
   * "RBAC".
   */
  readonly source: string;
  /**
   * The reason for the objection. Strings from the object are left out or replaced by their field paths, because they
   * may be secrets. Amounts of resources are shown.
   */
  readonly message: string;
  /** The index of the entry in the ValidatingAdmissionPolicy's `validations` that gave the objection. */
  readonly validation?: number;
}

/**
 * Turns an objection into an undecided one, and appends the reason to its message. The objection is returned unchanged
 * if there is no reason, or if it is undecided already.
 */
export function markObjectionUndecided(objection: AdmissionObjection, reason: string | undefined): AdmissionObjection {
  if (reason === undefined || objection.action === "undecided") return objection;
  return { ...objection, action: "undecided", message: `${objection.message} (${reason})` };
}

/**
 * Returns whether an objection is a duplicate of an earlier one: it has the same source, and its message starts with
 * the earlier message.
 *
 * A prefix is compared, because `markObjectionUndecided` may have appended a reason to the message. That reason is part
 * of the message instead of a separate field, because objections are printed as JSON, where a new field would change
 * the output.
 */
export function isDuplicateAdmissionObjection(objection: AdmissionObjection, earlier: AdmissionObjection): boolean {
  return objection.source === earlier.source && objection.message.startsWith(earlier.message);
}

/** The objections of admission control to each evaluated object. An empty list means that the object is admitted. */
export type AdmissionObjectionsByObject = ReadonlyMap<KubernetesObject, readonly AdmissionObjection[]>;

/** The user who sends a request to the API server, in the form of `request.userInfo`. */
export interface AdmissionUser {
  readonly username: string;
  readonly groups: readonly string[];
}

/** Returns the user name and groups with which a service account is authenticated. */
export function toServiceAccountUser(namespace: string, name: string): AdmissionUser {
  return {
    username: `system:serviceaccount:${namespace}:${name}`,
    groups: ["system:serviceaccounts", `system:serviceaccounts:${namespace}`, "system:authenticated"],
  };
}

export function formatObjection({ source, message }: AdmissionObjection): string {
  return `${source}: ${message}`;
}
