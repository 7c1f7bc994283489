/** Where Pulumi keeps an environment's state. */
import { gunzipSync } from "node:zlib";
import { S3 } from "@aws-sdk/client-s3";
import type { StackConfig } from "../../config/schema";
import { AwsError, ignoreMissing } from "../../operations/aws-error";
import { type Credentials, connect } from "../aws/client";
import { ExpectedError } from "../exit";
import { projectName } from "../project";

export class Backend {
  readonly s3: S3;
  /** For every request. The name is predictable, so another account could have taken it. */
  readonly bucket: { readonly Bucket: string; readonly ExpectedBucketOwner: string };
  /** For `pulumi login`. */
  readonly url: string;
  readonly #stateFile: string;

  constructor({ environment, account }: StackConfig, credentials?: Credentials) {
    const Bucket = account.stateBucket ?? `palisade-state-${environment}-${account.id}`;
    this.s3 = connect(S3, { region: account.region, credentials });
    this.bucket = { Bucket, ExpectedBucketOwner: account.id };
    this.url = `s3://${Bucket}?region=${account.region}`;
    this.#stateFile = `.pulumi/stacks/${projectName()}/${environment}.json`;
  }

  /** The first keys with the prefix. Undefined if the bucket doesn't exist. */
  async list(Prefix: string): Promise<readonly string[] | undefined> {
    try {
      const { Contents = [] } = await this.s3.listObjectsV2({ ...this.bucket, Prefix });
      return Contents.flatMap(({ Key }) => Key ?? []);
    } catch (error) {
      if (!(error instanceof AwsError)) throw error;
      const { Bucket } = this.bucket;
      if (/PermanentRedirect|IllegalLocationConstraint|AuthorizationHeaderMalformed/.test(error.code)) {
        throw new ExpectedError(
          `the state bucket ${Bucket} is not in account.region; set account.stateBucket to another name, or use pulumi directly`,
        );
      }
      if (error.kind === "denied") error.message += `. If ${Bucket} is not your state bucket, set account.stateBucket`;
      return ignoreMissing(error);
    }
  }

  /** Key of the stack's state. Undefined if the stack isn't initialized. */
  async findState(): Promise<string | undefined> {
    return (await this.list(this.#stateFile))?.find((key) => /\.json(?:\.gz|\.zst)?$/.test(key));
  }

  /** Ids and names of the resources that the stack manages. Secrets stay encrypted. */
  async readManagedNames(): Promise<ReadonlySet<unknown>> {
    const Key = await this.findState();
    if (Key === undefined) return new Set();
    const { Body } = await this.s3.getObject({ ...this.bucket, Key });
    const bytes = Buffer.from((await Body?.transformToByteArray()) ?? []);
    try {
      const { checkpoint } = JSON.parse(String(Key.endsWith(".gz") ? gunzipSync(bytes) : bytes)) as State;
      return new Set(checkpoint.latest?.resources?.flatMap(({ id, outputs }) => [id, outputs?.name]));
    } catch {
      throw new Error(`${Key}: is not a state in JSON or gzip; check it with pulumi stack export`);
    }
  }
}

interface State {
  readonly checkpoint: {
    readonly latest?: {
      readonly resources?: readonly { readonly id?: string; readonly outputs?: { readonly name?: unknown } }[];
    };
  };
}

/** The one message for a bootstrap that has not run, or not to its end. */
export function describeUnfinished(environment: string, missing: string): string {
  return `${missing}; run npm run bootstrap -- ${environment} as an administrator`;
}
