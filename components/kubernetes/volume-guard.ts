import * as lambda from "@pulumi/aws/lambda";
import type * as pulumi from "@pulumi/pulumi";
import { Component } from "../component";

export interface VolumeGuardArgs {
  /** Name of the Lambda function that looks for the remaining EBS volumes of PVCs. */
  readonly functionName: pulumi.Input<string>;
  /** The resources that must not be deleted while EBS volumes of PVCs remain. */
  readonly guards: readonly pulumi.Resource[];
}

/**
 * Stops `pulumi destroy` while EBS volumes that Kubernetes created for PVCs remain, because the stack doesn't own those
 * volumes and would leave them behind. This resource is deleted before the cluster. Its deletion invokes a Lambda
 * function, which fails with a list of the remaining volumes, so the destroy stops while the cluster still runs.
 */
export class VolumeGuard extends Component {
  constructor(name: string, { functionName, guards }: VolumeGuardArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:VolumeGuard", name, opts);
    new lambda.Invocation(
      name,
      { functionName, input: JSON.stringify({ request: "volumes" }), lifecycleScope: "CRUD" },
      this.child({ dependsOn: [...guards] }),
    );
    this.registerOutputs({});
  }
}
