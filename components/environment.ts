import * as pulumi from "@pulumi/pulumi";
import { omitUndefined } from "../model/optional-properties";
import type { Plan } from "../model/plan";
import { extractCaPublicData, getCaFingerprints } from "../pki/issuer";
import { createBastion } from "./access/bastion";
import { createClientVpn } from "./access/client-vpn";
import { createIamRoles } from "./access/roles";
import { TalosAccess } from "./access/talos-access";
import { Component } from "./component";
import { createAddOns } from "./kubernetes/add-ons";
import type { ApplicationClusterContext } from "./kubernetes/application-home";
import { createKubernetesProvider, type KubernetesProviderArgs } from "./kubernetes/kubernetes-provider";
import { createAuditResources } from "./monitoring/audit";
import { createClusterAlarmsAndVolumeGuard } from "./monitoring/cluster-checks";
import { createLogGroups, type LogGroups } from "./monitoring/log-groups";
import { createApiLoadBalancers } from "./network/api-load-balancer";
import { createDnsFirewall } from "./network/dns-firewall";
import { createInterfaceEndpoints } from "./network/interface-endpoints";
import type { DeclaredLoadBalancer, GatewayLoadBalancerOutputs } from "./network/load-balancer-outputs";
import { createLoadBalancerTargets } from "./network/load-balancer-targets";
import { createNetwork, type Network } from "./network/network";
import { createNetworkAcls } from "./network/network-acls";
import { createSecurityGroups, type SecurityGroups } from "./network/security-groups";
import { createWebLoadBalancers } from "./network/web-load-balancer";
import { createMachineConfigsAndSecrets, type Machines, type MachinesArgs } from "./nodes/machines";
import { createNodesOnceClusterStatusKnown } from "./nodes/nodes";
import { createTokenIssuer } from "./nodes/token-issuer";
import { policyFacts } from "./policy-facts";
import type { ClusterWatch } from "./run/cluster-watch";
import { collectResources, waitUntilDeployed } from "./run/deployed-resources";
import { addDefaultEnvironmentArgs } from "./run/preparation";
import { transformReplacedPrimaryResource } from "./run/replaced-primary";
import { Backups } from "./storage/backups";
import { createKmsKeys } from "./storage/keys";
import { reportWarnings } from "./warnings";
import { whenResolved } from "./when-resolved";

export interface EnvironmentArgs {
  /** The result of `buildPlan`. */
  readonly plan: Plan;
  /** The HTTPS URL that alarms are posted to, as a secret output. */
  readonly alarmWebhook?: pulumi.Output<string>;
  /** The Talos secrets bundle of an existing cluster. If it is omitted, a new bundle is created. */
  readonly imported?: MachinesArgs["imported"];
  /** A Talos CA that replaces the CA in the secrets bundle, as a secret output. */
  readonly talosAuthority?: pulumi.Output<string>;
  /**
   * The passwords of `registryLogins`, as a JSON map in a secret output. The default is the value in the stack's
   * configuration.
   */
  readonly registryPasswords?: pulumi.Output<string>;
  /** The bundled code of the Lambda functions. The default is Palisade's own code. */
  readonly functionCode?: pulumi.asset.Asset;
  /**
   * The `ClusterWatch` that reports the cluster's status from before this Pulumi run. If it is omitted, the
   * `Environment` component queries the status itself, and changes no resource until the status is known.
   */
  readonly watch?: ClusterWatch | Promise<ClusterWatch>;
  /** The time against which the validity of certificates is checked. */
  readonly now: Date;
  /** A function whose promise resolves when the machine that runs Pulumi can reach the Kubernetes API. */
  readonly reachKubernetes?: KubernetesProviderArgs["reach"];
  /** Path of the file that starts Palisade's CLI, relative to the project's folder. */
  readonly commands?: KubernetesProviderArgs["commands"];
}

/**
 * Creates all components of one environment, and gives each its part of the plan. Unlike `deploy()`, it creates neither
 * the AWS provider nor the `DestroyGuard`.
 *
 * @example
 * ```ts
 * import * as aws from "@pulumi/aws";
 * import * as palisade from "palisade/components";
 *
 * export = async () => {
 *   const { config } = palisade.loadConfig(palisade.pulumiConfigSource(), palisade.planProblems);
 *   const plan = palisade.buildPlan(config);
 *   const provider = new aws.Provider("aws", {
 *     region: plan.account.region as aws.Region,
 *     allowedAccountIds: [plan.account.id],
 *   });
 *   const args = { plan, now: new Date() };
 *   const environment = new palisade.Environment("environment", args, { providers: { aws: provider } });
 *   new palisade.DestroyGuard("destroy-guard", { protect: plan.storage.protect, guards: environment });
 *   return { vpcId: environment.vpcId, caFingerprints: environment.caFingerprints };
 * };
 * ```
 */
