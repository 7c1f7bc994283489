/**
 * Collects the account, region and alarm address for `init`: from its options, from the caller's AWS settings, or by
 * prompting.
 */

import { escapeControlCharacters } from "../../../config/read/visible-text";
import { validateRegionName } from "../../../config/schema/regions";
import { createClient } from "../../../operations/aws-client";
import { type CallerIdentity, identifyCaller, requireCallerInAccount } from "../../../operations/aws-identity";
import { ExpectedError } from "../../lib/exit";
import { promptUser } from "../../lib/prompt";
import { withProgress } from "../../lib/terminal";
import { chooseBackupRegion, findOptInBackupRegion } from "../../stack-file/defaults";

/** The options of `init` that answer its questions in advance, or that control how it gets the answers. */
export interface InitPromptOptions {
  readonly account?: string;
  readonly region?: string;
  readonly alarmEmail?: string;
  readonly production?: boolean;
  /** True if `init` may use the caller's AWS settings and credentials. `--offline` turns this off. */
  readonly lookUp?: boolean;
  /** True if `init` must not prompt (`--yes`). */
  readonly yes: boolean;
}

/** The account, region and alarm address that `init` has collected, and whether it can call AWS. */
export interface InitAnswers {
  readonly account: string;
  readonly region: string;
  readonly alarmEmail: string | undefined;
  /** The caller, or undefined if it has no valid AWS credentials for this account. */
  readonly caller: CallerIdentity | undefined;
  /**
   * The reasons why the caller isn't signed in. They aren't errors, because a project can be written and previewed
   * without credentials.
   */
  readonly problems: readonly string[];
}

export function canPromptUser({ yes }: InitPromptOptions): boolean {
  return !yes && process.stdin.isTTY === true;
}

/**
 * Completes and validates the answers that the options give. Throws `ExpectedError` if the account or region is
 * invalid, or is missing and can't be prompted for.
 */
export async function collectInitAnswers(given: InitPromptOptions): Promise<InitAnswers> {
  const mayAsk = canPromptUser(given);
  let { account, region, alarmEmail } = given;
  if (given.lookUp) region ??= await readProfileRegion();
  if (mayAsk) region ??= await promptUser("Region (such as eu-west-1): ");
  validateAccountAndRegion(account, region);
  const problems: string[] = [];
  let caller: CallerIdentity | undefined;
  if (given.lookUp && region !== undefined) {
    const request =
      account === undefined ? identifyCaller({ region }) : requireCallerInAccount({ id: account, region });
    caller = await withProgress(request).catch(({ message }: Error) => {
      problems.push(message);
      return undefined;
    });
  }
  account ??= caller?.account;
  if (mayAsk) account ??= await promptUser("AWS account (12 digits): ");
  if (account === undefined || region === undefined) {
    const missing = [...(account === undefined ? ["--account"] : []), ...(region === undefined ? ["--region"] : [])];
    const why = given.yes ? "--yes asks no questions" : "there is no terminal for questions";
    const fix = `add ${missing.join(" and ")}, as in --account 123456789012 --region eu-west-1`;
    throw new ExpectedError([...problems, `init: ${why}; ${fix}`].join("\n"));
  }
  validateAccountAndRegion(account, region);
  if (mayAsk && given.production) alarmEmail ??= await promptUser("Email address for alarms: ");
  return { account, region, alarmEmail, caller, problems };
}

/**
 * Returns the region for a production environment's backups if the options name none. Only the user may choose one
 * abroad, so this asks, or throws `ExpectedError`.
 */
export async function collectBackupRegion(given: InitPromptOptions, home: string): Promise<string> {
  const chosen = chooseBackupRegion(home);
  if (chosen !== undefined) return chosen;
  const optIn = findOptInBackupRegion(home);
  const hint = optIn === undefined ? "it may be abroad" : `${optIn} is in the same country, but must be enabled`;
  const answer = canPromptUser(given) ? await promptUser(`Region for backups (${hint}): `) : "";
  if (answer !== "") return answer;
  const elsewhere = "add --backup-region with a region in which your data may be stored";
  throw new ExpectedError(
    `--backup-region: is needed for ${home}, because init sends no backups to another country by itself, so nothing was written`,
    {
      next:
        optIn === undefined
          ? elsewhere
          : `to stay in the country, enable ${optIn} in the account, and add --backup-region ${optIn}. Otherwise, ${elsewhere}`,
    },
  );
}

function readProfileRegion(): Promise<string | undefined> {
  const { STS } = require("@aws-sdk/client-sts") as typeof import("@aws-sdk/client-sts");
  return createClient(STS)
    .config.region()
    .catch(() => process.env["AWS_DEFAULT_REGION"]);
}

function validateAccountAndRegion(account: string | undefined, region: string | undefined): void {
  const fault = region === undefined ? undefined : validateRegionName(region);
  const problems = [
    account !== undefined &&
      !/^\d{12}$/.test(account) &&
      `--account: must be 12 digits, got ${JSON.stringify(account)}; aws sts get-caller-identity prints yours`,
    fault !== undefined && `--region: ${fault.wrong}, got ${escapeControlCharacters(region ?? "")}; ${fault.fix}`,
  ].filter((problem) => problem !== false);
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
}
