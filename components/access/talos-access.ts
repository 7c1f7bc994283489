import * as kms from "@pulumi/aws/kms";
import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import { SIGNING } from "../../model/talos-access";
import { authoritiesOf, fingerprintsOf, issuerCertificate } from "../../pki/issuer";
import { Component, tagged } from "../component";
import { buildJobArgs, Job, type JobSurroundings } from "../functions/job";
import { buildFunctionSetting, functionInputs } from "../functions/management-function";
import type { Machines } from "../nodes/machines";

/**
 * Gives users access to the Talos API. It creates the signing key in KMS, the Lambda function that issues users'
 * certificates, and the daily certificate check.
 */
export class TalosAccess extends Component {
  constructor(name: string, base: JobSurroundings, machines: Machines, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:talos:TalosAccess", name, opts);
    const { bundle, bundleSecretArn } = machines;
    const access = base.plan.talosAccess;
    const issuer = buildFunctionSetting(base, "talosconfig");
    const monitor = buildJobArgs(base, access.monitor);
    const key = new kms.Key(
      name,
      {
        description: `${access.name}: signs client certificates for the Talos API`,
        customerMasterKeySpec: "ECC_NIST_P256",
        keyUsage: "SIGN_VERIFY",
        policy: JSON.stringify(access.keyPolicy),
        deletionWindowInDays: 30,
        tags: tagged(issuer.tags, access.name, SIGNING),
      },
      this.child({ protect: access.protect }),
    );
    const { publicKey } = kms.getPublicKeyOutput({ keyId: key.arn }, { parent: this });
    const authorities = pulumi.unsecret(bundle.apply(authoritiesOf));
    const variables = {
      SIGNER_ARN: key.arn,
      ISSUER: pulumi.unsecret(
        pulumi.all([bundle, publicKey]).apply(([{ certs }, half]) => issuerCertificate(certs.os, half)),
      ),
      AUTHORITIES: pulumi.jsonStringify(authorities),
    };
    new lambda.Function(
      name,
      {
        ...functionInputs(issuer),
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
    const CA_FINGERPRINTS = authorities.apply((known) => Object.values(fingerprintsOf(known)).join(","));
    new Job(`${name}-monitor`, { ...monitor, variables: { ...variables, CA_FINGERPRINTS } }, { parent: this });
    this.registerOutputs({});
  }
}
