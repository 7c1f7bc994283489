import type * as pulumi from "@pulumi/pulumi";
import type { Plan } from "../model/plan";
import type { Roles } from "./access/roles";
import type { LogGroups } from "./monitoring/log-groups";
import type { ClusterNetwork } from "./network/existing-network";
import type { SecurityGroups } from "./network/security-groups";
import type { Keys } from "./storage/keys";

/**
 * The plan and the resources that an environment creates first, such as IAM roles, KMS keys and the network. Its other
 * components build on them.
 */
export interface BaseInfrastructure {
  readonly plan: Plan;
  /** The bundled JavaScript code of Palisade's Lambda functions. */
  readonly functionCode: pulumi.asset.Asset;
  readonly roles: Roles;
  readonly keyArns: Keys["arns"];
  readonly logGroups: LogGroups;
  readonly network: ClusterNetwork;
  readonly securityGroups: SecurityGroups;
}
