/**
 * The `bootstrap` command creates what must exist before `pulumi up`, and keeps it up to date: the state bucket, two
 * KMS keys, the deploy role and the Pulumi stack.
 */

import { render } from "../../../config/read/secret-text";
import type { StackConfig } from "../../../config/schema/schema";
import { deployRoleArns } from "../../../model/arns";
import { buildInlinePolicy } from "../../../model/deploy-role/team-permissions";
import { AwsError, retryUntilVisible } from "../../../operations/aws-error";
import { requireCaller } from "../../../operations/aws-identity";
import { messageOf } from "../../../operations/step-error";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { loadEnvironment, loadStackText } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { confirm } from "../../lib/prompt";
import { cleanUpOnSignal } from "../../lib/run-command";
import { formatJson, progress, tell, withProgress } from "../../lib/terminal";
import { resolveMarks } from "../init/lookups";
import { formatValue, pinValues } from "../init/marks";
import { requirePulumi } from "../up/pulumi";
import { Backend } from "./backend";
import { describeForeignBoundaries } from "./boundaries";
import {
  buildBucketStatements,
  buildDecryptionLimit,
  buildTrustStatement,
  type ManagedPolicy,
  preparePolicies,
  toDocument,
} from "./documents";
import { findPrincipal, planIam } from "./iam";
import { StackText } from "./stack-text";
import type { Step } from "./step";
import { surveyBackend } from "./survey";

export interface BootstrapOptions {
  readonly trust?: readonly string[];
  readonly alarmEmail?: string;
  readonly skipIam?: true;
  readonly print?: true;
  readonly yes?: true;
}

/**
 * Runs the `bootstrap` command: lists the necessary changes, asks for confirmation and applies them. Returns the exit
 * code.
 */
export async function bootstrap(environment: string, options: BootstrapOptions): Promise<number> {
  const named = checkPrincipals(options.trust ?? []);
  const written = loadEnvironment({ environment }).config;
  const file = new StackText(environment);
  const caller = await withProgress(requireCaller(written.account));
  tell(`Looking at ${environment} (account ${caller.account}, ${written.account.region}) as ${caller.name}`);
  const { values, problems } = await withProgress(resolveMarks(file.text, written, options.alarmEmail));
  if (problems.length > 0) throw new ExpectedError([...problems, "Nothing was changed."].join("\n"));
  const text = pinValues(file.text, values);
  const loaded = loadStackText(file.name, environment, text);
  const { config } = loaded;
  if (options.alarmEmail !== undefined && !config.logs.alarmEmails.includes(options.alarmEmail)) {
    throw new ExpectedError(
      `--alarm-email: only replaces an unverified address; edit logs.alarmEmails in ${file.name}`,
    );
  }
  const backend = new Backend(config);
  const survey = await withProgress(surveyBackend(loaded, backend, file));
  const { stateKey, configKey } = survey;
  const iamSteps: Step[] = [];
  if (!options.skipIam) {
    progress("Deriving the IAM policies from the program");
    const renderPolicies = await preparePolicies(loaded, backend.bucket.Bucket);
    const listPolicies = () => renderPolicies(stateKey.arn, configKey.arn);
    const findDefault = async () => [await findPrincipal(config, caller)];
    if (options.print) {
      const isFinal = stateKey.arn !== undefined && configKey.arn !== undefined;
      tell(
        isFinal
          ? "Nothing was changed."
          : "The keys' ids are placeholders. Run bootstrap with --skip-iam, then print again.",
      );
      printDocuments(config, backend, listPolicies(), named.length > 0 ? named : await findDefault());
      return ExitCode.passed;
    }
    iamSteps.push(...(await withProgress(planIam(config, listPolicies, { named, findDefault }))));
  }
  if (!survey.hasStack) await requirePulumi();
  const edits = [
    ...[...values].map(([key, value]) => `${key}: ${formatValue(value)}`),
    ...(file.secrets.secretsprovider === undefined ? ["secretsprovider"] : []),
  ];
  const save = async () => file.save(text, survey.secretsProvider);
  const steps = [
    // The stack file is written first. Pulumi creates the stack before it saves the secrets provider, and would ask for
    // a passphrase if the file named no provider.
    ...(edits.length > 0 ? [{ text: `Write into ${file.name}`, details: edits, run: save }] : []),
    ...survey.steps,
    ...iamSteps,
  ];
  if (config.account.permissionsBoundaryArn === undefined) {
    tell(
      `account.permissionsBoundaryArn is not set, so the deploy role can become an administrator (${spellDocs("docs/guides/iam.md")}).`,
    );
  }
  if (steps.length > 0) {
    showPlan(steps);
    if (iamSteps.some(({ text }) => text.startsWith("Update"))) {
      tell("If your change removes resources, run up first: deleting them needs the old permissions.");
    }
    if (!options.yes) await confirm(environment);
    await runSteps(steps);
  }
  const next = options.skipIam
    ? spellCommand("bootstrap", environment, "--print")
    : spellCommand("doctor", environment);
  const summary = steps.length > 0 ? `Done. Commit any change of ${file.name}.` : "Nothing to change.";
  process.stdout.write(`${summary}\nBackend: ${backend.url}\nNext: ${next}\n`);
  return ExitCode.passed;
}

