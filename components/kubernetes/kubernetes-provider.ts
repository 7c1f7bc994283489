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
   * ID of the VPC, which shows whether the cluster can exist yet. While the ID is unknown, as in the first preview, the
   * provider gets a kubeconfig that reaches no cluster. Without this, an imported CA would already give a complete
   * kubeconfig, and the provider would run its credential command for every object, and fail each time.
   */
  readonly vpcId?: pulumi.Output<string>;
  /**
   * The resources that the connection to the Kubernetes API goes through, such as the bastion. They must exist from
   * before the first object is created until the last one is deleted.
   */
  readonly through: readonly pulumi.Resource[];
  /** Outputs that must all have a value before the Kubernetes API can be used. */
  readonly ready: readonly pulumi.Output<unknown>[];
  /** Waits until the machine that runs Pulumi can reach the Kubernetes API. A preview doesn't call this function. */
  readonly reach?: () => Promise<void>;
}

/**
 * The Pulumi provider for all Kubernetes objects. It is registered only once the Kubernetes API answers, because it
 * looks for the cluster only at registration, and otherwise treats the cluster as unreachable for the whole run.
 *
 * The settings `deleteUnreachable`, `skipUpdateUnreachable` and `upsertExistingObjects` are left unset instead of
 * false, so that their environment variables can turn them on for one run. They are for a cluster that is gone, and for
 * objects that already exist.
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
          await Promise.all(args.ready.map(waitForOutput));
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

/**
 * Waits until an output has a value, without recording a dependency in the state. A preview can't wait for the output,
 * so a dependency here would make an update's dependencies differ from its preview's.
 */
function waitForOutput(output: pulumi.Output<unknown>): Promise<void> {
  return new Promise((resolve) => {
    output.apply(() => resolve());
  });
}

interface ClusterConnectionArgs {
  readonly machines: Machines;
  readonly bastion: Bastion | undefined;
  readonly clusterReady: Promise<void>;
  readonly reachKubernetes?: KubernetesProviderArgs["reach"];
  readonly commands?: KubernetesProviderArgs["commands"];
}

export function createKubernetesProvider(
  { plan, network }: BaseInfrastructure,
  { machines, bastion, clusterReady, reachKubernetes, commands }: ClusterConnectionArgs,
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
      // The provider depends on the bastion. Replacing the bastion ends every session, so the new bastion has to exist
      // first.
      through: bastion === undefined ? [] : [bastion],
      ready: bastion === undefined ? [] : [bastion.instanceId, bastion.standbyInstanceId ?? []].flat(),
      ...omitUndefined({ commands, reach: reachKubernetes && (() => clusterReady.then(reachKubernetes)) }),
    },
    opts,
  );
}
