import * as kms from "@pulumi/aws/kms";
import type * as pulumi from "@pulumi/pulumi";
import type { BackupReplicaPlan } from "../../model/storage";
import { Component } from "../component";
import { Bucket } from "./bucket";
import { keyArgs } from "./keys";

export interface BackupReplicaArgs {
  /** The plan of one replica of the backups bucket, from `plan.storage`. */
  readonly replica: BackupReplicaPlan;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
  /** Whether to set Pulumi's `protect` option on the bucket and its KMS key. */
  readonly protect: boolean;
}

/** An S3 bucket for a copy of the backups in another region, encrypted with a KMS key of that region. */
export class BackupReplica extends Component {
  /** ARN of the bucket. */
  readonly bucketArn: pulumi.Output<string>;
  /** ARN of the bucket's KMS key. */
  readonly keyArn: pulumi.Output<string>;
  /** The bucket's versioning resource, for `dependsOn`. S3 replication rejects a destination without versioning. */
  readonly versioning: pulumi.Resource;

  constructor(name: string, args: BackupReplicaArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:BackupReplica", name, opts);
    const { replica, tags, protect } = args;
    const { region } = replica;
    const key = new kms.Key(name, { ...keyArgs(replica.key, tags), region }, this.child({ protect }));
    new kms.Alias(name, { name: replica.key.alias, targetKeyId: key.keyId, region }, this.child());
    const bucket = new Bucket(name, { bucket: replica.bucket, keyArn: key.arn, tags, protect }, { parent: this });
    this.bucketArn = bucket.arn;
    this.keyArn = key.arn;
    this.versioning = bucket.versioning;
    this.registerOutputs({ bucketArn: this.bucketArn, keyArn: this.keyArn });
  }
}
