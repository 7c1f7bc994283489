import * as lambda from "@pulumi/aws/lambda";
import type * as pulumi from "@pulumi/pulumi";
import { Component } from "../component";

export interface VolumeGuardArgs {
  /** Name of the Lambda function that looks for remaining volumes. */
  readonly functionName: pulumi.Input<string>;
  /** The resources that must not be deleted while volumes remain. */
  readonly guards: readonly pulumi.Resource[];
}

/**
 * Stops `pulumi destroy` while volumes that Kubernetes created for PVCs remain, because those volumes aren't in the
 * stack. This resource is deleted before the cluster, and its deletion invokes a Lambda function that fails if there
 * are any. So the destroy names the volumes, and stops while the cluster still runs.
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
