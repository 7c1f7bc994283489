/** Evaluates recorded requests with iam-simulate: identity policies, permissions boundary and resource policy together. */
import type { DeployIamPolicies } from "../../cli/setup/deploy-policies";
import type { Plan } from "../../model/plan";
import type { AwsCall, Observer } from "../rigs/drills/moto";
import { listAuthorizedResourceTypes, matchesArnFormat } from "../support/model/deploy-role/authorization-reference";
import {
  type IamDecision,
  type SimulatedPolicyDocument,
  simulatePolicySet,
  simulateSinglePolicy,
} from "../support/model/iam-evaluator";
import { AccountState } from "./account-state";
import { type Authorization, type Context, listAuthorizations } from "./authorizations";
import { listImplied } from "./implied";
import { decodeOperation, type Operation } from "./operation";

export interface Deployment {
  readonly plan: Plan;
  readonly documents: DeployIamPolicies;
}

export interface Findings {
  readonly requests: number;
  /** Such as "s3:HeadBucket". */
  readonly operations: ReadonlySet<string>;
  /** What IAM would deny, and requests that could not be translated. */
  readonly problems: readonly string[];
}

export class Audit {
  readonly state: AccountState;
  /** The IAM actions, in lower case, of all reviewed requests. Implied ones are left out. */
  readonly recorded = new Set<string>();
  deployment: Deployment;
  /** Returns the ARN of the Lambda function whose code sends a role's requests, or undefined for any other caller. */
  findSourceFunction = (role: string): string | undefined => {
    const { plan } = this.deployment;
    if (role === "provisioning") return plan.reconcile.arn;
    return this.#isOfFunction(role) ? plan.reconcile.arn.replace(/reconcile$/, role) : undefined;
  };

  constructor(deployment: Deployment, state = new AccountState(deployment.plan.account.id)) {
    this.deployment = deployment;
    this.state = state;
  }

  /** `role` is "deploy" or a key of the plan's roles. Requests must come in order, because each may change the account. */
  review(role: string, exchanges: readonly Parameters<Observer>[]): Findings {
    const [operations, problems] = [new Set<string>(), new Set<string>()];
    for (const [call, { status, body }] of exchanges) {
      let name = call.action;
      try {
        const operation = decodeOperation(call);
        name = `${operation.service}:${operation.name}`;
        operations.add(name);
        // The provider's AMI lookup sends this with the image's id in place of an instance's, and ignores the error.
        if (name === "ec2:GetInstanceUefiData" && status >= 400) continue;
        const sent = listAuthorizations(operation, String(body), this.state);
        const implied =
          status < 300 ? listImplied(operation, sent[0]?.resource ?? "", this.deployment.plan, this.state) : [];
        for (const { action } of sent) this.recorded.add(action.toLowerCase());
        learnKey(this.state, operation, sent);
        for (const one of [...sent, ...implied]) {
          const decision = this.decide(role, one, operation.region);
          if (decision !== "allowed") problems.add(`${name}: ${one.action} on ${one.resource} is ${decision}`);
        }
        if (!sent.every((one) => this.#passesEndpoint(role, one)))
          problems.add(`${name}: is blocked by the VPC endpoint`);
        if (status < 300) learn(this.state, operation, sent, String(body));
      } catch (error) {
        problems.add(`${name}: ${String(error)}`);
      }
    }
    return { requests: exchanges.length, operations, problems: [...problems] };
  }

  /** Decides a request that has no response yet. Throws if it can't be translated. */
  listDenied(role: string, call: AwsCall): readonly (Authorization & { readonly decision: IamDecision })[] {
    const operation = decodeOperation(call);
    // This call names no instance, and so fails before it is authorized: see `review`.
    if (operation.name === "GetInstanceUefiData" && operation.parameters.get("InstanceId")?.startsWith("ami-"))
      return [];
    const sent = listAuthorizations(operation, "", this.state);
    if (operation.name === "CreateKey") learnKey(this.state, operation, sent);
    const resource = sent[0]?.resource ?? "";
    // Lambda decrypts nothing for a function that doesn't exist. All of Palisade's functions have tags.
    const isAbsent = operation.name === "GetFunction" && Object.keys(this.state.get(resource).tags).length === 0;
    return [...sent, ...(isAbsent ? [] : listImplied(operation, resource, this.deployment.plan, this.state))]
      .map((one) => ({ ...one, decision: this.decide(role, one, operation.region) }))
      .filter(({ decision }) => decision !== "allowed");
  }

  decide(
    role: string,
    { action, resource, context }: Authorization,
    region = this.deployment.plan.account.region,
  ): IamDecision {
    const { plan, documents } = this.deployment;
    const accountId = plan.account.id;
    const principal = `arn:aws:iam::${accountId}:role/${plan.prefix}-${role}`;
    const ofDeployRole = [...documents.policies, ...(documents.inlinePolicy ? [documents.inlinePolicy] : [])];
    const policies = role === "deploy" ? ofDeployRole : plan.roles.find(({ key }) => key === role)?.policies;
    if (policies === undefined) throw new Error(`the plan has no role ${role}`);
    const { tags, boundary } = this.state.get(resource);
    const offered: Context = {
      ...Object.fromEntries(Object.entries(tags).map(([key, value]) => [`aws:ResourceTag/${key}`, value])),
      ...(boundary && { "iam:PermissionsBoundary": boundary }),
      "kms:ResourceAliases": [`alias/${tags["Name"]}`],
      "kms:CallerAccount": accountId,
      ...context,
    };
    const sourceFunction = this.findSourceFunction(role);
    // Tests talk HTTP to moto, but every client uses TLS for AWS' endpoints.
    const global = {
      "aws:PrincipalArn": principal,
      "aws:PrincipalAccount": accountId,
      "aws:PrincipalIsAWSService": "false",
      "aws:RequestedRegion": region,
      "aws:SecureTransport": "true",
      ...(sourceFunction && { "lambda:SourceFunctionArn": sourceFunction }),
    };
    return simulatePolicySet(
      { principal, action, resource, accountId, context: { ...global, ...keepSupported(action, resource, offered) } },
      {
        identity: { Statement: policies.flatMap(({ document }) => document.Statement) },
        boundary: role === "deploy" ? undefined : documents.boundary.document,
        resource: this.#findPolicy(action, resource),
      },
    );
  }

  #findPolicy(action: string, resource: string): SimulatedPolicyDocument | undefined {
    const { storage, secrets, roles, audit } = this.deployment.plan;
    if (action === "sts:AssumeRole") return roles.find(({ arn }) => arn === resource)?.trust;
    const owners = [...storage.buckets, ...storage.replicas.map(({ bucket }) => bucket), audit.topic];
    const secret = [secrets.bundle, ...Object.values(secrets.machineConfigs)].find(({ namePrefix }) =>
      resource.includes(`:secret:${namePrefix}`),
    );
    const owner = action.startsWith("s3:") ? resource.replace(/\/.*/, "") : resource;
    return (secret ?? owners.find(({ arn }) => resource.startsWith(arn)) ?? this.state.get(owner)).policy;
  }

  #isOfFunction(role: string): boolean {
    const { roles } = this.deployment.plan;
    return roles.some(({ key, trust }) => key === role && JSON.stringify(trust).includes("lambda.amazonaws.com"));
  }

