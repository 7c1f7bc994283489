/** Builds what lets a CI pipeline assume the deploy role with OpenID Connect: a trust statement, and IAM's provider. */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import type { IAM } from "@aws-sdk/client-iam";
import { parse } from "yaml";
import { getAtDottedPath } from "../../config/read/schema-walk";
import { GITHUB_PATTERN, GITLAB_PATTERN, GOVCLOUD_REF_ADVICE, REF_PATTERN } from "../../config/schema/deployers-schema";
import type { StackConfig } from "../../config/schema/schema";
import { buildArn } from "../../model/names";
import { ignoreMissingResource } from "../../operations/aws-error";
import { tryOrUndefined } from "../../pki/attempt";
import { readTextFile } from "../lib/input-text";
import { findDefaultBranch, getPathInRepository } from "../lib/repository";
import { type IamStatementJson, isEquivalentIamJson } from "./iam-documents";
import { type BootstrapStep, planBootstrapStepIfNeeded } from "./step";

const DEPLOY_WORKFLOW = ".github/workflows/palisade-deploy.yml";
const AUDIENCE = "sts.amazonaws.com";
export const GITHUB_ISSUER = "token.actions.githubusercontent.com";
export const GITHUB_REF_KEY = `${GITHUB_ISSUER}:ref`;

type Conditions = Readonly<Record<string, Readonly<Record<string, string | readonly string[]>>>>;

/** The jobs of one GitHub environment, or of one branch in GitLab. */
export interface Pipeline {
  /** The description in `bootstrap`'s plan. */
  readonly name: string;
  /** The URL of the tokens' issuer, without "https://". */
  readonly issuer: string;
  /** The GitHub environment. */
  readonly environment?: string;
  /** The accepted values of the token's claims, other than `ref`. The first subject is in the form that was given. */
  readonly claims: { readonly sub: string | readonly string[]; readonly repository_id?: string };
  /** The branch or tag pattern that was given for GitHub. */
  readonly ref?: string;
  /** The refs of a new statement if none was given. They are missing in GitLab, and where IAM lacks the condition key. */
  readonly defaultRefs?: readonly string[];
  /** What the user must check in the CI system. */
  readonly advice: readonly string[];
}

/**
 * Parses a value of `--trust` or `account.deployers`. Returns undefined unless it names exactly one pipeline. The
 * default refs come from the repository of the project in `folder`, and are `main` without one.
 */
export function parsePipeline(config: StackConfig, value: string, folder?: string): Pipeline | undefined {
  return parseGitHubPipeline(config, value, folder) ?? parseGitLabPipeline(value);
}

/** Says why a pipeline's ref can't be used. Returns undefined if it can, or if none was given. */
export function describeRefProblem({ ref, defaultRefs }: Pipeline): string | undefined {
  if (ref === undefined) return undefined;
  if (defaultRefs === undefined) return GOVCLOUD_REF_ADVICE;
  if (REF_PATTERN.test(ref)) return undefined;
  return "name one branch or tag pattern, such as refs/heads/main or refs/tags/v*, and repeat --trust for more. Pull requests and all branches are not accepted, because nobody has reviewed their code";
}

/**
 * Parses `github:OWNER[@ID]/REPOSITORY[@ID][:ENVIRONMENT][:REF]`. A repository sends its subject either with or without
 * the IDs (docs.github.com/actions/reference/security/oidc). With IDs, both forms are trusted, and the claim
 * `repository_id` keeps out a later owner of the name. The subject of a job in an environment names no branch, so the
 * claim `ref` keeps out other branches and pull requests. AWS has announced both condition keys only for its commercial
 * regions, so elsewhere only the given form is trusted, on every ref.
 */
