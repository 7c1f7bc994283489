import type { AwsCall, Reply } from "./moto";

/** Stores bucket policies in front of moto, which would apply their denial of plain HTTP to the tests' requests. */
export class BucketPolicies {
  readonly #byUrl = new Map<string, string>();

  /** Returns undefined for a call that goes to moto. */
  answer({ action, url, body }: AwsCall): Reply | undefined {
    if (!/\?policy=?$/.test(url)) return undefined;
    if (action === "s3:PUT") this.#byUrl.set(url, String(body));
    const text = action === "s3:PUT" ? "" : this.#byUrl.get(url);
    return text === undefined ? undefined : { text };
  }
}
