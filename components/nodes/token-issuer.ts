import { createHash } from "node:crypto";
import * as iam from "@pulumi/aws/iam";
import * as s3 from "@pulumi/aws/s3";
import * as pulumi from "@pulumi/pulumi";
import { OIDC_ISSUER_FILE_PATHS } from "../../model/iam/bucket-policies";
import { renderOidcDiscoveryDocument } from "../../model/iam/pod-identity";
import { AWS_TOKEN_AUDIENCE } from "../../model/kubernetes/aws-identity";
import type { Plan } from "../../model/plan";
import { KUBERNETES_CA_S3_KEY } from "../../model/sso-tunnel";
import { joinTrustedCaCertificates, listTrustedKeySets } from "../../pki/bundle";
import { renderJsonWebKeySet } from "../../pki/json-web-keys";
import { Component, tagged } from "../component";
import type { Storage } from "../storage/storage";
import type { Machines } from "./machines";

export interface TokenIssuerArgs {
  /** The HTTPS URL that serves the issuer's bucket, and that service account tokens name as their issuer. */
  readonly issuer: string;
  /** Name of the issuer's bucket, as an output that resolves once the bucket policy is in place. */
  readonly bucket: pulumi.Input<string>;
  /**
   * The PEM private keys that sign service account tokens, as a secret output. Only their public keys are published.
   */
  readonly signingKeys: pulumi.Output<readonly string[]>;
  /** The Kubernetes CA certificates in PEM, if users of single sign-on read them from the bucket. */
  readonly caCertificates?: pulumi.Output<string>;
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * Publishes the cluster's OIDC discovery document and public keys in S3, and registers them with IAM. AWS can then
 * verify service account tokens, so that pods can assume IAM roles (IRSA).
 */
export class TokenIssuer extends Component {
  constructor(name: string, args: TokenIssuerArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:TokenIssuer", name, opts);
    const { issuer, bucket, tags } = args;
    const createFile = (part: string, key: string, content: pulumi.Input<string>, contentType = "application/json") =>
      // The files use `BucketObjectv2`, because `BucketObject` would send the ACL "private" to a bucket that has ACLs
      // disabled.
      new s3.BucketObjectv2(
        `${name}-${part}`,
        {
          bucket,
          key,
          content,
          // A refresh doesn't read the content, so only the ETag shows that an upload has failed. It is the content's MD5
          // digest, because the bucket is not encrypted with a KMS key.
          etag: pulumi.output(content).apply((text) => createHash("md5").update(text).digest("hex")),
          contentType,
          // The AWS provider's default tags are left out, because an S3 object can have only 10 tags, and there may be
          // more default tags than that.
          overrideProvider: { defaultTags: { tags: {} } },
        },
        // Earlier releases created each file as a `BucketObject`. Without this alias, Pulumi would delete that former
        // resource, and the file with it. The built-in alias of `@pulumi/aws` doesn't help, because it misspells the
        // type.
        this.child({ aliases: [{ type: "aws:s3/bucketObject:BucketObject" }] }),
      );
    const files = [
      createFile("configuration", OIDC_ISSUER_FILE_PATHS.configuration, renderOidcDiscoveryDocument(issuer)),
      createFile(
        "keys",
        OIDC_ISSUER_FILE_PATHS.keys,
        pulumi.unsecret(args.signingKeys.apply((keys) => renderJsonWebKeySet(...keys))),
      ),
    ];
    if (args.caCertificates !== undefined)
      createFile("kubernetes-ca", KUBERNETES_CA_S3_KEY, args.caCertificates, "application/x-pem-file");
    new iam.OpenIdConnectProvider(
      name,
      { url: issuer, clientIdLists: [AWS_TOKEN_AUDIENCE], tags: tagged(tags, issuer.replace("https://", "")) },
      // The OIDC provider waits for the issuer's files, because AWS contacts the issuer's URL when the provider is
      // created.
      this.child({ dependsOn: files }),
    );
    this.registerOutputs({});
  }
}

export function createTokenIssuer(
  plan: Plan,
  { issuerBucket: bucket }: Storage,
  { bundle }: Machines,
  opts: pulumi.ComponentResourceOptions,
): void {
  const signingKeys = bundle.apply((secretsBundle) =>
    listTrustedKeySets(secretsBundle).map(({ certs }) => certs.k8sServiceAccount.key),
  );
  const forTunnel = plan.roles.some(({ key }) => key === "sso-tunnel") && {
    caCertificates: pulumi.unsecret(bundle.apply((secretsBundle) => joinTrustedCaCertificates(secretsBundle, "k8s"))),
  };
  const { issuer } = plan.machines.cluster;
  new TokenIssuer("token-issuer", { issuer, bucket, signingKeys, tags: plan.tags, ...forTunnel }, opts);
}
