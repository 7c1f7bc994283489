/** Adapts the program to a standby: its workloads wait for their restored volumes, and a rehearsal writes no DNS record. */
import * as pulumi from "@pulumi/pulumi";
import type { StackConfig } from "../../config/schema/schema";
import { getStandbyStage } from "../../config/schema/standby-schema";
import { DNS_WRITING_TYPES } from "../../model/replaced-primary";
import { formatAwaitingFailoverMessage } from "../../model/standby";
import { addSkipAwaitAnnotation, REMOTE_COMPONENT_TYPE } from "../kubernetes/skip-await";
import { createPulumiRunError } from "../nodes/imported-secrets";
import { PalisadeError } from "../palisade-error";
import { waitForRegistration } from "./deployed-resources";

/** Returns whether the program only reads a resource, as with `.get()`. */
export function isOnlyRead({ id, urn }: pulumi.ResourceOptions): boolean {
  return id !== undefined || urn !== undefined;
}

/**
 * Stops the update of a standby environment whose failover hasn't begun, so that the cluster is deployed but the
 * program's workloads are not. It throws an error as soon as the resource `last` is registered. `last` must therefore
 * depend on the whole cluster.
 *
 * The program has to fail instead of just skipping the workloads, because after a successful run the Pulumi engine
 * deletes existing resources that the program didn't register. A preview isn't stopped, so that the CrossGuard policies
 * evaluate everything that a failover would create.
 */
export async function stopIfStandbyAwaitsFailover(config: StackConfig, last: pulumi.Resource): Promise<void> {
  if (getStandbyStage(config) !== "waiting" || pulumi.runtime.isDryRun()) return;
  await waitForRegistration(last);
  throw createPulumiRunError(formatAwaitingFailoverMessage(config.environment));
}

/**
 * A resource transformation that fails on a Route 53 record of the program. The record could overwrite the primary's,
 * and ending the rehearsal would then delete it.
 */
export function rejectDnsRecordInRehearsal({ type, name, opts }: pulumi.ResourceTransformationArgs): undefined {
  if (isOnlyRead(opts) || !DNS_WRITING_TYPES.includes(type)) return undefined;
  throw new PalisadeError(
    `${name} (${type}): DNS records are not allowed during a failover rehearsal, because they could overwrite those of the primary environment`,
    {
      next: "create this resource only if cluster.ownsDnsNames is true",
    },
  );
}

/**
 * A resource transformation with which the program can adopt the PVCs that a failover has restored, which are bound. If
 * a PVC's class waits for its first pod, the provider accepts only the phase Pending, and fails after five minutes
 * (pulumi-kubernetes#4181 has fixed that only for updates). It still waits for the PVC's workload.
 */
export function acceptBoundPvcs(
  args: pulumi.ResourceTransformationArgs,
): pulumi.ResourceTransformationResult | undefined {
  const { type, props, opts } = args;
  if (!REMOTE_COMPONENT_TYPE.test(type)) return skipAwaitOfPvc(args);
  return { props, opts: { ...opts, transforms: [...(opts.transforms ?? []), skipAwaitOfPvc] } };
}

function skipAwaitOfPvc({
  type,
  props,
  opts,
}: Pick<pulumi.ResourceTransformArgs, "type" | "props" | "opts">): pulumi.ResourceTransformResult | undefined {
  const isManagedPvc = type === "kubernetes:core/v1:PersistentVolumeClaim" && !isOnlyRead(opts);
  return isManagedPvc ? { props: addSkipAwaitAnnotation(props), opts } : undefined;
}
