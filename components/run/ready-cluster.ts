import * as pulumi from "@pulumi/pulumi";

export interface ReadyClusterArgs {
  /** A promise that resolves when the etcd members match the plan and the Kubernetes API answers. */
  readonly ready: Promise<void>;
}

/**
 * A component that finishes initializing only when the cluster is ready, which everything in the cluster needs. The
 * program doesn't end before that, and only then does the engine delete the resources that are no longer in the plan.
 * So members leave etcd before their instances are deleted.
 */
export class ReadyCluster extends pulumi.ComponentResource<void> {
  constructor(name: string, args: ReadyClusterArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:index:ReadyCluster", name, args, opts);
  }

  protected override async initialize({ ready }: ReadyClusterArgs): Promise<void> {
    await ready;
  }
}
