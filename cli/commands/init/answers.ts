/** What `init` must know: from its options, from the caller's AWS settings, or by asking. */

import { visible } from "../../../config/read/visible-text";
import { checkRegion } from "../../../config/schema/regions";
import { createClient } from "../../../operations/aws-client";
import { identifyCaller, requireCaller } from "../../../operations/aws-identity";
import { ExpectedError } from "../../lib/exit";
import { ask } from "../../lib/prompt";
import { withProgress } from "../../lib/terminal";

export interface Questions {
  readonly account?: string;
  readonly region?: string;
  readonly alarmEmail?: string;
  readonly production?: boolean;
  /** Use the caller's AWS settings and credentials. */
  readonly lookUp?: boolean;
  /** Ask no questions. */
  readonly yes: boolean;
}

export interface Answers {
  readonly account: string;
  readonly region: string;
  readonly alarmEmail: string | undefined;
  /** Whether there are valid credentials of this account. */
  readonly isSignedIn: boolean;
  /** Why there are none. That is no error: a project can be written and previewed without them. */
  readonly problems: readonly string[];
}

export function canAsk({ yes }: Questions): boolean {
  return !yes && process.stdin.isTTY === true;
}

export async function gatherAnswers(given: Questions): Promise<Answers> {
  const mayAsk = canAsk(given);
  let { account, region, alarmEmail } = given;
  if (given.lookUp) region ??= await readProfileRegion();
  if (mayAsk) region ??= await ask("Region (such as eu-west-1): ");
  validate(account, region);
  const problems: string[] = [];
  const caller =
    given.lookUp && region !== undefined
      ? await withProgress(
          account === undefined ? identifyCaller({ region }) : requireCaller({ id: account, region }),
        ).catch(({ message }: Error) => void problems.push(message))
      : undefined;
  account ??= caller?.account;
  if (mayAsk) account ??= await ask("AWS account (12 digits): ");
  if (account === undefined || region === undefined) {
    const missing = [...(account === undefined ? ["--account"] : []), ...(region === undefined ? ["--region"] : [])];
    const why = given.yes ? "--yes asks no questions" : "there is no terminal for questions";
    const fix = `add ${missing.join(" and ")}, as in --account 123456789012 --region eu-west-1`;
    throw new ExpectedError([...problems, `init: ${why}; ${fix}`].join("\n"));
  }
  validate(account, region);
  if (mayAsk && given.production) alarmEmail ??= await ask("Email address for alarms: ");
  return { account, region, alarmEmail, isSignedIn: caller !== undefined, problems };
}

function readProfileRegion(): Promise<string | undefined> {
  const { STS } = require("@aws-sdk/client-sts") as typeof import("@aws-sdk/client-sts");
  return createClient(STS)
    .config.region()
    .catch(() => process.env["AWS_DEFAULT_REGION"]);
}

function validate(account: string | undefined, region: string | undefined): void {
  const fault = region === undefined ? undefined : checkRegion(region);
  const problems = [
    account !== undefined &&
      !/^\d{12}$/.test(account) &&
      `--account: must be 12 digits, got ${JSON.stringify(account)}; aws sts get-caller-identity prints yours`,
    fault !== undefined && `--region: ${fault.wrong}, got ${visible(region ?? "")}; ${fault.fix}`,
  ].filter((problem) => problem !== false);
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
}
