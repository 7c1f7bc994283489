/**
 * The `deploy-role` command generates the IAM policies of the role that runs Pulumi, from the resources that the
 * program creates.
 */

import { render } from "../../../config/read/secret-text";
import { visible } from "../../../config/read/visible-text";
import { arnPartition } from "../../../config/schema/regions";
import type { StackConfig } from "../../../config/schema/schema";
import { deployRoleArns } from "../../../model/arns";
import { defined } from "../../../model/defined";
import { type BoundaryPolicy, boundaryPolicy } from "../../../model/deploy-role/boundary";
import { buildPodBoundary } from "../../../model/deploy-role/pod-boundary";
import { DATA_SOURCES, type DeployPolicy, deployPolicies, POLICY_LIMITS } from "../../../model/deploy-role/policies";
import type { StateBackend } from "../../../model/deploy-role/state-grants";
import { buildInlinePolicy } from "../../../model/deploy-role/team-permissions";
import { TYPE_ACTIONS } from "../../../model/deploy-role/type-actions";
import { IAM_LIMITS } from "../../../model/iam/iam-document";
import { spellDocs } from "../../../policy/spelling";
import { describeMissingPermissions } from "../../evaluate/deployment-warnings";
import { recordWithoutIds } from "../../evaluate/program";
import { type LoadedEnvironment, loadEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { type ConfigOption, selectionOf } from "../../lib/options";
import { writePrivateFolder } from "../../lib/private-folder";
import { projectName } from "../../lib/project";
import { waitingSignals } from "../../lib/run-command";
import { formatJson, heading, table, tell } from "../../lib/terminal";

export interface DeployRoleArgs extends ConfigOption {
  readonly stateBucket: string;
  readonly stateKey: string;
  readonly configKey: string;
  readonly json?: true;
  /** The folder into which the command writes one JSON file for each IAM policy. */
  readonly out?: string;
}

/** The IAM policies of an environment's deploy role, and the environment's two permissions boundaries. */
export interface DeployDocuments {
  /** The managed policies to attach to the deploy role. They don't include the boundaries. */
  readonly policies: readonly DeployPolicy[];
  /** The deploy role's inline policy, which grants `account.deployPermissions`. */
  readonly inlinePolicy?: BoundaryPolicy;
  readonly boundary: BoundaryPolicy;
  readonly podBoundary: BoundaryPolicy;
}

/** Records the program offline, and returns every IAM policy that an administrator creates for the environment. */
export async function listDeployDocuments(
  { stackFile, config }: Pick<LoadedEnvironment, "stackFile" | "config">,
  backend: StateBackend,
): Promise<DeployDocuments> {
  // The program is recorded without resource IDs, because the policies depend only on the resources' types.
  const { deployment } = await recordWithoutIds(stackFile);
  const resources = deployment.deployment.resources.filter(({ custom }) => custom);
  const types = resources.map(({ type }) => type).filter((type) => type in TYPE_ACTIONS);
  for (const warning of describeMissingPermissions(config, deployment)) tell(`Warning: ${warning}`);
  if (deployment.reads !== undefined) {
    tell(
      `Not evaluated: whether the deploy role may read ${deployment.reads.join(", ")} (${spellDocs("docs/guides/pulumi.md")}).`,
    );
  }
  return {
    policies: deployPolicies(config, [...types, ...DATA_SOURCES], { project: projectName(), ...backend }),
    ...defined({ inlinePolicy: buildInlinePolicy(config) }),
    boundary: boundaryPolicy(config),
    podBoundary: buildPodBoundary(config),
  };
}

/** Runs the `deploy-role` command, and returns its exit code. */
export async function deployRole(environment: string, args: DeployRoleArgs): Promise<number> {
  const { stackFile, config } = loadEnvironment(selectionOf(environment, args));
  const documents = await listDeployDocuments({ stackFile, config }, backendOf(args, config));
  const { policies, inlinePolicy, boundary, podBoundary } = documents;
  const roles = deployRoleArns(config);
  if (args.out !== undefined) {
    await waitingSignals();
    const files = [...policies, inlinePolicy ?? [], boundary, podBoundary]
      .flat()
      .map(({ name, document }) => [`${name}.json`, formatJson(document)]);
    writePrivateFolder(args.out, Object.fromEntries(files) as Record<string, string>);
  }
  process.stdout.write(
    args.json
      ? formatJson({ trust: { account: config.account.id, roles }, ...documents })
      : told(config, documents, args.out),
  );
  return ExitCode.passed;
}

/** Validates the options `--state-bucket`, `--state-key` and `--config-key`, and returns their values. */
function backendOf(args: DeployRoleArgs, config: StackConfig): StateBackend {
  if (!/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(args.stateBucket)) {
    throw new ExpectedError(
      `--state-bucket: must be the name of an S3 bucket, got ${render(args.stateBucket)}; write only the name, without s3:// and without a folder`,
    );
  }
  const key = (option: string, value: string) => {
    const partition = arnPartition(config.account.region);
    if (new RegExp(`^arn:${partition}:kms:[a-z0-9-]+:\\d{12}:key/[\\w-]+$`).test(value)) return value;
    throw new ExpectedError(
      `${option}: must be the ARN of a KMS key in partition ${partition}, got ${render(value)}; aws kms describe-key --key-id <alias> prints it (IAM policies cannot use an alias)`,
    );
  };
  return {
    bucket: args.stateBucket,
    stateKeyArn: key("--state-key", args.stateKey),
    configKeyArn: key("--config-key", args.configKey),
  };
}

/** Returns a table with the number of statements and characters of each IAM policy. */
function sizes(policies: readonly (DeployPolicy | BoundaryPolicy)[], limit: number = POLICY_LIMITS.characters): string {
  return table(
    [
      { title: "POLICY", width: 48 },
      { title: "STATEMENTS", width: 12 },
      { title: "CHARACTERS", width: 20 },
    ],
    policies.map(({ name, document }) => [
      name,
      String(document.Statement.length),
      `${JSON.stringify(document).length} of ${limit}`,
    ]),
  );
}

function told(
  config: StackConfig,
  { policies, inlinePolicy, boundary, podBoundary }: DeployDocuments,
  out: string | undefined,
): string {
  const roles = deployRoleArns(config);
  const arn = config.account.permissionsBoundaryArn;
  return [
    heading(`Deploy role (${roles.length})`),
    ...roles,
    heading(`Managed policies (${policies.length}; a role can have ${POLICY_LIMITS.perRole})`),
    sizes(policies),
    ...(inlinePolicy ? [heading("Inline policy"), sizes([inlinePolicy], IAM_LIMITS.inline)] : []),
    heading("Permissions boundary of the environment's roles"),
    sizes([boundary]),
    arn ?? "Not used, because account.permissionsBoundaryArn is not set.",
    heading("Permissions boundary of applications' roles"),
    sizes([podBoundary]),
    config.account.podBoundaryArn ?? "Not used, because account.podBoundaryArn is not set.",
    "",
    out === undefined
      ? "To get the documents, use --out <folder> or --json."
      : `Each policy is a file in ${visible(out)}. ${spellDocs("docs/guides/iam.md")} has the next commands.`,
    "",
  ].join("\n");
}