/** Validates that each value of `--trust` is the ARN of an IAM user or role, and returns them without duplicates. */
function checkPrincipals(principals: readonly string[]): readonly string[] {
  const problems = principals
    .filter((arn) => !/^arn:aws(?:-us-gov)?:iam::\d{12}:(?:user|role)\/[\w+=,.@/-]+$/.test(arn))
    .map((arn) => `--trust: must be the ARN of an IAM user or role, got ${render(arn)}; aws iam get-role prints one`);
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  return [...new Set(principals)];
}

/** Prints the IAM, bucket and key policy documents as JSON, for `--print`. */
function printDocuments(
  config: StackConfig,
  { bucket }: Backend,
  policies: readonly ManagedPolicy[],
  trusted: readonly string[],
): void {
  const documents = {
    roles: deployRoleArns(config),
    trustPolicy: toDocument(trusted.map((principal) => buildTrustStatement(config, principal))),
    permissionsBoundary: config.account.deployBoundaryArn,
    policies,
    inlinePolicy: buildInlinePolicy(config),
    foreignBoundaries: describeForeignBoundaries(config, policies),
    bucketPolicy: toDocument(buildBucketStatements(config, bucket.Bucket)),
    configKeyStatement: buildDecryptionLimit(config),
  };
  process.stdout.write(formatJson(documents));
}

function showPlan(steps: readonly Step[]): void {
  for (const line of ["", "This will:"]) tell(line);
  for (const [index, { text, details = [] }] of steps.entries()) {
    tell(text, `${index + 1}. `.padStart(6));
    for (const detail of details) tell(detail, " ".repeat(8));
  }
  tell("");
}

const RESUME = "Not finished. Run the same command again: it continues from here.";

/**
 * Runs the steps in order. A step that fails because AWS doesn't show an earlier change yet, or is still applying one,
 * is retried for up to 60 seconds.
 */
async function runSteps(steps: readonly Step[]): Promise<void> {
  const cancel = cleanUpOnSignal(async () => tell(RESUME));
  const isEarly = (error: unknown) =>
    error instanceof AwsError &&
    (error.kind === "missing" || /OperationAborted|ConcurrentModification/.test(error.code));
  try {
    for (const [index, { text, run }] of steps.entries()) {
      tell(text, `[${index + 1}/${steps.length}] `);
      await withProgress(retryUntilVisible(run, isEarly, 60));
    }
  } catch (error) {
    throw new ExpectedError(`${messageOf(error)}\n${RESUME}`);
  } finally {
    cancel();
  }
}