export class Environment extends Component {
  /** ID of the VPC. */
  readonly vpcId: pulumi.Output<string>;
  /** The public IP addresses from which the cluster reaches the internet, if Palisade creates the NAT gateways. */
  readonly egressAddresses: readonly pulumi.Output<string>[] | undefined;
  /** ARN of the SNS topic that receives all alarms. It is an empty string if the topic is disabled. */
  readonly alarmTopicArn: pulumi.Output<string>;
  /** DNS names of the Kubernetes API's load balancers: `internal`, and `public` if there is an allowlist. */
  readonly apiLoadBalancers: Readonly<Record<string, pulumi.Output<string>>>;
  /** The load balancers of the gateways `internal` and `public`, each with `dnsName`, `zoneId` and `arn`. */
  readonly gateways: Readonly<Partial<Record<"internal" | "public", GatewayLoadBalancerOutputs>>>;
  /** IDs of the access methods that exist: `bastionInstanceId`, `standbyBastionInstanceId`, `clientVpnEndpointId`. */
  readonly waysIn: Readonly<Record<string, pulumi.Output<string>>>;
  /** The Talos machine configurations without their secrets, by name. */
  readonly machineConfigs: Machines["redacted"];
  /** SHA-256 fingerprints of the CA certificates `talos` and `kubernetes`. */
  readonly caFingerprints: pulumi.Output<Readonly<Record<string, string>>>;
  /** The cluster's kubeconfig. It contains no secret, because it uses a credential plugin. */
  readonly kubeconfig: pulumi.Output<string>;
  /** A promise that resolves when the etcd members match the plan and the Kubernetes API answers. */
  readonly clusterReady: Promise<void>;
  /**
   * IDs of the subnets, by tier and zone letter such as `worker-a`, and of the security groups of nodes and
   * destinations, and what each entry of `network.loadBalancers` provides.
   */
  readonly networkIds: {
    readonly subnetIds: Network["subnetIds"];
    readonly databaseSubnetIds: pulumi.Output<string>[];
    readonly destinations: ReturnType<SecurityGroups["listDestinations"]>;
    readonly loadBalancers?: Readonly<Record<string, DeclaredLoadBalancer>>;
    readonly securityGroupIds: Readonly<Record<"controlPlane" | "worker", pulumi.Output<string>>>;
  };
  /**
   * The resource options for the Kubernetes resources that a program adds to the cluster. `deploy()` returns them as
   * `kubernetes`.
   */
  readonly kubernetesOptions: ApplicationClusterContext["kubernetes"];
  /** The component with the CloudWatch log groups. */
  readonly logGroups: LogGroups;
  private readonly lastChildren: unknown;
  private readonly backups: Backups | undefined;

