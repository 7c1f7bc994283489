import * as pulumi from "@pulumi/pulumi";
import { joinWithAnd } from "../../model/change/effect";
import type { ControlPlanePlan } from "../../model/nodes";
import type { HoldMarker } from "../../policy/stack/ignored-changes";

const HOLD_MARKER: HoldMarker = "palisadeHoldMarker";

/**
 * Returns the `ignoreChanges` option of a resource that a run may hold back. It always has the marker by which a policy
 * notices a transform that overwrites the option.
 */
export function holdInputs(inputs: readonly string[]): { readonly ignoreChanges: string[] } {
  return { ignoreChanges: [...inputs, HOLD_MARKER] };
}

type Value = pulumi.Input<string | number | undefined>;

type Volume = Partial<Record<"volumeSize" | "iops" | "throughput", number | undefined>>;

/**
 * Returns the deployed and the planned size, IOPS and throughput of an EBS volume, as pairs for
 * `describeDeferredPropertyChanges`.
 */
export function pairDeployedAndPlannedEbsSettings(
  deployed: pulumi.Output<Volume | undefined>,
  planned: ControlPlanePlan["volume"],
) {
  return {
    "volume size": [deployed.apply((volume) => volume?.volumeSize), planned.sizeGiB],
    IOPS: [deployed.apply((volume) => volume?.iops), planned.iops],
    throughput: [deployed.apply((volume) => volume?.throughput), planned.throughputMiBps],
  } as const;
}

/**
 * Describes the planned changes that this run has deferred for a resource, by comparing the deployed and the planned
 * value of each property. Returns a list with one sentence, such as "... keeps its earlier instance type", or an empty
 * list if nothing differs.
 *
 * Callers pass the resource's outputs as the deployed values, because `ignoreChanges` leaves the outputs at their old
 * values. The exported Pulumi state can't be used instead, because its secrets, such as the user data of workers, are
 * encrypted.
 */
export function describeDeferredPropertyChanges(
  resourceLabel: string,
  properties: Readonly<Record<string, readonly [deployed: Value, planned: Value]>>,
): pulumi.Output<string[]> {
  const changed = Object.entries(properties).map(([name, [deployed, planned]]) =>
    pulumi
      .all([deployed, planned])
      .apply(([deployedValue, plannedValue]) =>
        deployedValue && plannedValue && deployedValue !== plannedValue ? [name] : [],
      ),
  );
  return pulumi.all(changed).apply((namesByProperty) => {
    const names = namesByProperty.flat();
    return names.length === 0 ? [] : [`${resourceLabel} keeps its earlier ${joinWithAnd(names)}`];
  });
}
