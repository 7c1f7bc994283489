import * as pulumi from "@pulumi/pulumi";

export interface ReadyClusterArgs {
  /** A promise that resolves when the etcd members match the plan and the Kubernetes API answers. */
  readonly ready: Promise<void>;
}

/**
 * A component that finishes initializing only when the cluster is ready, so that resources in the cluster can depend on
 * it. It also keeps the program running until then. The Pulumi engine deletes removed resources only after the program
 * ends, so members leave etcd before their instances are deleted.
 */
export class ReadyCluster extends pulumi.ComponentResource<void> {
  constructor(name: string, args: ReadyClusterArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:index:ReadyCluster", name, args, opts);
  }

  protected override async initialize({ ready }: ReadyClusterArgs): Promise<void> {
    await ready;
  }
}
