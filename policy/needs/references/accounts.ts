/** Finds service accounts that pods name and nothing creates, and accounts that expect their IAM role from EKS. */
import { findPodSpec, isKind } from "../../kubernetes/kubernetes-objects";
import { ROLE_BINDING_KINDS } from "../../kubernetes/role-bindings";
import { getAtPath, toArrayOrEmpty } from "../../stack/value";
import { findNamespaceForm } from "../facts";
import { formatNamespaceSettings, formatSettings } from "../namespace-settings";
import type { NeedFinder, NeedFix, NeedsContext, UnmetNeed } from "../need";
import { areAllObjectsKnown } from "./known-objects";
import { formatNewObject, isName } from "./object-fixes";

const EKS_ROLE_ANNOTATION = "eks.amazonaws.com/role-arn";
/** The first minor version of Kubernetes in which admission gives pods their role. */
const FIRST_MINOR_THAT_ADDS_ROLES = 36;

export const findMissingAccounts: NeedFinder = (context) => {
  const bound = new Set(
    context
      .listOfKind(...ROLE_BINDING_KINDS)
      .flatMap(({ body, namespace }) =>
        toArrayOrEmpty(body["subjects"]).map(
          (subject) => `${String(getAtPath(subject, "namespace") ?? namespace)}/${String(getAtPath(subject, "name"))}`,
        ),
      ),
  );
  return context.subjects.flatMap((object): readonly UnmetNeed[] => {
    const spec = findPodSpec(object)?.spec.value;
    const name = getAtPath(spec, "serviceAccountName") || getAtPath(spec, "serviceAccount");
    const { namespace } = object;
    if (!isName(name) || name === "default" || !areAllObjectsKnown(context, namespace)) return [];
    if (context.find("/ServiceAccount", namespace, name) !== undefined) return [];
    // Only an account with permissions has a use for its API token.
    const token = bound.has(`${namespace}/${name}`) ? {} : { automountServiceAccountToken: false };
    const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace }, ...token };
    const message = `uses the service account ${name}, which doesn't exist, so its pods are rejected`;
    return [
      {
        object,
        message,
        fixes: [{ instruction: "Add", lines: formatNewObject(object, account) }],
        identity: { account: name },
      },
    ];
  });
};

export const findEksRoleAnnotations: NeedFinder = (context) => {
  const withRole = new Set(context.facts.provisions?.accountsWithRole);
  return context.subjects.flatMap((object): readonly UnmetNeed[] => {
    const { name, namespace, body } = object;
    if (!isKind(object, "/ServiceAccount") || !getAtPath(body, "metadata", "annotations", EKS_ROLE_ANNOTATION))
      return [];
    if (!isName(name) || !isName(namespace) || withRole.has(`${namespace}/${name}`)) return [];
    const message = `has the annotation ${EKS_ROLE_ANNOTATION}, which only EKS reads, so its pods get no IAM role`;
    return [{ object, message, fixes: suggestPodRole(context, namespace, name), identity: "role" }];
  });
};

function suggestPodRole(context: NeedsContext, namespace: string, account: string): readonly NeedFix[] {
  const role = namespace === account ? account : `${namespace}-${account}`;
  const args = formatSettings({ namespace, serviceAccount: account, createServiceAccount: false }, "program", "  ");
  const lines = [`new PodRole(${JSON.stringify(role)}, {`, "  cluster,", ...args, "  policy,", "});"];
  const isRepository = findNamespaceForm(context.facts, namespace) === "stack-file";
  const order = isRepository ? "" : ", after the namespace and before the pods (dependsOn)";
  const minor = Number(context.facts.provisions?.kubernetesVersion?.split(".")[1]);
  const identity = minor < FIRST_MINOR_THAT_ADDS_ROLES ? ", and give the pods its property identity" : "";
  return [
    { instruction: `Add to the program${order}, with the old role's permissions as policy${identity}`, lines },
    ...(isRepository ? [formatNamespaceSettings(namespace, "stack-file", { podRoles: { [account]: role } })] : []),
  ];
}
