/**
 * Translates between the entries of `account.deployers` and the statements of a trust policy. An entry stands for a
 * statement only if `bootstrap` would write that statement for it, so the list never hides a condition or a wildcard.
 */
import { findDeployerFault, isIamPrincipal } from "../../config/schema/deployers-schema";
import type { StackConfig } from "../../config/schema/schema";
import { ASSUME_ROLE_ACTIONS } from "../../model/iam/iam-document";
import { buildTrustStatement, type IamStatementJson, isEquivalentIamJson } from "./iam-documents";
import { buildPipelineStatement, GITHUB_ISSUER, GITHUB_REF_KEY, listAllowedValues, parsePipeline } from "./pipelines";

/** Returns the statement for one IAM principal, or for the entries of one pipeline, which differ only in their refs. */
function buildStatement(config: StackConfig, entries: readonly string[]): IamStatementJson {
  const pipelines = entries.flatMap((entry) => parsePipeline(config, entry) ?? []);
  const refs = pipelines.flatMap(({ ref }) => ref ?? []);
  const [pipeline] = pipelines;
  return pipeline ? buildPipelineStatement(config, pipeline, refs) : buildTrustStatement(config, entries[0] ?? "");
}

/** Returns the entries that a statement stands for, or none if the list can't express all of it. */
export function readDeployers(config: StackConfig, { Sid: _, ...statement }: IamStatementJson): readonly string[] {
  const { AWS = [], ...others } = (statement.Principal ?? {}) as {
    readonly AWS?: string | string[];
    readonly Federated?: unknown;
  };
  const isValid = (entry: string): boolean => findDeployerFault(entry, config.account) === undefined;
  if (others.Federated !== undefined) {
    const entries = namePipelineEntries(statement, String(others.Federated).replace(/.*:oidc-provider\//, ""));
    const isExact =
      entries.every((entry) => parsePipeline(config, entry) !== undefined && isValid(entry)) &&
      isEquivalentIamJson(statement, buildStatement(config, entries));
    return isExact ? entries : [];
  }
  // sts:SetSourceIdentity lets nobody else in, so a statement without it stands for the same entries.
  const Action = isEquivalentIamJson(statement.Action, "sts:AssumeRole") ? ASSUME_ROLE_ACTIONS : statement.Action;
  const { ArnLike } = (statement.Condition ?? {}) as { readonly ArnLike?: Readonly<Record<string, unknown>> };
  const pattern = ArnLike?.["aws:PrincipalArn"];
  const entries = [AWS].flat().map((principal) => {
    const entry = pattern === undefined ? principal : String(pattern);
    const single = { ...statement, Action, Principal: { ...others, AWS: principal } };
    const isExact =
      isIamPrincipal(entry) && isValid(entry) && isEquivalentIamJson(single, buildTrustStatement(config, entry));
    return isExact ? entry : undefined;
  });
  return entries.every((entry) => entry !== undefined) ? entries : [];
}

/** Returns the entries that a pipeline's statement stands for if `bootstrap` has written it. The caller checks that. */
function namePipelineEntries(statement: IamStatementJson, issuer: string): readonly string[] {
  const subjects = listAllowedValues(statement, `${issuer}:sub`);
  const subject = subjects.find((one) => one.includes("@")) ?? subjects[0] ?? "";
  if (issuer !== GITHUB_ISSUER) {
    const host = issuer === "gitlab.com" && !/^[^/]*\./.test(subject) ? "" : `https://${issuer}/`;
    return [subject.replace(/^project_path:(.+):ref_type:branch:ref:/, `gitlab:${host}$1:`)];
  }
  const pipeline = subject.replace(/^repo:(.+):environment:/, "github:$1:");
  const refs = listAllowedValues(statement, GITHUB_REF_KEY);
  return refs.length === 0 ? [pipeline] : refs.map((ref) => `${pipeline}:${ref}`);
}

/** Returns the entries that a trust policy stands for, each once. */
export function listDeployers(config: StackConfig, statements: readonly IamStatementJson[]): readonly string[] {
  return [...new Set(statements.flatMap((statement) => readDeployers(config, statement)))];
}

/** Returns an entry as `readDeployers` spells it, so that two entries for the same access are equal. */
export function normalizeDeployer(config: StackConfig, entry: string): string {
  return readDeployers(config, buildStatement(config, [entry]))[0] ?? entry;
}

/**
 * Returns a trust policy that stands for exactly the given entries. The statements that the list can't express stay as
 * they are, and the others keep their place and their ID.
 */
export function applyDeployers(
  config: StackConfig,
  statements: readonly IamStatementJson[],
  entries: readonly string[],
): readonly IamStatementJson[] {
  const wanted = [...new Set(entries.map((entry) => normalizeDeployer(config, entry)))];
  const removeRef = (entry: string): string => entry.replace(/^(github:.*):refs\/.*/, "$1");
  const listWithAllRefs = (entry: string): readonly string[] =>
    wanted.filter((other) => removeRef(other) === removeRef(entry));
  const result = statements.flatMap((statement): readonly IamStatementJson[] => {
    const own = readDeployers(config, statement);
    const rest = [...new Set(own.flatMap(listWithAllRefs))];
    if (isEquivalentIamJson(own, rest)) return [statement];
    if (rest.length === 0) return [];
    if (rest.every(isIamPrincipal)) return [{ ...statement, Principal: { AWS: rest } }];
    return [{ ...statement, Condition: buildStatement(config, rest).Condition }];
  });
  for (const entry of wanted)
    if (!listDeployers(config, result).includes(entry)) result.push(buildStatement(config, listWithAllRefs(entry)));
  return result;
}

/** Lets the given IAM principals assume the role also with a source identity. */
export function allowSourceIdentity(
  config: StackConfig,
  statements: readonly IamStatementJson[],
  entries: readonly string[],
): readonly IamStatementJson[] {
  const principals = entries.filter(isIamPrincipal).map((entry) => normalizeDeployer(config, entry));
  return statements.map((statement) =>
    readDeployers(config, statement).some((entry) => principals.includes(entry))
      ? { ...statement, Action: ASSUME_ROLE_ACTIONS }
      : statement,
  );
}
