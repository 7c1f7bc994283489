/**
 * This entry point exports Palisade's [components](../guides/components.md). `SegmentedNetwork` and `TalosSecrets` stand
 * alone. The others are for programs that assemble an environment without `deploy()`. Their arguments come from the
 * result of `buildPlan`, whose types (`NetworkPlan` and so on) are not described here. `opts` are Pulumi's
 * `ComponentResourceOptions`.
 */
// The components have their own entry point, so that a program that only calls `deploy()` loads none of their types.
import "./node-version";
import { rejectOldPulumiSdks } from "../components/run/old-pulumi";

export { Bastion, type BastionArgs } from "../components/access/bastion";
export { ClientVpn, type ClientVpnArgs } from "../components/access/client-vpn";
export { KubernetesAccess, type KubernetesAccessArgs } from "../components/access/kubernetes-access";
export { Roles, type RolesArgs } from "../components/access/roles";
export { Component } from "../components/component";
export { DestroyGuard, type DestroyGuardArgs } from "../components/destroy-guard";
export { Environment, type EnvironmentArgs } from "../components/environment";
export { AddOns, type AddOnsArgs } from "../components/kubernetes/add-ons";
export { Alarms, type AlarmsArgs } from "../components/monitoring/alarms";
export { LogGroups, type LogGroupsArgs } from "../components/monitoring/log-groups";
export { Trail, type TrailArgs } from "../components/monitoring/trail";
export { ApiLoadBalancer, type ApiLoadBalancerArgs } from "../components/network/api-load-balancer";
export { Dns, type DnsArgs } from "../components/network/dns";
export { InterfaceEndpoints, type InterfaceEndpointsArgs } from "../components/network/interface-endpoints";
export { Network, type NetworkArgs } from "../components/network/network";
export { NetworkAcls, type NetworkAclsArgs } from "../components/network/network-acls";
export { SecurityGroups, type SecurityGroupsArgs } from "../components/network/security-groups";
export { SegmentedNetwork } from "../components/network/segmented-network";
export { ControlPlane, type ControlPlaneArgs } from "../components/nodes/control-plane";
export { MachineConfigs, type MachineConfigsArgs } from "../components/nodes/machine-configs";
export { Machines, type MachinesArgs } from "../components/nodes/machines";
export { NodeSecrets, type NodeSecretsArgs } from "../components/nodes/node-secrets";
export { TalosSecrets, type TalosSecretsArgs } from "../components/nodes/talos-secrets";
export { Workers, type WorkersArgs } from "../components/nodes/workers";
export { BackupReplica, type BackupReplicaArgs } from "../components/storage/backup-replica";
export { Bucket, type BucketArgs } from "../components/storage/bucket";
export { Keys, type KeysArgs } from "../components/storage/keys";
export { Storage, type StorageArgs } from "../components/storage/storage";
export { ConfigError } from "../config/error";
export { loadConfig, pulumiConfigSource } from "../config/load";
export type { SegmentedNetworkArgs } from "../config/schema/segmented-network-args";
export { buildPlan, type Plan, planProblems } from "../model/plan";

// This check runs on import, so that it precedes every resource of the program.
rejectOldPulumiSdks();
