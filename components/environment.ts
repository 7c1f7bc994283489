import * as pulumi from "@pulumi/pulumi";
import type { FunctionKey, RoleKey } from "../model/arns";
import { defined } from "../model/defined";
import type { Plan } from "../model/plan";
import { authoritiesOf, fingerprintsOf } from "../pki/issuer";
import { completeArgs } from "../program/preparation";
import { AddOns } from "./add-ons/add-ons";
import { ApiLoadBalancer } from "./api-load-balancer";
import type { ApplicationHome } from "./application-home";
import { makeAudit } from "./audit";
import { Backups, type BackupsArgs } from "./backups";
import { Bastion } from "./bastion";
import { ClientVpn } from "./client-vpn";
import type { ClusterWatch } from "./cluster-watch";
import { Component, planned } from "./component";
import { Dns } from "./dns";
import { type ClusterNetwork, ExistingNetwork } from "./existing-network";
import { HealthAlarms } from "./health-alarms";
import { InterfaceEndpoints } from "./interface-endpoints";
import { Keys } from "./keys";
import { KubernetesProvider, type KubernetesProviderArgs } from "./kubernetes-provider";
import { LogAlarms } from "./log-alarms";
import { LogGroups } from "./log-groups";
import { Machines, type MachinesArgs } from "./machines";
import type { FunctionSetting } from "./management-function";
import { Network } from "./network";
import { NetworkAcls } from "./network-acls";
import { makeNodes, type Nodes } from "./nodes";
import { policyFacts } from "./policy-facts";
import { Roles } from "./roles";
import { SecurityGroups } from "./security-groups";
import { TalosAccess } from "./talos-access";
import { TokenIssuer } from "./token-issuer";
import { VolumeGuard } from "./volume-guard";
import { reportWarnings } from "./warnings";
import { WebLoadBalancer } from "./web-load-balancer";

export interface EnvironmentArgs {
  /** The result of `buildPlan`. */
  readonly plan: Plan;
  /** The https address that alarms are posted to; secret. */
  readonly alarmWebhook?: pulumi.Output<string>;
  /** Secrets bundle of an existing cluster. Without it, a new one is created. */
  readonly imported?: MachinesArgs["imported"];
  /** Replaces the Talos CA of the bundle; secret. */
  readonly talosAuthority?: pulumi.Output<string>;
  /** Passwords of `registryLogins`, as a JSON map; secret. By default those of the stack's configuration. */
  readonly registryPasswords?: pulumi.Output<string>;
  /** The bundle of the functions. By default Palisade's own. */
  readonly functionCode?: pulumi.asset.Asset;
  /** The cluster before this run. By default the environment asks for it, and changes nothing until it has the answer. */
  readonly watch?: ClusterWatch | Promise<ClusterWatch>;
  /** The time that certificates are checked against. */
  readonly now: Date;
  /** Resolves when the machine that runs Pulumi can reach the Kubernetes API. */
  readonly reachKubernetes?: KubernetesProviderArgs["reach"];
  /** File that starts Palisade's commands, from the project's folder. */
  readonly commands?: KubernetesProviderArgs["commands"];
}