  constructor(name: string, givenArgs: EnvironmentArgs, opts?: pulumi.ComponentResourceOptions) {
    const args = addDefaultEnvironmentArgs(givenArgs, () => ({ parent: this }));
    if (args.plan.replacedBy !== undefined)
      pulumi.runtime.registerStackTransformation(transformReplacedPrimaryResource);
    // `args.watch` checks the running cluster's status, and this component waits for that check through `dependsOn`.
    // Pulumi registers children only after their parent. So if the check rejects an upgrade, none of the environment's
    // resources change.
    const dependsOn = whenResolved(args.watch, (): pulumi.Resource[] => []);
    // The check of the caller starts after that check, so its options include the wait.
    super("palisade:index:Environment", name, pulumi.mergeOptions(opts, args.callerCheck?.options ?? { dependsOn }));
    const { plan, functionCode, watch } = args;
    const child = { parent: this };

    const roles = createIamRoles(plan, child);
    const keys = createKmsKeys(plan, roles, child);
    const keyArns = keys.arns;
    const raisedRetentions = whenResolved(watch, (started) => started.raisedLogRetentions);
    const logGroups = createLogGroups(plan, keyArns.logs, raisedRetentions, child);
    const network = createNetwork(plan, roles, logGroups, child);
    const networkAcls = createNetworkAcls(plan, network, child);
    const securityGroups = createSecurityGroups(plan, network, child);
    const base = { plan, functionCode, roles, keyArns, logGroups, network, securityGroups };

    const { alarmTopicArn, metricTopicArn, storage } = createAuditResources(
      { ...base, ...omitUndefined({ webhook: args.alarmWebhook }) },
      child,
    );
    const endpoints = createInterfaceEndpoints(base, child);
    const dnsFirewall = createDnsFirewall(base, alarmTopicArn, child);
    // A call to AWS from the VPC needs these resources, although no input refers to them: routes and NAT gateways,
    // firewall rules, endpoints, and the aliases by which IAM policies name the keys. The run waits for the bastion and
    // for the `reconcile` function with time limits, so both are created only afterwards.
    const awsApiPrerequisites = [network, networkAcls ?? [], dnsFirewall ?? [], securityGroups, endpoints, keys].flat();
    const apiPath: pulumi.Resource[] = [];
    const apiLoadBalancers = createApiLoadBalancers(base, collectResources(apiPath, child));
    const bastion = createBastion(base, awsApiPrerequisites, collectResources(apiPath, child));
    const defersHealthCheckMove = whenResolved(watch, (started) => started.network.defersHealthCheckMove === true);
    const web = createWebLoadBalancers(base, child, defersHealthCheckMove);
    const loadBalancers = createLoadBalancerTargets(base, child);
    const machines = createMachineConfigsAndSecrets(base, args, child);
    if (!plan.disabledParts.includes("irsa")) createTokenIssuer(plan, storage, machines, child);
    // The nodes need the backup Lambda function, but `this.backups` isn't set yet: the backups are created after the
    // nodes, because the backup schedule waits for the nodes. So `this.backups` is read in a promise callback, which
    // runs after the constructor has finished.
    const backupFunction = Promise.resolve().then(() => this.backups?.function);
    const reconcileAfter = [...awsApiPrerequisites, storage.backups];
    const nodes = createNodesOnceClusterStatusKnown(
      base,
      { machines, web, loadBalancers, watch, backupFunction, reconcileAfter, apiPath },
      child,
    );
    const clusterReady = Promise.resolve(nodes).then(async ({ ready }) => void (await ready));

    const allowedVpnEndpoints = whenResolved(watch, (started) => started.network.allowedVpnEndpoints);
    const clientVpn = createClientVpn(base, metricTopicArn, child, allowedVpnEndpoints);
    const reach = async (): Promise<void> => {
      await clusterReady;
      await waitUntilDeployed(bastion?.instances ?? []);
      await args.reachKubernetes?.();
    };
    const kubernetes = createKubernetesProvider(base, { ...args, machines, bastion, reach }, child);
    const jobContext = { ...base, alarmTopicArn: metricTopicArn, kubernetes };
    if (!plan.disabledParts.includes("talos-access")) new TalosAccess("talos-access", jobContext, machines, child);
    this.backups = plan.backups && new Backups("backups", { ...jobContext, backups: plan.backups, machines }, child);
    const cluster = createAddOns(nodes, kubernetes, child);
    const auditLogGroupName = base.logGroups.names["kubernetes-audit"];
    this.lastChildren = whenResolved(cluster, (ready) =>
      createClusterAlarmsAndVolumeGuard(plan, ready, { topicArn: metricTopicArn, web, auditLogGroupName }, child),
    );

    this.vpcId = network.vpcId;
    // An empty list would claim that nothing reaches the internet, although another team's gateways may carry it.
    this.egressAddresses = network.natAddresses?.length ? network.natAddresses : undefined;
    this.alarmTopicArn = alarmTopicArn;
    this.apiLoadBalancers = apiLoadBalancers;
    this.gateways = Object.fromEntries(web.map(({ kind, outputs }) => [kind, outputs]));
    this.waysIn = omitUndefined({
      bastionInstanceId: bastion?.instanceId,
      standbyBastionInstanceId: bastion?.standbyInstanceId,
      clientVpnEndpointId: clientVpn?.endpointId,
    });
    this.machineConfigs = machines.redacted;
    this.caFingerprints = pulumi.unsecret(
      machines.bundle.apply((bundle) => getCaFingerprints(extractCaPublicData(bundle))),
    );
    this.kubeconfig = kubernetes.kubeconfig;
    this.clusterReady = clusterReady;
    this.networkIds = {
      subnetIds: network.subnetIds,
      databaseSubnetIds: network.subnetIdsOf("database"),
      destinations: securityGroups.listDestinations(),
      loadBalancers,
      securityGroupIds: { controlPlane: securityGroups.id("control-plane"), worker: securityGroups.id("worker") },
    };
    this.kubernetesOptions =
      cluster instanceof Promise
        ? { provider: kubernetes.provider, deletedWith: this, dependsOn: [this] }
        : { provider: kubernetes.provider, deletedWith: cluster.controlPlane, dependsOn: cluster.addOns.prerequisites };
    this.logGroups = logGroups;
    this.registerOutputs({
      ...policyFacts(plan),
      // `up` and `failover` read the stage from here, because their stack file may be outdated.
      ...omitUndefined({ standbyStage: plan.standby?.stage }),
      vpcId: this.vpcId,
      alarmTopicArn,
      warnings: reportWarnings(plan.warnings),
    });
  }

  /**
   * Waits until the environment's last children have been created. The Pulumi SDK awaits this method before it lists
   * the children for a `dependsOn`, such as that of the destroy guard.
   */
  protected override async initialize(): Promise<void> {
    // The base class calls `initialize` before the constructor has set any field, so let the constructor finish first.
    await Promise.resolve();
    await this.lastChildren;
  }
}
