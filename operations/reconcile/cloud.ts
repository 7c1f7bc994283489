/** Defines the interface through which the reconcile Lambda function uses AWS, and the data that it returns. */

/** The EC2 instance of a control plane node. */
export interface ControlPlaneInstance {
  readonly id: string;
  /** The node's identity ("a", "b", ...), from the instance's `palisade:identity` tag. */
  readonly identity: string;
  readonly address?: string;
  readonly isRunning: boolean;
  readonly launched: Date;
  /** The ID of the instance's AMI. */
  readonly image?: string;
  /** The digest of the node's machine configuration, from the instance's `palisade:configuration` tag. */
  readonly configuration?: string;
  readonly isIsolated?: boolean;
  /** Whether a cluster rebuild has begun on this instance, and can still be resumed. */
  readonly isRebuilding?: boolean;
  /** Whether a cluster rebuild is replacing the disks right now. */
  readonly isWiping?: boolean;
}

/** An EC2 instance in one of the workers' Auto Scaling groups. */
export interface WorkerInstance {
  readonly id: string;
  readonly address: string;
  /** The name of the instance's Auto Scaling group. */
  readonly group: string;
  readonly launched: Date;
  readonly isIsolated?: boolean;
  /** Whether EC2 reports the instance as stopping, stopped or shutting down. */
  readonly isStopped?: boolean;
}

/** An EBS volume that Kubernetes created for a PVC. */
export interface PvcVolume {
  readonly id: string;
  /** The PVC that the volume was created for, as "<namespace>/<name>". */
  readonly claim: string;
  readonly sizeGiB: number;
}

/** A load balancer's target group, with the health of its targets. */
export interface TargetGroupHealth {
  readonly arn: string;
  /** The health state of each target, such as "initial", "healthy" or "draining", keyed by the target's ID. */
  readonly states: Readonly<Record<string, string>>;
}

/**
 * Reads and changes the targets of a set of target groups. The target ID of a control plane node is its IP address, and
 * that of a worker is its instance ID.
 */
export interface TargetGroupsClient {
  /** Lists the groups that exist. `arns` selects among them without a lookup by name, and `id` selects one target. */
  list(arns?: readonly string[], id?: string): Promise<readonly TargetGroupHealth[]>;
  register(arn: string, id: string): Promise<void>;
  deregister(arn: string, id: string): Promise<void>;
}

/**
 * The AWS operations that the reconcile code uses to read and change the cluster's resources. A failing method rejects
 * with a `StepError`.
 */
export interface CloudOperations {
  /** The target groups of the Kubernetes API's load balancers. */
  readonly targets: TargetGroupsClient;
  /** Invokes the backup Lambda function, and resolves when the backup is complete. */
  backUp(functionName: string): Promise<void>;
  /** Lists the environment's control plane instances that are pending, running, stopping or stopped. */
  instances(): Promise<readonly ControlPlaneInstance[]>;
  /** Lists the environment's worker instances, or only the one with the given ID. */
  workers(instanceId?: string): Promise<readonly WorkerInstance[]>;
  /**
   * Completes a worker's launch lifecycle hook, so that Auto Scaling puts the instance in service. Does nothing if the
   * instance isn't waiting in that hook.
   */
  admit(worker: WorkerInstance): Promise<void>;
  /**
   * Completes a worker's terminating lifecycle hook, so that Auto Scaling terminates the instance. Does nothing if the
   * instance isn't waiting in that hook.
   */
  finishTermination(worker: Pick<WorkerInstance, "id" | "group">): Promise<void>;
  /** Lists the EBS volumes that Kubernetes created for this cluster's PVCs. */
  claimedVolumes(): Promise<readonly PvcVolume[]>;
  /** Returns the latest console output of an instance. */
  console(instance: ControlPlaneInstance): Promise<string>;
  /** Returns the text of a Secrets Manager secret. `node` is the control plane node that an error should name. */
  secret(arn: string, node: string): Promise<string>;
  /**
   * Returns the text of an S3 object in which Palisade keeps a record of the cluster, such as the marker that etcd was
   * bootstrapped. Returns undefined if the object doesn't exist.
   */
  record(key: string): Promise<string | undefined>;
  /** Creates a record in S3 with a conditional write. Returns false if the object already exists. */
  createRecord(key: string, text: string): Promise<boolean>;
}
