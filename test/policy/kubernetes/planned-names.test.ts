/** The policy pack doesn't import the plan, so it has its own copies of the names that it recognizes. */
import { buildGroupPermissions } from "../../../model/kubernetes/namespace-groups";
import { buildScraperAccessObjects, type MetricsScraperConfig } from "../../../model/kubernetes/scraper";
import { EDITORS_BINDING, SCRAPER_BINDING } from "../../../policy/kubernetes/cluster-administrators";

test("the pack knows the name of the binding that gives a namespace's editors the role edit", () => {
  const objects = buildGroupPermissions("shop", { edit: ["shop-team"] });
  expect(objects.filter(({ metadata }) => metadata.name === EDITORS_BINDING)).toMatchObject([
    { kind: "RoleBinding", roleRef: { kind: "ClusterRole", name: "edit" } },
  ]);
});

test("the pack knows the name of the scraper's binding", () => {
  const scraper = { namespace: "monitoring", serviceAccount: "prometheus" } as MetricsScraperConfig;
  const bindings = buildScraperAccessObjects(scraper, []).filter(({ kind }) => kind === "ClusterRoleBinding");
  expect(bindings.map(({ metadata }) => metadata.name)).toEqual([SCRAPER_BINDING]);
});
