import type * as pulumi from "@pulumi/pulumi";
import type { Plan } from "../model/plan";
import type { ClusterNetwork } from "./existing-network";
import type { Keys } from "./keys";
import type { LogGroups } from "./log-groups";
import type { Roles } from "./roles";
import type { SecurityGroups } from "./security-groups";

/** What an environment has first, and its other components build on. */
export interface Foundation {
  readonly plan: Plan;
  /** The bundle of the Lambda functions. */
  readonly functionCode: pulumi.asset.Asset;
  readonly roles: Roles;
  readonly keyArns: Keys["arns"];
  readonly logGroups: LogGroups;
  readonly network: ClusterNetwork;
  readonly securityGroups: SecurityGroups;
}
