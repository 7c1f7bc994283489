import { gitOpsSchema } from "../../config/git-ops-schema";
import { gitOpsNamespaces } from "../../model/kubernetes/git-ops";
import { stackConfig } from "./stack-config";

function planRepository(settings: object): Readonly<Record<string, unknown>> {
  const repositories = [{ namespace: "shop", url: "https://git.example.com/shop", ...settings }];
  const groups = gitOpsNamespaces({ ...stackConfig(), gitOps: gitOpsSchema.parse({ repositories }) }, {});
  return Object.fromEntries(
    groups.flatMap(({ objects }) => objects).map((one) => [`${one.kind}/${one.metadata.name}`, one]),
  );
}

test("a repository waits for healthy workloads, and may take volume snapshots", () => {
  expect(planRepository({})).toMatchObject({
    "Kustomization/applications": { spec: { wait: true } },
    "Role/snapshots": { rules: [{ apiGroups: ["snapshot.storage.k8s.io"], resources: ["volumesnapshots"] }] },
    "RoleBinding/flux-snapshots": { roleRef: { name: "snapshots" }, subjects: [{ name: "flux", namespace: "shop" }] },
  });
});

test("a repository's entry sets wait, allow and quota", () => {
  expect(planRepository({ wait: false, allow: { api: { to: "kubernetes-api" } }, quota: { pods: 9 } })).toMatchObject({
    "Kustomization/applications": { spec: { wait: false } },
    "CiliumNetworkPolicy/allow-api": { spec: { egress: [{ toEntities: ["kube-apiserver"] }] } },
    "ResourceQuota/quota": { spec: { hard: { pods: "9", "requests.cpu": "8" } } },
  });
});