function parseGitHubPipeline(config: StackConfig, value: string, folder?: string): Pipeline | undefined {
  const [, owner, ownerId, repository, id, environment = config.environment, ref] = GITHUB_PATTERN.exec(value) ?? [];
  if (owner === undefined) return undefined;
  const isCommercial = getProviderArn(config, GITHUB_ISSUER).startsWith("arn:aws:");
  const pipeline = {
    name: `the GitHub environment ${environment} of ${owner}/${repository}`,
    issuer: GITHUB_ISSUER,
    environment,
    ...(ref !== undefined && { ref }),
    ...(isCommercial && { defaultRefs: folder === undefined ? ["refs/heads/main"] : findJobRefs(folder, environment) }),
    advice: [
      isCommercial
        ? "Protect each trusted branch and tag, because whoever can push one can use the role."
        : "Allow only your default branch in that environment, or a pull request can use it.",
    ],
  };
  const byName = `repo:${owner}/${repository}:environment:${environment}`;
  if (id === undefined) {
    const needsIds = "A repository with immutable subjects needs its IDs: github:OWNER@ID/REPOSITORY@ID.";
    return { ...pipeline, claims: { sub: byName }, advice: [...pipeline.advice, needsIds] };
  }
  const byId = `repo:${owner}@${ownerId}/${repository}@${id}:environment:${environment}`;
  return { ...pipeline, claims: isCommercial ? { sub: [byId, byName], repository_id: id } : { sub: byId } };
}

/**
 * Returns the refs on which the jobs of a GitHub environment run: those of the deploy workflow's push trigger, or else
 * the default branch, on which GitHub also runs the drift workflow's schedule. A trigger counts only if `--trust`
 * accepts all its filters, and none has GitHub's operators "!" or "+", which IAM lacks.
 */
function findJobRefs(folder: string, environment: string): readonly string[] {
  const root = join(folder, posix.relative(`/${getPathInRepository(folder)}`, "/"));
  const file = join(root, DEPLOY_WORKFLOW);
  const text = existsSync(file) ? readTextFile(file) : "";
  const workflow: unknown = tryOrUndefined(() => parse(text));
  const listRefs = (key: string, prefix: string): readonly string[] =>
    [getAtDottedPath(workflow, `on.push.${key}`) ?? []].flat().map((name) => `${prefix}${String(name)}`);
  const refs = [...listRefs("branches", "refs/heads/"), ...listRefs("tags", "refs/tags/")];
  const isUsable = refs.length > 0 && refs.every((ref) => REF_PATTERN.test(ref) && !/[!+]/.test(ref));
  return isUsable && !environment.endsWith("-drift") ? refs : [`refs/heads/${findDefaultBranch(folder)}`];
}

/**
 * Parses `gitlab:[https://HOST/]GROUP/PROJECT:BRANCH` (docs.gitlab.com/ci/secrets/id_token_authentication). The branch
 * has no default, because any developer could create a `main` that the project lacks. A group with a dot needs the
 * host, or a host without "https://" would be trusted as a group on gitlab.com, which anybody could register.
 */
function parseGitLabPipeline(value: string): Pipeline | undefined {
  const [, issuer = "gitlab.com", project, branch] = GITLAB_PATTERN.exec(value) ?? [];
  if (project === undefined) return undefined;
  return {
    name: `the branch ${branch} of ${issuer}/${project}`,
    issuer,
    claims: { sub: `project_path:${project}:ref_type:branch:ref:${branch}` },
    advice: ["Protect that branch, because whoever can push to it can use the role."],
  };
}

function getProviderArn(config: StackConfig, issuer: string): string {
  return buildArn(config, "iam", `oidc-provider/${issuer}`, "");
}

/** Returns the trust policy statement that lets a pipeline assume a role from the refs, or from any if there are none. */
export function buildPipelineStatement(
  config: StackConfig,
  { issuer, claims }: Pipeline,
  refs: readonly string[],
): IamStatementJson {
  const entries = Object.entries({ aud: AUDIENCE, ...claims }).map(([claim, value]) => [`${issuer}:${claim}`, value]);
  const statement = {
    Effect: "Allow",
    Action: "sts:AssumeRoleWithWebIdentity",
    Principal: { Federated: getProviderArn(config, issuer) },
    Condition: { StringEquals: Object.fromEntries(entries) },
  };
  return refs.length === 0 ? statement : replaceRefs(statement, refs);
}

/** Returns a statement that accepts only the given refs. Its other conditions stay. */
function replaceRefs(statement: IamStatementJson, refs: readonly string[]): IamStatementJson {
  const { StringEquals = {}, StringLike, ...others } = statement.Condition as Conditions;
  const { [GITHUB_REF_KEY]: _, ...rest } = StringEquals;
  const equals = Object.keys(rest).length > 0 && { StringEquals: rest };
  return { ...statement, Condition: { ...equals, StringLike: { ...StringLike, [GITHUB_REF_KEY]: refs }, ...others } };
}

