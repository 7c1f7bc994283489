import * as iam from "@pulumi/aws/iam";
import type * as pulumi from "@pulumi/pulumi";
import type { IamRoleShortName } from "../../model/arns";
import type { RolePlan } from "../../model/iam/roles";
import { omitUndefined } from "../../model/optional-properties";
import type { Plan } from "../../model/plan";
import { Component, tagged } from "../component";

export interface RolesArgs {
  /** The plans of the IAM roles, from `plan.roles`. */
  readonly roles: readonly RolePlan[];
  /** Suffix of the environment's own Auto Scaling service-linked role. */
  readonly autoscalingRoleSuffix: string;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
  /**
   * Whether to set Pulumi's `protect` option on the service-linked role. The role must not be deleted and recreated,
   * because a KMS key policy that names the deleted role doesn't apply to a new role of the same name.
   */
  readonly protect: boolean;
}

/**
 * The environment's IAM roles with their inline policies, its instance profiles, and its Auto Scaling service-linked
 * role.
 */
export class Roles extends Component {
  /** ARNs of the IAM roles, by key. Roles that aren't in the plan have no entry. */
  readonly arns: Readonly<Partial<Record<IamRoleShortName, pulumi.Output<string>>>>;
  /** Names of the instance profiles, by role key. Only the roles that EC2 instances use have one. */
  readonly instanceProfileNames: Readonly<Partial<Record<IamRoleShortName, pulumi.Output<string>>>>;
  /**
   * The inline IAM policies of each role, for `dependsOn`. They must exist before the role is passed to a service that
   * checks its permissions.
   */
  readonly policies: Readonly<Partial<Record<IamRoleShortName, readonly pulumi.Resource[]>>>;
  /** The environment's own Auto Scaling service-linked role. */
  readonly autoscalingServiceRole: iam.ServiceLinkedRole;

  constructor(name: string, args: RolesArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Roles", name, opts);
    const arns: Partial<Record<IamRoleShortName, pulumi.Output<string>>> = {};
    const profiles: Partial<Record<IamRoleShortName, pulumi.Output<string>>> = {};
    const policies: Partial<Record<IamRoleShortName, readonly pulumi.Resource[]>> = {};
    for (const plan of args.roles) {
      const tags = tagged(args.tags, plan.name, { "palisade:role": plan.key });
      const role = new iam.Role(`${name}-${plan.key}`, roleArgs(plan, tags), this.child());
      arns[plan.key] = role.arn;
      policies[plan.key] = plan.policies.map((policy) => this.createInlinePolicy(plan, policy, role));
      if (plan.instanceProfile !== undefined) {
        const inputs = { name: plan.instanceProfile, role: role.name, tags };
        profiles[plan.key] = new iam.InstanceProfile(`${name}-${plan.key}`, inputs, this.child()).name;
      }
    }
    this.arns = arns;
    this.instanceProfileNames = profiles;
    this.policies = policies;
    this.autoscalingServiceRole = new iam.ServiceLinkedRole(
      `${name}-autoscaling`,
      {
        awsServiceName: "autoscaling.amazonaws.com",
        customSuffix: args.autoscalingRoleSuffix,
        description: `Auto Scaling of ${args.autoscalingRoleSuffix}`,
        tags: tagged(args.tags, `AWSServiceRoleForAutoScaling_${args.autoscalingRoleSuffix}`),
      },
      this.child({ protect: args.protect }),
    );
    this.registerOutputs({
      arns: this.arns,
      instanceProfileNames: this.instanceProfileNames,
      autoscalingServiceRole: this.autoscalingServiceRole.arn,
    });
  }

  private createInlinePolicy(plan: RolePlan, policy: RolePlan["policies"][number], role: iam.Role): iam.RolePolicy {
    return new iam.RolePolicy(
      `${this.name}-${plan.key}-${policy.name}`,
      { name: policy.name, role: role.name, policy: JSON.stringify(policy.document) },
      this.child(),
    );
  }
}

/** Returns the `iam.Role` inputs for a planned role. */
export function roleArgs(plan: RolePlan, tags: Readonly<Record<string, string>>): iam.RoleArgs {
  return {
    name: plan.name,
    description: plan.description,
    assumeRolePolicy: JSON.stringify(plan.trust),
    ...omitUndefined({ permissionsBoundary: plan.permissionsBoundary }),
    tags,
  };
}

export function createIamRoles(plan: Plan, opts: pulumi.ComponentResourceOptions): Roles {
  const { roles, autoscalingRoleSuffix, tags } = plan;
  return new Roles("roles", { roles, autoscalingRoleSuffix, tags, protect: plan.storage.protect }, opts);
}
