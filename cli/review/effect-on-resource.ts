/** Defines the effects that the gate finds by comparing a resource in two reports. */
import type { ChangeEffect } from "../../model/change/effect";

/** The effect of a change on one resource. */
export interface ChangeEffectOnResource extends ChangeEffect {
  readonly urn: string;
  /** The resource's inputs that cause the effect. */
  readonly inputs: readonly string[];
  readonly action?: "deleted" | "replaced" | "expires sooner" | "unknown";
  /** True if the effect is a warning that the deployment may fail. */
  readonly isWarning?: true;
  /** True if the effect is about an object with two owners. The JSON report leaves this field out. */
  readonly isSecondOwner?: true;
  /** Set if a workload is or may be deleted before its replacement exists. The JSON report leaves this field out. */
  readonly outage?: "certain" | "possible";
  /** The resource's name in the cluster, if it is a Kubernetes Namespace. */
  readonly name?: string;
  /**
   * The URNs of replaced resources whose outputs this Kubernetes object uses, if nothing else causes the effect. The
   * JSON report leaves out this field and the next three.
   */
  readonly follows?: readonly string[];
  /** Set if `text` only says what happens to the resource, and names no consequence. */
  readonly verb?: "added" | "changed" | "removed";
  /** True if `text` is a clause of its own, such as "its pods restart". */
  readonly isRemark?: true;
  /** True if an effect of the kind "data" is known to delete none, as when a StatefulSet's PVCs stay. */
  readonly keepsData?: boolean;
  /** Further clauses, which end the effect's line. */
  readonly notes?: readonly string[];
}

/** The key of the cause that lists a resource's grants before and after a change. */
export const GRANTS_KEY = "access";