/** Returns the values that a statement allows for a condition key, or none if it doesn't list any. */
export function listAllowedValues({ Effect, Condition = {} }: IamStatementJson, key: string): readonly string[] {
  const { StringEquals, StringLike } = Condition as Conditions;
  return Effect === "Allow" ? [StringEquals?.[key] ?? StringLike?.[key] ?? []].flat() : [];
}

/** Returns whether there are subjects, and all of them are the pipeline's, with or without GitHub's IDs. */
export function areSubjectsOf({ claims }: Pipeline, subjects: readonly string[]): boolean {
  return (
    subjects.length > 0 && new Set([claims.sub, subjects].flat().map((sub) => sub.replace(/@\d+/g, ""))).size === 1
  );
}

/**
 * Adds pipelines to the statements of a trust policy, and describes each change. The refs that are given for a GitHub
 * environment replace those of its statements. Without any, its refs stay as they are, because the team may deploy from
 * tags, and only an environment that isn't trusted yet gets the default refs.
 */
export function addPipelineTrust(
  config: StackConfig,
  current: readonly IamStatementJson[],
  pipelines: readonly Pipeline[],
): {
  readonly statements: readonly IamStatementJson[];
  readonly changes: readonly Pick<Pipeline, "name" | "advice">[];
} {
  let statements = current;
  const changes = pipelines.flatMap((pipeline) => {
    const { name, issuer, claims, defaultRefs = [] } = pipeline;
    const listSubjects = (statement: IamStatementJson) => listAllowedValues(statement, `${issuer}:sub`);
    const own = statements.filter((statement) => areSubjectsOf(pipeline, listSubjects(statement)));
    const ownRefs = own.map((statement) => listAllowedValues(statement, GITHUB_REF_KEY));
    const trusted = ownRefs.some((refs) => refs.length === 0) ? [] : [...new Set(ownRefs.flat())];
    const same = pipelines.filter((other) => areSubjectsOf(pipeline, [other.claims.sub].flat()));
    const given = [...new Set(same.flatMap(({ ref }) => ref ?? []))];
    const refs = given.length > 0 ? given : own.length > 0 ? trusted : defaultRefs;
    const isTrusted = own.some(
      (statement) =>
        listSubjects(statement).includes([claims.sub].flat()[0] ?? "") &&
        listAllowedValues(statement, `${issuer}:aud`).includes(AUDIENCE),
    );
    const before = statements;
    statements = [
      ...before.map((one) => (given.length > 0 && own.includes(one) ? replaceRefs(one, given) : one)),
      ...(isTrusted ? [] : [buildPipelineStatement(config, pipeline, refs)]),
    ];
    if (isEquivalentIamJson(before, statements)) return [];
    const notes = [
      own.length > 0 &&
        given.length > 0 &&
        `Until now, ${name} was trusted on ${trusted.join(" and ") || "every ref"}.`,
      given.length === 0 &&
        refs.length > 0 &&
        "For another branch or for tags, end the value with a ref, such as :refs/tags/v*.",
    ].filter((note) => note !== false);
    return {
      name: refs.length > 0 ? `${name} on ${refs.join(" and ")}` : name,
      advice: [...notes, ...pipeline.advice],
    };
  });
  return { statements, changes };
}

/**
 * Returns the step that creates an issuer's OIDC provider, or adds the audience to it. An account has one provider for
 * each issuer, which other roles may use, so nothing is removed from it. IAM looks up the thumbprint itself.
 */
export async function planOidcProviderSteps(
  iam: IAM,
  config: StackConfig,
  issuer: string,
): Promise<readonly BootstrapStep[]> {
  const target = { OpenIDConnectProviderArn: getProviderArn(config, issuer) };
  const provider = await iam.getOpenIDConnectProvider(target).catch(ignoreMissingResource);
  if (provider === undefined) {
    const run = () => iam.createOpenIDConnectProvider({ Url: `https://${issuer}`, ClientIDList: [AUDIENCE] });
    return [{ text: `Create the OIDC provider ${issuer}`, run }];
  }
  return planBootstrapStepIfNeeded(
    !provider.ClientIDList?.includes(AUDIENCE),
    `Add the audience ${AUDIENCE} to the OIDC provider ${issuer}`,
    () => iam.addClientIDToOpenIDConnectProvider({ ...target, ClientID: AUDIENCE }),
  );
}
