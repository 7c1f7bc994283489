/**
 * `Environment` and its parts, for programs that assemble a cluster without `deploy()`. Their arguments come from the
 * result of `buildPlan`, whose types (`NetworkPlan` and so on) are not described here. `opts` are Pulumi's
 * `ComponentResourceOptions`.
 */
// A separate entry point, so that a program that only calls `deploy()` loads none of these types.
import "./node-version";

export { Alarms, type AlarmsArgs } from "../components/alarms";
export { ApiLoadBalancer, type ApiLoadBalancerArgs } from "../components/api-load-balancer";
export { BackupReplica, type BackupReplicaArgs } from "../components/backup-replica";
export { Bastion, type BastionArgs } from "../components/bastion";
export { Bucket, type BucketArgs } from "../components/bucket";
export { ClientVpn, type ClientVpnArgs } from "../components/client-vpn";
export { Component } from "../components/component";
export { ControlPlane, type ControlPlaneArgs } from "../components/control-plane";
export { DestroyGuard, type DestroyGuardArgs } from "../components/destroy-guard";
export { Dns, type DnsArgs } from "../components/dns";
export { Environment, type EnvironmentArgs } from "../components/environment";
export { InterfaceEndpoints, type InterfaceEndpointsArgs } from "../components/interface-endpoints";
export { Keys, type KeysArgs } from "../components/keys";
export { KubernetesAccess, type KubernetesAccessArgs } from "../components/kubernetes-access";
export { LogGroups, type LogGroupsArgs } from "../components/log-groups";
export { MachineConfigs, type MachineConfigsArgs } from "../components/machine-configs";
export { Machines, type MachinesArgs } from "../components/machines";
export { Network, type NetworkArgs } from "../components/network";
export { NetworkAcls, type NetworkAclsArgs } from "../components/network-acls";
export { NodeSecrets, type NodeSecretsArgs } from "../components/node-secrets";
export { Roles, type RolesArgs } from "../components/roles";
export { SecurityGroups, type SecurityGroupsArgs } from "../components/security-groups";
export { Storage, type StorageArgs } from "../components/storage";
export { TalosSecrets, type TalosSecretsArgs } from "../components/talos-secrets";
export { Trail, type TrailArgs } from "../components/trail";
export { Workers, type WorkersArgs } from "../components/workers";
export { ConfigError } from "../config/error";
export { loadConfig, pulumiConfigSource } from "../config/load";
export { buildPlan, type Plan, planProblems } from "../model/plan";
