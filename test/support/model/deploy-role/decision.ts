/**
 * Simulates requests against the deploy role's IAM policies, which are built with the actions of every resource type.
 */
import type { StackConfig } from "../../../../config/schema/schema";
import { buildDeployRolePolicies, type DeployRolePolicy } from "../../../../model/deploy-role/policies";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../../../model/deploy-role/type-actions";
import { prodConfig } from "../environments";
import { type IamDecision, type SimulatedRequest, simulateSinglePolicy } from "../iam-evaluator";
import { TEST_STATE_BACKEND } from "./backend";

export const ALL_RESOURCE_TYPES = Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE);

export function listDeployRoleStatements(policies: readonly DeployRolePolicy[]) {
  return policies.flatMap(({ document }) => document.Statement);
}

export function simulateDeployRoleRequest(request: SimulatedRequest, config: StackConfig = prodConfig): IamDecision {
  return simulateSinglePolicy(
    { Statement: listDeployRoleStatements(buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND)) },
    request,
  );
}
