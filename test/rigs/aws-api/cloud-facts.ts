/** The facts behind the answers of the simulated AWS API. The lab, a rehearsal or a test provides them. */

export interface InstanceFacts {
  readonly id: string;
  /** "pending", "running", "stopped", "terminated", ... */
  readonly state: string;
  readonly launched: Date;
  /** Private IPv4 address. */
  readonly address?: string;
  readonly tags: Readonly<Record<string, string>>;
  /** Name of its security group. */
  readonly securityGroup?: string;
  /** Its zone has an outage. EC2 then describes only instances in other zones, and only by their IDs. */
  readonly isDisrupted?: boolean;
}

export interface CloudFacts {
  instances(): readonly InstanceFacts[];
  /** The instance's console output; undefined if there is no such instance. */
  console(instanceId: string): string | undefined;
  /** Value of a secret, by its ARN. */
  secret(arn: string): string | undefined;
  /** ARNs of the secrets whose names begin with a prefix. */
  listSecrets?(prefix: string): readonly string[];
  /** Addresses of the API's load balancer. */
  listBalancerAddresses?(): readonly string[];
  /** Content of an object, by "<bucket>/<key>". */
  object(path: string): string | undefined;
  putObject(path: string, text: string): void;
  /** Variables of a Lambda function, by the function's name. */
  variables?(functionName: string): Readonly<Record<string, string>> | undefined;
  /** Volumes by their id, with the namespace and the name of their claim. */
  volumes?(): Readonly<Record<string, readonly [namespace: string, name: string]>>;
  /** Instances that wait in the terminating lifecycle hook. */
  readonly leaving?: readonly string[];
  /** The pool, zone and desired capacity of their Auto Scaling group. */
  readonly pool?: { readonly name: string; readonly zone: string; readonly size: number };
  /** The group's launch template version, and its instances in service. Only those have that version. */
  rollout?(): { readonly version: number; readonly successors: readonly string[] } | undefined;
  /** Hears changes in Auto Scaling, such as "CompleteLifecycleAction". */
  onScaling?(action: string, instanceId: string): void;
  /** Called for every request. */
  onRequest?(): void;
  /** Whether the caller may not perform an action, such as "ec2:GetConsoleOutput". */
  refuses?(action: string): boolean;
}
