import type * as pulumi from "@pulumi/pulumi";
import type { PodRoleRestrictions } from "../../model/iam/pod-role-problems";
import type { NamespacePlanningInputs } from "../../model/kubernetes/allowed-traffic";

/**
 * The providers and cluster settings that `ApplicationNamespace` and `PodRole` need. The result of `deploy()`
 * implements this interface.
 */
export interface ApplicationClusterContext {
  readonly aws: pulumi.ProviderResource;
  readonly kubernetes: {
    readonly provider: pulumi.ProviderResource;
    readonly deletedWith: pulumi.Resource;
    readonly dependsOn?: pulumi.Resource[];
  };
  readonly applications: PodRoleRestrictions & {
    readonly surroundings: NamespacePlanningInputs;
    readonly region: string;
    /** The name prefix of the IAM roles for pods. The deploy role may create pod roles only with this prefix. */
    readonly rolePrefix: string;
    /** Returns the ARN of the IAM role with the given name. The ARN is computed, so that it is known in a preview. */
    readonly roleArn: (name: string) => string;
    readonly tags: Readonly<Record<string, string>>;
    /** Returns an IAM trust policy that lets one Kubernetes service account assume a role. */
    readonly trust: (namespace: string, serviceAccount: string) => object;
    /**
     * Whether the API server automatically adds the settings for a service account's IAM role to the pods that use the
     * service account, when it admits them. Before Kubernetes 1.36 it doesn't, so each pod's manifest must contain
     * these settings.
     */
    readonly addsRoles: boolean;
    /** Whether the roles are those of a failover rehearsal. */
    readonly isRehearsal?: boolean;
    /** The namespaces of `gitOps.repositories`, each with the names of its `PodRole`s by service account. */
    readonly repositories?: readonly {
      readonly namespace: string;
      readonly podRoles?: Readonly<Record<string, string>> | undefined;
    }[];
    /** The deployed service accounts of `PodRole`s that Pulumi would delete, each as "namespace/name". */
    readonly unretainedServiceAccounts?: readonly string[];
  };
}
