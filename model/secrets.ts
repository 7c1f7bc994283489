/** Secrets Manager: the cluster's secrets bundle and the configuration of each control plane, with the roles that may read them. */
import type { StackConfig } from "../config/schema/schema";
import { deployRoleArns, type KeyPurpose, roleArnOf } from "./arns";
import { deny, type PolicyDocument, policy } from "./iam/iam-document";
import { pathName } from "./names";
import { planNetwork } from "./network/network";
import { planControlPlane } from "./nodes";

/** Prefixes of names below "/palisade/<environment>/". None is a prefix of another. */
export const BUNDLE_SECRET = "talos-secrets";
export const MACHINE_CONFIG_SECRET = "machine-config";

export interface SecretPlan {
  /** "/palisade/<environment>/<key>-". AWS adds a suffix, so that a rebuild doesn't clash with a secret that is still being deleted. */
  readonly namePrefix: string;
  readonly description: string;
  readonly keyPurpose: Extract<KeyPurpose, "secrets" | "machine-configs">;
  /** Resource policy: nobody else can read the secret, even if they may administer it. */
  readonly policy: PolicyDocument;
  /** Days between deletion and loss. AWS allows 7 to 30. */
  readonly recoveryWindowDays: number;
}

export interface SecretsPlan {
  readonly bundle: SecretPlan;
  /** By the control plane's identity. */
  readonly machineConfigs: Readonly<Record<string, SecretPlan>>;
  /**
   * Pulumi `protect` for the bundle: without the bundle no node can join and no backup can be read. Configurations can
   * be created from it again.
   */
  readonly protect: boolean;
}

/** The roles that run Pulumi read the bundle back, the backup function saves it, and the issuer signs for kubectl. */
export function bundleReaders(config: StackConfig): readonly string[] {
  return [
    ...deployRoleArns(config),
    ...(config.backups === undefined ? [] : [roleArnOf(config, "etcd-backup")]),
    roleArnOf(config, "talosconfig"),
  ];
}

export function machineConfigReaders(config: StackConfig): readonly string[] {
  return [...deployRoleArns(config), roleArnOf(config, "provisioning")];
}

export function planSecrets(config: StackConfig): SecretsPlan {
  const { nodes } = planControlPlane(config, planNetwork(config));
  return {
    bundle: secret(config, BUNDLE_SECRET, "secrets", "Talos secrets bundle of the cluster", bundleReaders(config)),
    machineConfigs: Object.fromEntries(
      nodes.map(({ identity }) => [
        identity,
        secret(
          config,
          `${MACHINE_CONFIG_SECRET}-${identity}`,
          "machine-configs",
          `Machine configuration of control plane ${identity}`,
          machineConfigReaders(config),
        ),
      ]),
    ),
    protect: !config.protection.disposable,
  };
}

function secret(
  config: StackConfig,
  name: string,
  keyPurpose: SecretPlan["keyPurpose"],
  description: string,
  readers: readonly string[],
): SecretPlan {
  return {
    namePrefix: `${pathName(config, name)}-`,
    description,
    keyPurpose,
    policy: secretPolicy(config, readers),
    recoveryWindowDays: config.protection.disposable ? 7 : 30,
  };
}

/**
 * Contains only denials: the readers' own policies allow. For TLS requests from this account only reading is denied, so
 * nobody is locked out of administering the secret. For an assumed role, aws:PrincipalArn is the role's ARN. For a
 * service that calls on someone's behalf, it's that person's or role's.
 */
function secretPolicy(config: StackConfig, readers: readonly string[]): PolicyDocument {
  const reading = ["secretsmanager:BatchGetSecretValue", "secretsmanager:GetSecretValue"];
  return policy(
    deny("NamedReadersOnly", reading, "*", { ArnNotEquals: { "aws:PrincipalArn": readers } }),
    deny("OwnAccountOnly", "secretsmanager:*", "*", { StringNotEquals: { "aws:PrincipalAccount": config.account.id } }),
    deny("TlsOnly", "secretsmanager:*", "*", { Bool: { "aws:SecureTransport": "false" } }),
  );
}
