/** Validates that the settings of add-ons have an effect, and that worker pools can scale safely. */
import type { AddOnName } from "../schema/add-ons-schema";
import { getInstanceArchitecture, getInstanceSizeName } from "../schema/instance-type";
import { type RuleViolation, type ValidationRule, violationIf } from "./validation-rule";

/**
 * Rejects settings for add-ons that are not installed. Also rejects `irsa` in `disabledParts` if cert-manager is
 * installed, because cert-manager needs an IAM role for its service account (IRSA) to use Route 53.
 */
const checkInstalled: ValidationRule = ({ access, addOns, applications, disabledParts, gitOps, workers }) => {
  const requireKey = (name: AddOnName, isAbsent: boolean, fix: string): readonly RuleViolation[] =>
    violationIf(
      isAbsent && Object.keys(addOns?.[name] ?? {}).length > 0,
      ["addOns", name],
      "has no effect, because the add-on is not installed",
      `${fix}, or remove this key`,
    );
  const hasFixedPools = workers?.every((pool) => pool?.min !== undefined && pool.min === pool.max) === true;
  const hasCertManager = "hostedZoneId" in { ...applications, ...applications?.secondGateway };
  return [
    ...violationIf(
      hasCertManager && disabledParts?.includes("irsa") === true,
      ["disabledParts"],
      "has irsa, which cert-manager needs for Route 53",
      "remove irsa, or remove each hostedZoneId from palisade:applications and provide the certificate yourself",
    ),
    ...violationIf(
      Boolean(access?.singleSignOn?.tunnel?.length) && disabledParts?.includes("irsa") === true,
      ["disabledParts"],
      "has irsa, from whose bucket kubeconfig --sso reads the cluster's CA certificates",
      "remove irsa, or remove palisade:access.singleSignOn.tunnel",
    ),
    ...requireKey("cert-manager", applications !== undefined && !hasCertManager, "set applications.hostedZoneId"),
    ...requireKey("flux", gitOps?.repositories?.length === 0, "add gitOps.repositories"),
    ...violationIf(
      gitOps?.helmController === true && gitOps.repositories?.length === 0,
      ["gitOps", "helmController"],
      "has no effect, because Flux is not installed",
      "add gitOps.repositories, or remove this key",
    ),
    ...requireKey(
      "cluster-autoscaler",
      hasFixedPools && addOns?.["cluster-autoscaler"]?.enabled !== false,
      "give a pool a min below its max",
    ),
  ];
};

/**
 * Checks that a pool's additional instance types are distinct, and have the architecture and size of its main type. The
 * cluster autoscaler assumes a group's first type for all of its nodes, and all types boot the same AMI.
 */
const checkAdditionalTypes: ValidationRule = ({ workers }) =>
  (workers ?? []).flatMap((pool, index) =>
    (pool?.additionalInstanceTypes ?? []).flatMap((type, typeIndex, types) => {
      const main = pool?.instanceType;
      if (type === undefined || main === undefined) return [];
      const path = ["workers", index, "additionalInstanceTypes", typeIndex];
      return [
        ...violationIf(
          type === main || types.indexOf(type) < typeIndex,
          path,
          "is listed already",
          "list each type once",
        ),
        ...violationIf(
          getInstanceArchitecture(type) !== getInstanceArchitecture(main) ||
            getInstanceSizeName(type) !== getInstanceSizeName(main),
          path,
          `must have the architecture and size of ${main}`,
          `use an ${getInstanceArchitecture(main)} type of the size ${getInstanceSizeName(main)} with as much memory, or add a pool`,
        ),
      ];
    }),
  );

/** The validation rules for add-ons and for the additional instance types of worker pools. */
export const ADD_ON_VALIDATION_RULES: readonly ValidationRule[] = [checkInstalled, checkAdditionalTypes];
