/** The objects that a stack owns in a namespace, and a team's manifests that declare them again. */
import { getStackViewForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { collectKubernetesObjects } from "../../../policy/kubernetes/kubernetes-objects";
import { findSecondOwners, listOwnedObjects } from "../../../policy/kubernetes/object-owners";
import { createResource, createState } from "../../support/policy/fixture";

const read = (...resources: readonly UntypedStateResource[]) =>
  collectKubernetesObjects(getStackViewForPolicies(createState(...resources))).objects;
const create = (kind: string, name: string, namespace = "shop"): UntypedStateResource =>
  createResource(`kubernetes:core/v1:${kind}`, `${namespace}-${name}`, { metadata: { name, namespace } });

const owned = listOwnedObjects(
  read(
    { ...create("ServiceAccount", "web"), parent: createResource("palisade:kubernetes:PodRole", "uploads").urn },
    create("ServiceAccountPatch", "default"),
    create("ServiceAccount", "worker", "blog"),
  ),
  "shop",
);

it("a stack owns what it creates in the namespace, and not what it patches", () => {
  expect(owned).toEqual([
    { group: "", kind: "ServiceAccount", namespace: "shop", name: "web", owner: "PodRole uploads" },
  ]);
});

it("a manifest of an owned object is denied", () => {
  const manifests = read(
    create("ServiceAccount", "web"),
    create("Service", "web"),
    create("ServiceAccount", "default"),
  );
  const message = expect.stringMatching(/PodRole uploads.*createServiceAccount: false/);
  expect([...findSecondOwners(owned, manifests)]).toMatchObject([[manifests[0], { action: "deny", message }]]);
});
