import { Provider } from "@pulumi/kubernetes/provider";
import * as pulumi from "@pulumi/pulumi";
import type { KubernetesAccessPlan } from "../../model/access";
import { buildCredentialCommand, renderExecKubeconfig, renderPlaceholderKubeconfig } from "../../model/kubeconfig";
import { omitUndefined } from "../../model/optional-properties";
import type { Bastion } from "../access/bastion";
import { Component } from "../component";
import type { BaseInfrastructure } from "../foundation";
import type { Machines } from "../nodes/machines";
import { withFallbackIfUnknown } from "../when-resolved";

export interface KubernetesProviderArgs {
  readonly environment: string;
  /**
   * Path of the file that starts Palisade's CLI, relative to the project's folder. The kubeconfig's credential plugin
   * runs this file. The default is `cli/start.mjs`, its path in a checkout of Palisade.
   */
  readonly commands?: string;
  readonly cluster: string;
  readonly access: KubernetesAccessPlan;
  /** PEM certificate of the cluster's CA. */
  readonly authority: pulumi.Output<string>;
  /**
   * ID of the VPC. If the ID is still unknown, as in the first preview, the cluster can't exist yet, so the provider
   * gets a placeholder kubeconfig that reaches no cluster.
   *
   * An unknown CA certificate would not be enough to detect this case, because an imported CA is known from the start.
   * The provider would then get the real kubeconfig, run its credential plugin for every object, and fail each time.
   */
  readonly vpcId?: pulumi.Output<string>;
  /**
   * The resources that the connection to the Kubernetes API goes through, such as the bastion. They must exist from
   * before the first object is created until the last one is deleted.
   */
  readonly through: readonly pulumi.Resource[];
  /** Waits until the machine that runs Pulumi can reach the Kubernetes API. A preview doesn't call this function. */
  readonly reach?: () => Promise<void>;
}

/**
 * The Pulumi provider for all Kubernetes objects. In an update, the provider is registered only once the Kubernetes API
 * answers. The reason is that the provider tries to reach the cluster just once, at registration. If that fails, it
 * treats the cluster as unreachable for the whole run.
 *
 * The settings `deleteUnreachable`, `skipUpdateUnreachable` and `upsertExistingObjects` are left unset instead of
 * false, so that a user can turn them on for one run with their environment variables. The first two help if the
 * cluster is gone, and the third if objects already exist.
 */
export class KubernetesProvider extends Component {
  readonly provider: Provider;
  /** The provider's kubeconfig. It contains no secret, because it uses a credential plugin. */
  readonly kubeconfig: pulumi.Output<string>;

  constructor(name: string, args: KubernetesProviderArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:kubernetes:Provider", name, opts);
    const { environment, cluster, access } = args;
    const credential = buildCredentialCommand(environment, args.commands);
    const clusterKubeconfig = pulumi
      .unsecret(args.authority)
      .apply((caCertificate) => renderExecKubeconfig({ cluster, access, caCertificate, credential }));
    this.kubeconfig = pulumi.runtime.isDryRun()
      ? withFallbackIfUnknown(clusterKubeconfig, renderPlaceholderKubeconfig(cluster), args.vpcId)
      : clusterKubeconfig.apply(async (text) => {
          await args.reach?.();
          return text;
        });
    this.provider = new Provider(
      name,
      {
        kubeconfig: this.kubeconfig,
        // While `clusterIdentifier` stays the same, a change to the kubeconfig doesn't replace the provider, which
        // would replace every Kubernetes object too.
        clusterIdentifier: cluster,
      },
      this.child({ dependsOn: [...args.through] }),
    );
    this.registerOutputs({});
  }
}

interface ClusterConnectionArgs {
  readonly machines: Machines;
  readonly bastion: Bastion | undefined;
  readonly reach: () => Promise<void>;
  readonly commands?: KubernetesProviderArgs["commands"];
}

export function createKubernetesProvider(
  { plan, network }: BaseInfrastructure,
  { machines, bastion, reach, commands }: ClusterConnectionArgs,
  opts: pulumi.ComponentResourceOptions,
): KubernetesProvider {
  return new KubernetesProvider(
    "kubernetes",
    {
      environment: plan.environment,
      cluster: plan.machines.cluster.name,
      access: plan.access.kubernetes,
      authority: machines.kubernetesAuthority,
      vpcId: network.vpcId,
      // The Kubernetes provider depends on the bastion, because it reaches the API through SSM sessions on the bastion.
      // Replacing the bastion ends those sessions, so the new bastion has to exist before the provider is used.
      through: bastion === undefined ? [] : [bastion],
      reach,
      ...omitUndefined({ commands }),
    },
    opts,
  );
}
