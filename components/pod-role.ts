import * as iam from "@pulumi/aws/iam";
import * as pulumi from "@pulumi/pulumi";
import { defined } from "../model/defined";
import { findUncovered, type PodBoundary } from "../model/deploy-role/pod-boundary";
import { IAM_LIMITS, measurePolicy } from "../model/iam/iam-document";
import { AWS_ROLE } from "../model/kubernetes/admission";
import { type PodIdentity, podIdentityFor } from "../model/kubernetes/aws-identity";
import { OURS } from "../model/kubernetes/object";
import { makeObjects } from "./add-ons/add-ons";
import type { ApplicationHome } from "./application-home";
import { Component, tagged } from "./component";

export interface PodRoleArgs {
  /** What `deploy()` returned. */
  readonly cluster: ApplicationHome;
  /** Namespace of the pods. It must exist: name its component in `dependsOn`. */
  readonly namespace: string;
  /** Service account that the component makes, and that the pods name. */
  readonly serviceAccount: string;
  /** What the role may do: a policy document of IAM, as an object or as JSON. */
  readonly policy: pulumi.Input<string> | pulumi.Input<object>;
}

/** An AWS role for the pods of one service account. The name is part of the role's. */
export class PodRole extends Component {
  readonly roleArn: string;
  /** What pods need to use the role, for clusters whose API server doesn't add it. */
  readonly identity: PodIdentity;

  constructor(name: string, args: PodRoleArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:kubernetes:PodRole", name, opts);
    const { cluster, namespace, serviceAccount, policy } = args;
    const { addsRoles, permissionsBoundary, region, roleArn, rolePrefix, tags, trust } = cluster.applications;
    const roleName = `${rolePrefix}${name}`;
    if (roleName.length > IAM_LIMITS.roleName) {
      throw new pulumi.RunError(
        `PodRole ${name}: IAM allows role names of ${IAM_LIMITS.roleName} characters, got ${roleName}; use a name of at most ${IAM_LIMITS.roleName - rolePrefix.length}`,
      );
    }
    // The shared boundary only causes a warning, because an administrator may have extended it in IAM.
    if (isPlain(policy) && cluster.applications.knownBoundary?.isShared !== true) {
      const problem = findProblem(toJson(policy), false, cluster.applications);
      if (problem !== undefined) throw new pulumi.RunError(`PodRole ${name}: ${problem}`);
    }
    const inAws = this.child({ provider: cluster.aws });
    const role = new iam.Role(
      name,
      {
        name: roleName,
        description: `Pods of ${serviceAccount} in ${namespace}`,
        assumeRolePolicy: JSON.stringify(trust(namespace, serviceAccount)),
        ...defined({ permissionsBoundary }),
        tags: tagged(tags, roleName),
      },
      inAws,
    );
    const document = pulumi.output<string | object>(policy);
    new iam.RolePolicy(
      name,
      {
        name: "permissions",
        role: role.name,
        policy: document.apply(async (given) => {
          const problem = findProblem(toJson(given), await pulumi.isSecret(document), cluster.applications);
          // An error from here would reach the user wrapped in a stack trace.
          if (problem !== undefined) await pulumi.log.warn(`PodRole ${name}: ${problem}`);
          return toJson(given);
        }),
      },
      inAws,
    );
    this.roleArn = roleArn(roleName);
    this.identity = podIdentityFor(this.roleArn, region);
    const metadata = { name: serviceAccount, namespace, labels: OURS };
    makeObjects(
      name,
      [
        // Its token for AWS is of its own kind. Only programs that call the Kubernetes API need another.
        { apiVersion: "v1", kind: "ServiceAccount", metadata, automountServiceAccountToken: false },
        ...(addsRoles
          ? [
              {
                apiVersion: "v1",
                kind: "ConfigMap",
                metadata: { ...metadata, name: `aws-role-${serviceAccount}`, labels: { ...OURS, ...AWS_ROLE } },
                data: { serviceAccount, roleArn: this.roleArn, region },
              },
            ]
          : []),
      ],
      this.child({ ...cluster.kubernetes }),
    );
    this.registerOutputs({ roleArn: this.roleArn });
  }
}

function toJson(policy: string | object): string {
  return typeof policy === "string" ? policy : JSON.stringify(policy);
}

function isPlain(value: unknown): boolean {
  if (pulumi.Output.isInstance(value) || value instanceof Promise) return false;
  return typeof value !== "object" || value === null || Object.values(value).every(isPlain);
}

/** IAM accepts a policy that exceeds the role's boundary, and only denies the pod's calls. */
function findProblem(text: string, isSecret: boolean, { knownBoundary }: PodBoundary): string | undefined {
  const size = measurePolicy(text);
  if (size > IAM_LIMITS.inline)
    return `IAM allows a policy of ${IAM_LIMITS.inline} characters, got ${size}; combine resources with *`;
  if (knownBoundary === undefined) return undefined;
  let policy: unknown;
  try {
    policy = JSON.parse(text);
  } catch {
    return "its policy is not valid JSON; pass the document as an object";
  }
  const uncovered = findUncovered(policy, knownBoundary);
  if (uncovered.length === 0) return undefined;
  const what = isSecret ? "all of its secret policy" : uncovered.join(", ");
  const first = knownBoundary.isShared ? "set account.podBoundaryArn, " : "";
  return `the boundary ${knownBoundary.name} does not allow ${what}; ${first}add that to account.podPermissions and update the boundary (docs/guides/iam.md)`;
}