  /** Lambda functions reach AWS only through the VPC's endpoints. */
  #passesEndpoint(role: string, { action, resource }: Authorization): boolean {
    const { endpoints, account } = this.deployment.plan;
    if (!this.#isOfFunction(role)) return true;
    const endpoint = [...endpoints.interfaces, { service: "s3", ...endpoints.s3 }].find(({ service }) =>
      action.startsWith(`${service}:`),
    );
    const context = { "aws:PrincipalAccount": account.id, "aws:ResourceAccount": account.id };
    return endpoint !== undefined && simulateSinglePolicy(endpoint.policy, { action, resource, context }) === "allowed";
  }
}

/** Updates the state with a request that has succeeded. */
export function learnFromExchange(state: AccountState, call: AwsCall, response: Buffer): void {
  const operation = decodeOperation(call);
  const sent = listAuthorizations(operation, String(response), state);
  learnKey(state, operation, sent);
  learn(state, operation, sent, String(response));
  state.learnAlias(operation);
  if (operation.name === "PutBucketPolicy")
    state.get(sent[0]?.resource ?? "").policy = JSON.parse(String(call.body)) as SimulatedPolicyDocument;
}

/** Before the decision: a new key's policy already applies to its tags, and KMS rejects one that locks the caller out. */
function learnKey(state: AccountState, { service, parameters }: Operation, sent: readonly Authorization[]): void {
  const policy = parameters.get("Policy");
  if (service === "kms" && policy !== null)
    state.get(sent.at(-1)?.resource ?? "").policy = JSON.parse(policy) as SimulatedPolicyDocument;
}

function learn(state: AccountState, operation: Operation, sent: readonly Authorization[], response: string): void {
  state.learnAssociations(operation, response);
  for (const { action, resource, context } of sent) {
    const known = state.get(resource);
    const boundary = operation.parameters.get("PermissionsBoundary");
    if (boundary !== null) known.boundary = boundary;
    if (!/Tag|Untag/.test(action)) continue;
    const tags = new Map(Object.entries(known.tags));
    for (const key of context["aws:TagKeys"] ?? []) {
      const value = context[`aws:RequestTag/${key}`];
      if (typeof value === "string") tags.set(key, value);
      else tags.delete(key);
    }
    known.tags = Object.fromEntries(tags);
  }
}

/** Only the condition keys that AWS' reference lists for this action and resource type. */
export function keepSupported(action: string, resource: string, context: Context): Context {
  const keys = listAuthorizedResourceTypes(action)
    .filter(({ type }) => type === "*" || matchesArnFormat(resource, action.split(":")[0] ?? "", type))
    .flatMap((type) => type.keys);
  return Object.fromEntries(
    Object.entries(context).filter(([name]) =>
      keys.some((key) => name === key || name.startsWith(`${key}/`) || name.startsWith(`${key}:`)),
    ),
  );
}
