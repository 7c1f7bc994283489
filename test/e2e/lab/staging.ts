/** Staging's cluster in the lab, in the size that a suite needs. */
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import type { Plan } from "../../../model/plan";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { LabCluster } from "../../rigs/lab/lab-cluster";
import { reconcile } from "../../rigs/lab/lab-function";
import { applyLabVersions } from "../../rigs/lab/versions";
import { readReleasedSample } from "../../support/stack/released-samples";

/** `changes`: sections of the stack file, as values. */
export function stagingPlan(controlPlanes: 1 | 3 | 5, changes: Readonly<Record<string, object>> = {}): Plan {
  const stackFile = applyLabVersions(readReleasedSample("staging"));
  const controlPlane = JSON.parse(stackFile.values["palisade:controlPlane"] ?? "{}") as object;
  const values = {
    ...stackFile.values,
    "palisade:controlPlane": JSON.stringify({ ...controlPlane, count: controlPlanes }),
    ...Object.fromEntries(Object.entries(changes).map(([name, value]) => [`palisade:${name}`, JSON.stringify(value)])),
    // Only a disposable environment may have a single control plane.
    "palisade:protection": JSON.stringify({ disposable: true, deletionProtection: false }),
  };
  return validateAndPlanEnvironment({ ...stackFile, values }).plan;
}

/** Starts a cluster of `controlPlanes`, and waits until all vote and the API answers. `name` must be unique to the suite. */
export async function stagingCluster(
  name: string,
  controlPlanes: 1 | 3,
  plan: Plan = stagingPlan(controlPlanes),
): Promise<LabCluster> {
  const cluster = await LabCluster.start(name, plan, await generateSecretsBundle(new Date()));
  await Promise.all(cluster.planned.target.controlPlanes.map((node) => cluster.launch(node.name)));
  cluster.startAddOns();
  const status = await reconcile(cluster, 8, () => {});
  if (status.cluster === "whole" && status.apiReady) return cluster;
  await cluster.lab.stop();
  throw new Error(`the cluster did not start: ${JSON.stringify(status)}`);
}
