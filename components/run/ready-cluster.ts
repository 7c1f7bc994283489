import * as pulumi from "@pulumi/pulumi";

export interface ReadyClusterArgs {
  /** A promise that resolves when the etcd members match the plan and the Kubernetes API answers. */
  readonly ready: Promise<void>;
}

/**
 * A component that finishes initializing only when the cluster is ready, so that resources in the cluster can depend on
 * it.
 *
 * It also keeps the Pulumi program running until the cluster is ready. This matters when control plane nodes are
 * removed: the Pulumi engine deletes their instances only after the program ends, so the nodes have left etcd by then.
 */
export class ReadyCluster extends pulumi.ComponentResource<void> {
  constructor(name: string, args: ReadyClusterArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:index:ReadyCluster", name, args, opts);
  }

  protected override async initialize({ ready }: ReadyClusterArgs): Promise<void> {
    await ready;
  }
}
