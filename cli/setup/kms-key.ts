/** Plans the `bootstrap` steps for a KMS key. */
import { type KeyMetadata, KMS, paginateListAliases, paginateListKeys } from "@aws-sdk/client-kms";
import type { StackConfig } from "../../config/schema/schema";
import { ENVIRONMENT_TAG } from "../../model/deploy-role/grant";
import { buildArn, getBaseTags, getPhysicalName } from "../../model/names";
import { ignoreMissingOrDenied, ignoreMissingResource } from "../../operations/aws-error";
import { collectPageItems, createRetryingAwsClient } from "../lib/aws/client";
import { ExpectedError } from "../lib/exit";
import { buildDenyDecryptStatement, type IamPolicyJson, parseIamPolicyJson } from "./iam-documents";
import { planRestrictionSteps, type Restriction, type RestrictionSteps } from "./restriction";
import { type BootstrapStep, planBootstrapStepIfNeeded } from "./step";

/** Describes the key with an ID, alias or ARN. An ARN's own region takes precedence. */
export async function describeKmsKey(KeyId: string, region: string): Promise<KeyMetadata | undefined> {
  const kms = createRetryingAwsClient(KMS, { region: KeyId.split(":")[3] ?? region });
  return (await kms.describeKey({ KeyId })).KeyMetadata;
}

/**
 * One of the two KMS keys that `bootstrap` manages. The "state" key encrypts the state bucket, and the "config" key
 * encrypts the secrets in the state and in the stack file.
 */
export class BootstrapKmsKey {
  readonly alias: string;
  /** The key's ARN. It is undefined until the key has been found or created. */
  arn: string | undefined;
  /** Stands for the ARN in policies that are shown before the key exists. It is as long as a real one. */
  readonly placeholderArn: string;
  readonly #config: StackConfig;
  readonly #kms: KMS;
  /** Marks the key as one that `bootstrap` has created. */
  readonly description: string;
  /** Whether somebody else has created the key, so that other projects may use it too. */
  #isAdopted = false;

  constructor(config: StackConfig, purpose: "state" | "config") {
    this.alias = `alias/${getPhysicalName(config, purpose)}`;
    this.placeholderArn = buildArn(config, "kms", `key/${`${purpose.toUpperCase()}-KEY-`.padEnd(36, "X")}`);
    this.#config = config;
    this.#kms = createRetryingAwsClient(KMS, config.account);
    this.description = `Pulumi ${purpose === "state" ? "state" : "secrets"} of ${config.environment}`;
  }

  /**
   * Looks up the KMS key, sets `arn`, and returns the `bootstrap` steps that create the key or complete its setup.
   *
   * @param inUse The KMS key that the state bucket's encryption or the stack file's `secretsprovider` already names, if
   * any. If that key doesn't exist, the method throws. The exception is `this.alias`, for which a new key is planned.
   */
  async plan(inUse: string | undefined): Promise<readonly BootstrapStep[]> {
    const kms = this.#kms;
    const KeyId = inUse ?? this.alias;
    const named = (await kms.describeKey({ KeyId }).catch(ignoreMissingResource))?.KeyMetadata;
    if (named === undefined && KeyId !== this.alias) {
      throw new ExpectedError(
        `the KMS key ${KeyId} is configured for this stack, but was not found in ${this.#config.account.region}`,
        {
          next: "correct the state bucket's encryption or the stack file's secretsprovider",
        },
      );
    }
    const key = named ?? (await this.#findWithoutAlias());
    if (key !== undefined && key.KeyState !== "Enabled") {
      const cancel = key.KeyState === "PendingDeletion" ? "aws kms cancel-key-deletion and " : "";
      throw new ExpectedError(`the KMS key ${KeyId} must be enabled, got ${key.KeyState}`, {
        next: `run ${cancel}aws kms enable-key with --key-id ${key.KeyId}`,
      });
    }
    this.arn = key?.Arn;
    if (key === undefined) return [{ text: `Create the KMS key ${this.alias}`, run: () => this.#create() }];
    if (named === undefined)
      return [{ text: `Name the KMS key ${key.KeyId} ${this.alias}`, run: () => this.#create() }];
    this.#isAdopted = key.Description !== this.description;
    const needsRotation = !this.#isAdopted && !(await kms.getKeyRotationStatus({ KeyId: key.Arn })).KeyRotationEnabled;
    return planBootstrapStepIfNeeded(needsRotation, `Enable rotation of ${KeyId}`, () =>
      kms.enableKeyRotation({ KeyId: key.Arn }),
    );
  }

  /** Returns the steps that make the KMS key policy deny decryption to everyone but the deploy roles. */
  async planDecryptRestriction(needsAccess: boolean): Promise<RestrictionSteps> {
    const scope = this.#isAdopted ? `, and those of any other stack ${this.#config.environment} with this key` : "";
    const restriction: Restriction = {
      statement: buildDenyDecryptStatement(this.#config),
      isWanted: true,
      policy: this.arn === undefined ? undefined : await this.#readPolicy(),
      texts: {
        lift: "Let administrators decrypt the stack's secrets for the next step",
        apply: `Let only the deploy role decrypt the stack's secrets${scope}`,
      },
      read: () => this.#readPolicy(),
      write: (Policy) => this.#kms.putKeyPolicy({ KeyId: this.arn, PolicyName: "default", Policy }),
    };
    return planRestrictionSteps(restriction, needsAccess);
  }

  async #readPolicy(): Promise<IamPolicyJson> {
    return parseIamPolicyJson((await this.#kms.getKeyPolicy({ KeyId: this.arn, PolicyName: "default" })).Policy);
  }

  /**
   * Creates the key unless it was found, enables its rotation and creates its alias. The alias comes last, so that a
   * key with the alias is known to be complete.
   */
  async #create(): Promise<void> {
    // The KMS key's environment tag gets the value "ENVIRONMENT:bootstrap", which matches no environment, so that no
    // deploy role can administer the key. A deploy role may administer the keys that are tagged with its environment.
    // Omitting the tag would not be enough, because a deploy role may add the tag to a key that lacks it.
    const tags = { ...getBaseTags(this.#config), [ENVIRONMENT_TAG]: `${this.#config.environment}:bootstrap` };
    const Tags = Object.entries(tags).map(([TagKey, TagValue]) => ({ TagKey, TagValue }));
    this.arn ??= (await this.#kms.createKey({ Description: this.description, Tags })).KeyMetadata?.Arn;
    await this.#kms.enableKeyRotation({ KeyId: this.arn });
    await this.#kms.createAlias({ AliasName: this.alias, TargetKeyId: this.arn });
  }

  /**
   * Finds the key that an interrupted `bootstrap` left behind: an enabled key with this key's description and no alias.
   */
  async #findWithoutAlias(): Promise<KeyMetadata | undefined> {
    const client = this.#kms;
    const [keys, aliases] = await Promise.all([
      collectPageItems(paginateListKeys({ client }, {}), (page) => page.Keys),
      collectPageItems(paginateListAliases({ client }, {}), (page) => page.Aliases),
    ]);
    const keysWithoutAlias = keys.filter((key) => !aliases.some(({ TargetKeyId }) => TargetKeyId === key.KeyId));
    for (const { KeyId } of keysWithoutAlias) {
      // Keys that can't be described are skipped, because the policy of an unrelated key may deny even administrators.
      const key = (await client.describeKey({ KeyId }).catch(ignoreMissingOrDenied))?.KeyMetadata;
      if (key?.Description === this.description && key.KeyState === "Enabled") return key;
    }
    return undefined;
  }
}
