/** Keeps the program of a standby environment from starting workloads before their volumes are restored. */
import * as pulumi from "@pulumi/pulumi";
import type { StackConfig } from "../../config/schema/schema";
import { getStandbyStage } from "../../config/schema/standby-schema";
import { formatStandbyAwaitsFailover } from "../../model/standby";
import { createPulumiRunError } from "../nodes/imported-secrets";

/**
 * Stops the update of a standby that waits for its failover, by throwing an error as soon as `last` is registered.
 * `last` must depend on the whole cluster. Only a program that fails can leave resources out safely, because after a
 * success the engine would delete those that exist. A preview continues, so that the policies evaluate everything that
 * a failover would create.
 */
export async function stopIfStandbyAwaitsFailover(config: StackConfig, last: pulumi.Resource): Promise<void> {
  if (getStandbyStage(config) !== "waiting" || pulumi.runtime.isDryRun()) return;
  await new Promise((resolve) => last.urn.apply(resolve));
  throw createPulumiRunError(formatStandbyAwaitsFailover(config.environment));
}
