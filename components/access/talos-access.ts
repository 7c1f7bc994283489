import * as kms from "@pulumi/aws/kms";
import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import { SIGNING_KEY_TAGS } from "../../model/talos-access";
import { createIntermediateCaCertificate, extractCaPublicData, getCaFingerprints } from "../../pki/issuer";
import { Component, tagged } from "../component";
import { buildLambdaFunctionSettings, toLambdaFunctionArgs } from "../functions/management-function";
import {
  buildScheduledLambdaJobArgs,
  ScheduledLambdaJob,
  type ScheduledLambdaJobContext,
} from "../functions/scheduled-job";
import type { Machines } from "../nodes/machines";

/**
 * Gives users access to the Talos API. It creates the signing key in KMS, the Lambda function that issues users'
 * certificates, and the daily certificate check.
 */
export class TalosAccess extends Component {
  constructor(
    name: string,
    base: ScheduledLambdaJobContext,
    machines: Machines,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("palisade:talos:TalosAccess", name, opts);
    const { bundle, bundleSecretArn } = machines;
    const access = base.plan.talosAccess;
    const issuer = buildLambdaFunctionSettings(base, "talosconfig");
    const monitor = buildScheduledLambdaJobArgs(base, access.monitor);
    const key = new kms.Key(
      name,
      {
        description: `${access.name}: signs client certificates for the Talos API`,
        customerMasterKeySpec: "ECC_NIST_P256",
        keyUsage: "SIGN_VERIFY",
        policy: JSON.stringify(access.keyPolicy),
        deletionWindowInDays: 30,
        tags: tagged(issuer.tags, access.name, SIGNING_KEY_TAGS),
      },
      this.child({ protect: access.protect }),
    );
    // The ARN is resolved first, because the SDK logs a stack trace for an argument that fails, as in a rejected run.
    const publicKey = key.arn.apply((keyId) => kms.getPublicKeyOutput({ keyId }, { parent: this }).publicKey);
    const caCertificates = pulumi.unsecret(bundle.apply(extractCaPublicData));
    const variables = {
      SIGNER_ARN: key.arn,
      ISSUER: pulumi.unsecret(
        pulumi
          .all([bundle, publicKey])
          .apply(([{ certs }, signerPublicKey]) => createIntermediateCaCertificate(certs.os, signerPublicKey)),
      ),
      AUTHORITIES: pulumi.jsonStringify(caCertificates),
    };
    new lambda.Function(
      name,
      {
        ...toLambdaFunctionArgs(issuer),
        name: access.name,
        description: "Issues short-lived certificates for talosctl and kubectl",
        handler: "index.talosconfig",
        memorySize: 512,
        // The timeout is long because the Lambda function waits for the cluster's health check, which is slow while
        // nodes are down.
        timeout: 120,
        environment: { variables: { ...access.variables, ...variables, BUNDLE_ARN: bundleSecretArn } },
        tags: tagged(issuer.tags, access.name),
      },
      this.child({ dependsOn: [...issuer.rolePolicies] }),
    );
    const CA_FINGERPRINTS = caCertificates.apply((certificates) =>
      Object.values(getCaFingerprints(certificates)).join(","),
    );
    new ScheduledLambdaJob(
      `${name}-monitor`,
      { ...monitor, variables: { ...variables, CA_FINGERPRINTS } },
      { parent: this },
    );
    this.registerOutputs({});
  }
}
