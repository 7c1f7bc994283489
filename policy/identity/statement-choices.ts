/** Describes what a statement of an IAM policy grants, for the choices behind findings. */
import type { ChoiceArgs } from "../definition";
import type { ResourceValue } from "../stack/value";
import { appliesToAnyPrincipal, type ParsedIamCondition, type ParsedIamStatement } from "./iam";

/**
 * Matches the condition keys whose values a grant covers. The values of other keys are left out, because some are
 * secrets, such as those of `sts:ExternalId` and `aws:Referer`.
 */
const PUBLIC_CONDITION_KEYS =
  /^(?:aws:(?:principal(?!tag)|source(?!identity)|resource(?!tag)|securetransport|multifactor|currenttime)|kms:(?:calleraccount|viaservice|grant)|s3:prefix)|:(?:sub|aud)$/;

/**
 * Returns one choice for each action that a statement allows a caller, so that removing an action keeps a suppression
 * valid.
 *
 * @param others The policy's statements. The grant covers those with Deny, because removing one can widen it.
 */
export function listStatementChoices(
  statement: ParsedIamStatement,
  caller: string,
  others: readonly ParsedIamStatement[] = [],
): readonly ChoiceArgs[] {
  const denials = others
    .filter(({ effect }) => effect === "Deny")
    .map((denial) => ({
      ...describeScope(denial),
      actions: denial.actions,
      allBut: denial.allBut,
      callers: denial.principals.length,
    }));
  const scope = { ...describeScope(statement), caller, denials };
  if (statement.allBut)
    return [{ field: "statement", grant: { ...scope, allBut: statement.actions }, detail: `NotAction for ${caller}` }];
  return statement.actions.map((action) => ({
    field: "statement",
    grant: { ...scope, action: action.toLowerCase() },
    detail: `${action} for ${caller}`,
  }));
}

/**
 * Returns the choice of a statement that allows its actions on too many resources.
 *
 * @param resources The patterns that are too wide. The statement's other resources may have generated names.
 */
export function describeBroadStatement(statement: ParsedIamStatement, resources: readonly string[]): ChoiceArgs {
  const { actions, allBut, allResourcesBut, conditions } = statement;
  return {
    field: "statement",
    grant: { actions, allBut, resources, allResourcesBut, conditions: conditions.map(describeCondition) },
  };
}

/**
 * Returns the conditions of a statement, and which objects of a bucket it covers. The rest of its `Resource` is the
 * resource that has the policy, whose name may be generated.
 */
function describeScope(statement: ParsedIamStatement): Readonly<Record<string, ResourceValue>> {
  const { resources, allResourcesBut, conditions } = statement;
  const objects = resources.map((arn) => /^arn:[^:]*:s3:::[^/*]*(.*)$/s.exec(arn)?.[1] ?? (arn === "*" ? arn : ""));
  return {
    objects,
    allResourcesBut,
    isForAnybody: appliesToAnyPrincipal(statement),
    conditions: conditions.map(describeCondition),
  };
}

function describeCondition({ operator, key, values }: ParsedIamCondition): ResourceValue {
  const count = values.length;
  if (!PUBLIC_CONDITION_KEYS.test(key))
    return { operator, key, count, hasWildcard: values.some((value) => /[*?]/.test(value)) };
  // One source resource is identified by its service and account, because its name may be generated.
  const describe = (value: string): string =>
    key === "aws:sourcearn" && !/[*?]/.test(value) ? value.split(":").slice(0, 5).join(":") : value;
  return { operator, key, count, values: values.map(describe) };
}