/**
 * One environment: creates the components and gives each its part of the plan. Unlike `deploy()`, it creates neither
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
  /** ARN of the SNS topic that receives all alarms. */
  readonly alarmTopicArn: pulumi.Output<string>;
  /** DNS names of the API's load balancers: `internal`, and `public` if there is an allow-list. */
  readonly apiLoadBalancers: Readonly<Record<string, pulumi.Output<string>>>;
  /** IDs of the ways in that exist: `bastionInstanceId`, `standbyBastionInstanceId`, `clientVpnEndpointId`. */
  readonly waysIn: Readonly<Record<string, pulumi.Output<string>>>;
  /** Machine configurations without their secrets, by name. */
  readonly machineConfigs: Machines["redacted"];
  /** SHA-256 of the CA certificates `talos` and `kubernetes`. */
  readonly caFingerprints: pulumi.Output<Readonly<Record<string, string>>>;
  /** Contains no secret. */
  readonly kubeconfig: pulumi.Output<string>;
  /** Resolves when the etcd members match the plan and the Kubernetes API answers. */
  readonly clusterReady: Promise<void>;
  /** Subnets by "<segment>-<zoneKey>", and the nodes' security groups. */
  readonly networkIds: {
    readonly subnetIds: Network["subnetIds"];
    readonly databaseSubnetIds: pulumi.Output<string>[];
    readonly destinations: ReturnType<SecurityGroups["listDestinations"]>;
    readonly securityGroupIds: Readonly<Record<"controlPlane" | "worker", pulumi.Output<string>>>;
  };
  /** Of everything that is made in the cluster. */
  readonly kubernetesOptions: ApplicationHome["kubernetes"];
  /** The component with the CloudWatch log groups. */
  readonly logGroups: LogGroups;
  private readonly plan: Plan;
  private readonly roles: Roles;
  private readonly keys: Keys;
  private readonly network: ClusterNetwork;
  private readonly securityGroups: SecurityGroups;
  private readonly lastChildren: unknown;
  private backups: Backups | undefined;

  constructor(name: string, given: EnvironmentArgs, opts?: pulumi.ComponentResourceOptions) {
    const args = completeArgs(given, () => ({ parent: this }));
    // Children wait for their parent, so a rejected upgrade changes none of them.
    const dependsOn = whenResolved(args.watch, (): pulumi.Resource[] => []);
    super("palisade:index:Environment", name, pulumi.mergeOptions(opts, { dependsOn }));
    const { plan } = args;
    this.plan = plan;
    this.roles = new Roles(
      "roles",
      {
        roles: plan.roles,
        autoscalingRoleSuffix: plan.autoscalingRoleSuffix,
        tags: plan.tags,
        protect: plan.storage.protect,
      },
      this.part(),
    );
    this.keys = new Keys(
      "keys",
      {
        keys: plan.keys,
        protect: plan.storage.protect,
        autoscalingServiceRole: this.roles.autoscalingServiceRole,
        tags: plan.tags,
      },
      this.part(),
    );
    this.logGroups = new LogGroups(
      "log-groups",
      {
        logGroups: plan.audit.logGroups,
        keyArn: this.keys.arns.logs,
        tags: plan.tags,
        protect: plan.storage.protect,
      },
      this.part(),
    );
    this.network = this.makeNetwork();
    this.securityGroups = this.firewall();
    const { alarmTopicArn, storage } = makeAudit(
      {
        plan,
        keyArns: this.keys.arns,
        logGroups: this.logGroups,
        roles: this.roles,
        ...defined({ webhook: args.alarmWebhook }),
      },
      this.part(),
    );
    this.alarmTopicArn = alarmTopicArn;
    const waysToAws = this.waysToAws();
    this.apiLoadBalancers = this.api();
    const web = this.web();
    const machines = this.machines(args);
    this.machineConfigs = machines.redacted;
    this.caFingerprints = pulumi.unsecret(machines.bundle.apply((bundle) => fingerprintsOf(authoritiesOf(bundle))));
    new TokenIssuer(
      "token-issuer",
      {
        issuer: plan.machines.cluster.issuer,
        bucket: storage.issuerBucket,
        signingKey: machines.tokenSigningKey,
        tags: plan.tags,
      },
      this.part(),
    );
    const files = { "index.js": args.functionCode };
    const reconcileSetting = this.functionSetting("reconcile", files);
    const nodes = whenResolved(args.watch, (watch) =>
      makeNodes(
        {
          plan,
          machines,
          network: this.network,
          securityGroups: this.securityGroups,
          keyArns: this.keys.arns,
          roles: this.roles,
          // Set further down: the backup schedule waits for the nodes.
          backupFunction: Promise.resolve().then(() => this.backups?.function),
          ...defined({ reconcileSetting, watch, targetGroupArn: web?.targetGroupArn }),
        },
        this.part(),
      ),
    );
    this.clusterReady = Promise.resolve(nodes).then(async ({ ready }) => void (await ready));
    const [bastion, clientVpn] = [this.bastion(waysToAws), this.clientVpn()];
    this.waysIn = {
      ...defined({ bastionInstanceId: bastion?.instanceId, standbyBastionInstanceId: bastion?.standbyInstanceId }),
      ...(clientVpn && { clientVpnEndpointId: clientVpn.endpointId }),
    };
    const kubernetes = this.kubernetes(machines, args, bastion);
    this.kubeconfig = kubernetes.kubeconfig;
    this.jobs(files, machines, kubernetes);
    const installed = whenResolved(nodes, (created) =>
      whenResolved(created.addOns, (addOns) => this.installAddOns(created, addOns, kubernetes)),
    );
    this.lastChildren = installed;
    this.kubernetesOptions =
      installed instanceof Promise
        ? { provider: kubernetes.provider, deletedWith: this, dependsOn: [this] }
        : installed;
    this.vpcId = this.network.vpcId;
    this.networkIds = {
      subnetIds: this.network.subnetIds,
      databaseSubnetIds: this.network.subnetIdsOf("database"),
      destinations: this.securityGroups.listDestinations(),
      securityGroupIds: {
        controlPlane: this.securityGroups.id("control-plane"),
        worker: this.securityGroups.id("worker"),
      },
    };
    this.registerOutputs({
      ...policyFacts(plan),
      vpcId: this.vpcId,
      alarmTopicArn: this.alarmTopicArn,
      warnings: reportWarnings(plan.warnings),
    });
  }

  /** The SDK awaits this before it lists the children for a `dependsOn`, such as that of the destroy guard. */
  protected override async initialize(): Promise<void> {
    // The base class calls this before the constructor above has set any field.
    await Promise.resolve();
    await this.lastChildren;
  }

  private installAddOns(
    { controlPlane, reconcile }: Nodes,
    selected: Plan["addOns"],
    kubernetes: KubernetesProvider,
  ): ApplicationHome["kubernetes"] {
    const { plan } = this;
    const addOns = new AddOns(
      "add-ons",
      { addOns: selected, provider: kubernetes.provider, nodes: controlPlane },
      this.part(),
    );
    new LogAlarms(
      "log-alarms",
      { alarms: plan.logAlarms, topicArn: this.alarmTopicArn, sources: [addOns], tags: plan.tags },
      this.part(),
    );
    if (reconcile !== undefined) {
      const functionName = reconcile.function.name;
      new VolumeGuard("volume-guard", { functionName, guards: [controlPlane, addOns] }, this.part());
      const after = [reconcile, addOns];
      new HealthAlarms("health-alarms", { plan, topicArn: this.alarmTopicArn, after }, this.part());
    }
    return {
      provider: kubernetes.provider,
      deletedWith: controlPlane,
      dependsOn: addOns.prerequisites,
    };
  }

  private part(): pulumi.ComponentResourceOptions {
    return { parent: this };
  }

  private makeNetwork(): ClusterNetwork {
    const { plan } = this;
    const { vpcId } = plan.network;
    if (vpcId !== undefined) return new ExistingNetwork("network", vpcId, plan, this.part());
    return new Network(
      "network",
      {
        network: plan.network,
        s3: plan.endpoints.s3,
        flowLogGroupArn: planned(this.logGroups.arns["flow-logs"], "log group flow-logs"),
        flowLogRoleArn: this.roleArn("flow-logs"),
        prefix: plan.prefix,
        tags: plan.tags,
        clusterTags: plan.clusterTags,
      },
      this.part(),
    );
  }

  private firewall(): SecurityGroups {
    const { plan, network } = this;
    new NetworkAcls(
      "network-acls",
      {
        acls: plan.networkAcls,
        vpcId: network.vpcId,
        subnetIdsOf: (segment) => [
          ...network.subnetIdsOf(segment),
          ...(segment === "management" ? network.provisioningSubnetIds : []),
        ],
        prefix: plan.prefix,
        tags: plan.tags,
      },
      this.part(),
    );
    return new SecurityGroups(
      "security-groups",
      {
        groups: plan.securityGroups,
        vpcId: network.vpcId,
        s3PrefixListId: network.s3PrefixListId,
        tags: plan.tags,
        clusterTags: plan.clusterTags,
      },
      this.part(),
    );
  }

  /** What leads to AWS: the bastion's agent calls it when it starts. */
  private waysToAws(): readonly pulumi.Resource[] {
    if (this.plan.endpoints.interfaces.length === 0) return [this.network];
    return new InterfaceEndpoints(
      "interface-endpoints",
      {
        endpoints: this.plan.endpoints.interfaces,
        vpcId: this.network.vpcId,
        subnetIds: this.network.subnetIdsOf("endpoints"),
        securityGroupId: this.securityGroups.id("endpoint"),
        prefix: this.plan.prefix,
        tags: this.plan.tags,
      },
      this.part(),
    ).resources;
  }

  private api(): Readonly<Record<string, pulumi.Output<string>>> {
    const { plan, network } = this;
    const names: Record<string, pulumi.Output<string>> = {};
    for (const loadBalancer of plan.apiLoadBalancers) {
      const made = new ApiLoadBalancer(
        `api-load-balancer-${loadBalancer.key}`,
        {
          loadBalancer,
          vpcId: network.vpcId,
          subnetIds: this.network.subnetIdsOf(loadBalancer.segment),
          securityGroupId: this.securityGroups.id(loadBalancer.role),
          after: loadBalancer.internal ? [] : network.internetGateway,
          targets: plan.controlPlane.nodes,
          tags: plan.tags,
        },
        this.part(),
      );
      names[loadBalancer.key] = made.dnsName;
      if (loadBalancer.key !== "internal") continue;
      new Dns("dns", { dns: plan.dns, vpcId: network.vpcId, loadBalancer: made, tags: plan.tags }, this.part());
    }
    return names;
  }

  private web(): WebLoadBalancer | undefined {
    const { applications, tags } = this.plan;
    if (applications === undefined) return undefined;
    const { loadBalancer } = applications;
    return new WebLoadBalancer(
      "web-load-balancer",
      {
        applications,
        vpcId: this.network.vpcId,
        subnetIds: this.network.subnetIdsOf(loadBalancer.segment),
        securityGroupId: this.securityGroups.id(loadBalancer.role),
        after: loadBalancer.internal ? [] : this.network.internetGateway,
        tags,
      },
      this.part(),
    );
  }

  private machines({ imported, now, registryPasswords, talosAuthority, watch }: EnvironmentArgs): Machines {
    const { plan, keys } = this;
    const running = Promise.resolve(watch).then((resolved) => resolved?.running);
    return new Machines(
      "machines",
      {
        machines: plan.machines,
        secrets: plan.secrets,
        ...defined({ imported, registryPasswords }),
        talosAuthority: defined({
          text: talosAuthority,
          running: running.then((status) => status?.authority),
          runningKeys: running.then((status) => status?.keys),
        }),
        keyArns: keys.arns,
        isStoredInTurns: true,
        now,
        tags: plan.tags,
      },
      this.part(),
    );
  }

  private functionSetting(key: FunctionKey, files: pulumi.asset.AssetMap): FunctionSetting {
    const role = key === "reconcile" ? "provisioning" : key;
    return {
      code: new pulumi.asset.AssetArchive(files),
      subnetIds: key === "reconcile" ? this.network.provisioningSubnetIds : this.network.subnetIdsOf("management"),
      securityGroupId: this.securityGroups.id("management-function"),
      roleArn: this.roleArn(role),
      rolePolicies: this.roles.policies[role] ?? [],
      logGroupName: planned(this.logGroups.names[key], `log group ${key}`),
      keyArn: this.keys.arns["machine-configs"],
      tags: key === "reconcile" ? { ...this.plan.tags, "palisade:role": role } : this.plan.tags,
    };
  }

  private jobs(
    files: pulumi.asset.AssetMap,
    { bundle, bundleSecretArn }: Machines,
    { provider }: KubernetesProvider,
  ): void {
    const { backups, tags, talosAccess: access } = this.plan;
    const jobArgs: BackupsArgs["jobArgs"] = (job, more) => ({
      ...this.functionSetting(job.key, { ...files, ...more }),
      job,
      // It is registered when the Kubernetes API answers.
      after: [provider],
      alarmTopicArn: this.alarmTopicArn,
    });
    const issuer = this.functionSetting("talosconfig", files);
    new TalosAccess("talos-access", { access, bundle, issuer, monitor: jobArgs(access.monitor) }, this.part());
    if (backups === undefined) return;
    const volumesRoleArn = this.roleArn("volume-snapshots");
    this.backups = new Backups("backups", { backups, jobArgs, bundleSecretArn, volumesRoleArn, tags }, this.part());
  }

  private kubernetes(
    { kubernetesAuthority }: Machines,
    { reachKubernetes, commands }: EnvironmentArgs,
    bastion: Bastion | undefined,
  ): KubernetesProvider {
    const { plan } = this;
    return new KubernetesProvider(
      "kubernetes",
      {
        environment: plan.environment,
        cluster: plan.machines.cluster.name,
        access: plan.access.kubernetes,
        authority: kubernetesAuthority,
        vpcId: this.network.vpcId,
        ...(commands === undefined ? {} : { commands }),
        // Replacing the bastion ends every session, so the new bastion has to exist first.
        through: bastion === undefined ? [] : [bastion],
        ready: bastion === undefined ? [] : [bastion.instanceId, bastion.standbyInstanceId ?? []].flat(),
        ...(reachKubernetes === undefined ? {} : { reach: () => this.clusterReady.then(reachKubernetes) }),
      },
      this.part(),
    );
  }

  private bastion(waysToAws: readonly pulumi.Resource[]): Bastion | undefined {
    const { bastion } = this.plan.access;
    if (bastion === undefined) return undefined;
    return new Bastion(
      "bastion",
      {
        bastion,
        subnetIds: this.network.subnetIds,
        securityGroupId: this.securityGroups.id("admin"),
        instanceProfileName: this.instanceProfile("bastion"),
        volumesKeyArn: this.keys.arns.volumes,
        after: [...waysToAws, ...(this.roles.policies.bastion ?? [])],
        tags: this.plan.tags,
      },
      this.part(),
    );
  }

  private clientVpn(): ClientVpn | undefined {
    const { clientVpn } = this.plan.access;
    if (clientVpn === undefined) return undefined;
    return new ClientVpn(
      "client-vpn",
      {
        clientVpn,
        vpcId: this.network.vpcId,
        subnetIds: this.network.subnetIds,
        securityGroupId: this.securityGroups.id("admin"),
        logGroupName: planned(this.logGroups.names["client-vpn"], "log group client-vpn"),
        tags: this.plan.tags,
      },
      this.part(),
    );
  }

  private roleArn(key: RoleKey): pulumi.Output<string> {
    return planned(this.roles.arns[key], `role ${key}`);
  }

  private instanceProfile(key: RoleKey): pulumi.Output<string> {
    return planned(this.roles.instanceProfileNames[key], `instance profile ${key}`);
  }
}

/** Synchronous for a plain value. Resource options such as `ignoreChanges` take no promise, so nodes may have to wait. */
function whenResolved<T, R>(value: T | Promise<T>, next: (value: T) => R | Promise<R>): R | Promise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}
