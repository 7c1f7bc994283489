import { MANAGED_BY_PALISADE_LABEL } from "../../model/kubernetes/object";
import type { Plan } from "../../model/plan";
import { describeUnreadyObjects } from "../../operations/failover/readiness";
import { findKubernetesObject, listKubernetesObjectPages } from "../../operations/kubernetes/api";
import { KubernetesObjectClient } from "../../operations/kubernetes/objects";
import { checkGatewayTargetHealth } from "../../operations/target-health";
import { buildPvc } from "./memory-cluster";

jest.mock("../../operations/target-health");
jest.mock("../../operations/kubernetes/api", () => ({
  ...jest.requireActual("../../operations/kubernetes/api"),
  findKubernetesObject: jest.fn(),
  listKubernetesObjectPages: jest.fn(),
}));

const metadata = { namespace: "shop", name: "db" };
const PLAN = { account: {}, gateways: [{ name: "applications" }] } as unknown as Plan;
const READY = { conditions: [{ type: "Ready", status: "True" }] };
const HEALTHY = {
  "/api/v1": { resources: [{ kind: "PersistentVolumeClaim", name: "persistentvolumeclaims" }] },
  data: { status: { phase: "Bound" } },
  kustomizations: { items: [{ metadata, spec: {}, status: READY }] },
  helmreleases: { items: [{ metadata, spec: { suspend: true } }] },
  statefulsets: { items: [{ metadata, spec: { replicas: 1 }, status: { readyReplicas: 1 } }] },
  deployments: { items: [{ metadata: { ...metadata, namespace: "kube-system" }, spec: { replicas: 1 } }] },
  pods: [{ metadata: { ...metadata, ownerReferences: [{ kind: "Job" }] }, status: { phase: "Pending" } }],
  areTargetsHealthy: true,
};

/** `changes`: answers by the end of their path. */
function check(changes: object): Promise<readonly string[]> {
  const answers = { ...HEALTHY, ...changes };
  jest
    .mocked(findKubernetesObject)
    .mockImplementation(
      async (_, path) => Object.entries(answers).find(([end]) => path.replace(/[?&]limit=\d+$/, "").endsWith(end))?.[1],
    );
  jest.mocked(listKubernetesObjectPages).mockImplementation(async function* () {
    yield { items: answers.pods, next: "" };
  });
  jest.mocked(checkGatewayTargetHealth).mockResolvedValue([answers.areTargetsHealthy, "public: 0 of 1 healthy"]);
  const cluster = new KubernetesObjectClient({
    config: {},
    session: async () => ({ readyKubernetes: async () => ({}) }),
  } as never);
  return describeUnreadyObjects(cluster, PLAN, [buildPvc()], []);
}

test("accepts a cluster that serves, whatever its Jobs, suspended releases and kube-system do", async () => {
  expect(await check({})).toEqual([]);
});

test("reports a stuck source only if its namespace waits", async () => {
  const conditions = [{ type: "Ready", status: "False", message: "authentication required" }];
  const gitrepositories = { items: [{ metadata, spec: {}, status: { conditions } }] };
  expect(await check({ gitrepositories })).toEqual([]);
  expect(await check({ gitrepositories, kustomizations: { items: [{ metadata, spec: {} }] } })).toContain(
    "GitRepository shop/db is not ready (authentication required)",
  );
});

test("reports a source's URL without its credentials", async () => {
  const message = "unable to clone 'https://bot:pw@git.example.com/shop?key=1': denied";
  const status = { conditions: [{ type: "Ready", status: "False", message }] };
  const gitrepositories = { items: [{ metadata, spec: {}, status }] };
  expect(await check({ gitrepositories, kustomizations: { items: [{ metadata, spec: {} }] } })).toContain(
    "GitRepository shop/db is not ready (unable to clone 'https://git.example.com/shop': denied)",
  );
});

test("reports a suspended source only if its namespace waits", async () => {
  const source = { metadata: { ...metadata, labels: MANAGED_BY_PALISADE_LABEL }, spec: { suspend: true } };
  const gitrepositories = { items: [source] };
  expect(await check({ gitrepositories })).toEqual([]);
  expect(await check({ gitrepositories, kustomizations: { items: [{ metadata, spec: {} }] } })).toContainEqual(
    expect.stringContaining("GitRepository shop/db is suspended"),
  );
});

test.each<[string, object]>([
  ["Kustomization shop/db is not ready (not applied yet)", { kustomizations: { items: [{ metadata, spec: {} }] } }],
  [
    "Kustomization shop/db is suspended",
    {
      kustomizations: {
        items: [
          { metadata: { ...metadata, labels: MANAGED_BY_PALISADE_LABEL }, spec: { suspend: true }, status: READY },
        ],
      },
    },
  ],
  ["Application shop/db is not synced yet", { "v1alpha1/applications": { items: [{ metadata }] } }],
  ["PVC shop/data had a pod in the backup", { data: { status: { phase: "Pending" } } }],
  [
    "StatefulSet shop/db has 0 of 1 pods ready (this PVC would be empty)",
    {
      statefulsets: { items: [{ metadata, spec: { replicas: 1 } }] },
      FailedCreate: { items: [{ involvedObject: metadata, message: "this PVC would be empty" }] },
    },
  ],
  [
    "Pod shop/db is not ready (ImagePullBackOff)",
    { pods: [{ metadata, status: { containerStatuses: [{ state: { waiting: { reason: "ImagePullBackOff" } } }] } }] },
  ],
  ["Certificate gateway/applications is not Ready", { "certificates/applications": {} }],
  ["targets are not healthy", { areTargetsHealthy: false }],
])("reports: %s", async (problem, changes) => {
  expect(await check(changes)).toEqual([expect.stringContaining(problem)]);
});
