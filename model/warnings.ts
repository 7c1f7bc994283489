/**
 * Collects the warnings about a valid stack file: settings that are risky, or that releases have interpreted
 * differently.
 */

import { formatProblem, type Problem } from "../config/error";
import { renderPath } from "../config/read/secret-text";
import { findHiddenNames } from "../config/rules/private-zone";
import { OLDEST_KUBERNETES } from "../config/schema/add-ons-schema";
import { listGateways } from "../config/schema/gateways";
import { parseRotation, ROTATION_RUNBOOK } from "../config/schema/keys-schema";
import { warnOfHostnames } from "../config/schema/namespace-args";
import { NEWEST_PIN } from "../config/schema/requirements";
import type { StackConfig } from "../config/schema/schema";
import { spellDocs } from "../policy/spelling";
import { warnOfAddOnValues } from "./add-ons/plan";
import { warnOfVolumeTags } from "./add-ons/volumes";
import { warnOfAwsSettings } from "./aws-provider";
import { warnOfSnapshotQuota } from "./backups/volume-schedule";
import { warnOfIdentityCenterRoles, warnOfTrustPolicies } from "./iam/iam-problems";
import { warnOfDnsReplicas } from "./kubernetes/cluster-dns";
import { checkPatchNeeds } from "./machine/patch-needs";
import type { MachinePlan } from "./machine/plan";
import { warnOfMachines } from "./machine/warnings";
import { listDnsServers } from "./network/dns";
import { checkPodFit } from "./pod-fit";
import { warnOfCustomAmis } from "./registries";
import { warnOfUnknownNames } from "./unknown-names";
import { checkHosts } from "./unreachable-hosts";

export function findStackFileWarnings(config: StackConfig, machines: MachinePlan): readonly string[] {
  return [
    warnOfUnknownNames,
    warnOfAddOnValues,
    warnOfCustomAmis,
    warnOfDnsReplicas,
    warnOfDnsServers,
    warnOfGatewayPool,
    warnOfHiddenNames,
    warnOfRepositoryHostnames,
    warnOfOldKubernetes,
    warnOfRotation,
    () => checkPodFit(config).warnings,
    warnOfSnapshotQuota,
    warnOfTagNames,
    warnOfTrustPolicies,
    warnOfIdentityCenterRoles,
    warnOfVolumeTags,
  ]
    .flatMap((warn) => warn(config))
    .concat(warnOfAwsSettings(config), checkHosts(config).warnings)
    .concat(config.patches?.warnings ?? [], warnOfMachines(machines), checkPatchNeeds(config, machines).warnings)
    .map(formatProblem);
}

/**
 * Warns of host names that the private DNS zone hides. The advice differs from that of the corresponding error, because
 * the zone of a deployed environment can't change.
 */
function warnOfHiddenNames(config: StackConfig): readonly Problem[] {
  const place = { path: "palisade:network.dnsZone", got: JSON.stringify(config.network.dnsZone) };
  const fix = "use a host outside the zone, or before the first up another zone";
  return findHiddenNames(config, NEWEST_PIN).map(({ wrong }) => ({ ...place, message: wrong, fix }));
}

function warnOfDnsServers(config: StackConfig): readonly Problem[] {
  if (listDnsServers(config).length === listDnsServers(config, NEWEST_PIN).length) return [];
  const message = "open port 53 only to workers, but CoreDNS also runs on control plane nodes";
  return [{ path: "palisade:network.destinations", message, fix: "raise requirements.version to 0.4.0" }];
}

/**
 * Warns of tag names that don't match `TagKey` in the API models of Data Lifecycle Manager and GuardDuty. The
 * provider's default tags can't be left off a single resource.
 */
function warnOfTagNames({ backups, logs, tags }: StackConfig): readonly Problem[] {
  if (backups === undefined && logs.threatDetection !== "own") return [];
  const message = "has a name that Data Lifecycle Manager and GuardDuty may reject";
  return Object.keys(tags)
    .filter((name) => /[^\w+=.:/-]/.test(name))
    .map((name) => ({ path: renderPath(["tags", name]), message, fix: "use ASCII letters, digits and _.:/=+-" }));
}

/**
 * Warns if the gateway's pool may scale to zero nodes. The gateway is a DaemonSet, so its nodes look empty to the
 * autoscaler, and no pending pod triggers a new node.
 */
function warnOfGatewayPool({ applications, workers }: StackConfig): readonly Problem[] {
  return workers.flatMap(({ min, name }, index) =>
    min === 0 && name === applications.pool
      ? {
          path: `palisade:workers[${index}].min`,
          message: "lets the gateway's pool (applications.pool) scale to no nodes and stay there",
          got: "0",
          fix: "use 1, or 2 to survive the loss of a node",
        }
      : [],
  );
}

function warnOfRepositoryHostnames({ applications, gitOps }: StackConfig): readonly Problem[] {
  return gitOps.repositories.flatMap((repository, index) =>
    warnOfHostnames(repository, listGateways(applications)).map((problem) => ({
      ...problem,
      path: `palisade:gitOps.repositories[${index}].${problem.path}`,
    })),
  );
}

function warnOfOldKubernetes({ kubernetes: { version } }: StackConfig): readonly Problem[] {
  if (Number(version.split(".")[1]) >= OLDEST_KUBERNETES) return [];
  return [
    {
      path: "palisade:kubernetes.version",
      message: `is older than the add-ons, which are released for 1.${OLDEST_KUBERNETES} and later`,
      got: JSON.stringify(version),
      fix: `upgrade by one minor version at a time (${spellDocs("docs/guides/upgrades.md")})`,
    },
  ];
}

function warnOfRotation({ keys }: StackConfig): readonly Problem[] {
  if (parseRotation(keys?.rotation).accepted === undefined) return [];
  const message = "is not finished, so the old keys still work";
  const fix = `after each deployment, continue with ${ROTATION_RUNBOOK}`;
  return [{ path: "palisade:keys.rotation", message, got: JSON.stringify(keys?.rotation), fix }];
}
