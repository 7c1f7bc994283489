import * as secretsmanager from "@pulumi/aws/secretsmanager";
import type * as pulumi from "@pulumi/pulumi";
import type { KmsKeyPurpose } from "../../model/arns";
import type { SecretPlan, SecretsPlan } from "../../model/secrets";
import type { SecretsBundle } from "../../pki/bundle";
import { renderBundle } from "../../pki/bundle-yaml";
import { Component, planned, tagged } from "../component";
import { holdInputs } from "./held-changes";

export interface NodeSecretsArgs {
  /** The plan of the Secrets Manager secrets, from `plan.secrets`. */
  readonly secrets: SecretsPlan;
  /** The cluster's Talos secrets bundle, as a secret output. */
  readonly bundle: pulumi.Output<SecretsBundle>;
  /** The complete machine configuration of each control plane node, by node identity (such as "a"). */
  readonly controlPlanes: Readonly<Record<string, pulumi.Output<string>>>;
  /** ARNs of the KMS keys, by purpose. */
  readonly keyArns: Readonly<Record<KmsKeyPurpose, pulumi.Input<string>>>;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
  /**
   * If true, the component doesn't store the machine configurations. The caller stores each one with
   * `storeConfiguration` when its node is updated.
   */
  readonly isStoredInTurns?: boolean;
}

/**
 * The Secrets Manager secrets that contain the Talos secrets bundle, in talosctl's format, and the machine
 * configuration of each control plane node. Those configurations never go into user data.
 */
export class NodeSecrets extends Component {
  /**
   * ARN of the secret with each control plane node's machine configuration, by node identity (such as "a"). The
   * `reconcile` Lambda function reads these secrets.
   */
  readonly machineConfigArns: Readonly<Record<string, pulumi.Output<string>>>;
  /**
   * The secret version with each control plane node's machine configuration, by node identity (such as "a"). A node's
   * secret version must exist before the node's instance is created.
   */
  readonly machineConfigs: Readonly<Record<string, secretsmanager.SecretVersion>>;
  /** ARN of the Secrets Manager secret that contains the secrets bundle. */
  readonly bundleArn: pulumi.Output<string>;
  private readonly args: NodeSecretsArgs;
  private readonly secrets: Readonly<Record<string, EmptySecret>>;
  private readonly versions: Record<string, secretsmanager.SecretVersion> = {};

  constructor(name: string, args: NodeSecretsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:talos:NodeSecrets", name, opts);
    this.args = args;
    const { bundle, protect, machineConfigs } = args.secrets;
    const bundleSecret = this.createSecret("bundle", bundle, { protect });
    bundleSecret.store(args.bundle.apply(renderBundle));
    this.bundleArn = bundleSecret.arn;
    const configSecrets = Object.entries(machineConfigs).map(
      ([identity, plan]) => [identity, this.createSecret(`machine-config-${identity}`, plan)] as const,
    );
    this.secrets = Object.fromEntries(configSecrets);
    this.machineConfigArns = Object.fromEntries(configSecrets.map(([identity, { arn }]) => [identity, arn]));
    this.machineConfigs = this.versions;
    if (args.isStoredInTurns !== true) for (const [identity] of configSecrets) this.storeConfiguration(identity);
    this.registerOutputs({ machineConfigArns: this.machineConfigArns });
  }

  /** Stores the machine configuration of one control plane node in its secret, and returns the secret version. */
  storeConfiguration(identity: string, turn?: StoreSecretOptions): secretsmanager.SecretVersion {
    const label = `machine configuration of control plane ${identity}`;
    const value = planned(this.args.controlPlanes[identity], label);
    this.versions[identity] ??= planned(this.secrets[identity], label).store(value, turn);
    return this.versions[identity];
  }

  private createSecret(part: string, plan: SecretPlan, opts: pulumi.CustomResourceOptions = {}): EmptySecret {
    const { args } = this;
    const secret = new secretsmanager.Secret(
      `${this.name}-${part}`,
      {
        namePrefix: plan.namePrefix,
        description: plan.description,
        kmsKeyId: args.keyArns[plan.keyPurpose],
        recoveryWindowInDays: plan.recoveryWindowDays,
        tags: tagged(args.tags, plan.namePrefix.replace(/-$/, ""), { "palisade:role": plan.keyPurpose }),
      },
      this.child(opts),
    );
    const policy = new secretsmanager.SecretPolicy(
      `${this.name}-${part}`,
      { secretArn: secret.arn, policy: JSON.stringify(plan.policy), blockPublicPolicy: true },
      this.child(),
    );
    return {
      arn: secret.arn,
      store: (secretString, { after = [], isHeld = false } = {}) =>
        new secretsmanager.SecretVersion(
          `${this.name}-${part}`,
          { secretId: secret.id, secretString },
          // The secret's value waits for its resource policy, so that nothing is stored before the policy restricts who
          // may read it.
          this.child({ dependsOn: [policy, ...after], ...holdInputs(isHeld ? ["secretString"] : []) }),
        ),
    };
  }
}

export interface StoreSecretOptions {
  readonly after?: readonly pulumi.Input<pulumi.Resource>[];
  /** If true, a value that is already stored in the secret stays unchanged. */
  readonly isHeld?: boolean;
}

interface EmptySecret {
  readonly arn: pulumi.Output<string>;
  store(value: pulumi.Output<string>, options?: StoreSecretOptions): secretsmanager.SecretVersion;
}
