/** The application that the drill `new-cluster` moves, and what an attacker adds to it. */
import { EBS_CSI_DRIVER_NAME, STORAGE_CLASS_NAME } from "../../../model/kubernetes/volume-classes";
import type { Site } from "./site";

const PVC_NAME = "data-db-0";
const STORAGE = { accessModes: ["ReadWriteOnce"], storageClassName: STORAGE_CLASS_NAME };
const REQUEST = { ...STORAGE, resources: { requests: { storage: "7Gi" } } };
const RBAC = "rbac.authorization.k8s.io";

/** A detached volume, as the EBS driver of `environment` tags it. Returns its ID. */
export async function createVolume({ account: { ec2, kms }, plan }: Site, environment: string): Promise<string> {
  const Tags = Object.entries({
    [`kubernetes.io/cluster/palisade-${environment}`]: "owned",
    "ebs.csi.aws.com/cluster": "true",
    "kubernetes.io/created-for/pvc/namespace": "shop",
    "kubernetes.io/created-for/pvc/name": PVC_NAME,
    "kubernetes.io/created-for/pv/name": "pvc-1",
  }).map(([Key, Value]) => ({ Key, Value }));
  const { VolumeId = "" } = await ec2.createVolume({
    AvailabilityZone: `${plan.account.region}a`,
    Size: 7,
    Encrypted: true,
    KmsKeyId: (await kms.createKey()).KeyMetadata?.Arn,
    TagSpecifications: [{ ResourceType: "volume", Tags }],
  });
  return VolumeId;
}

export function describeApplication(volumeHandle: string): object {
  const web = { app: "web" };
  const report = describePod("report");
  return toList([
    ["v1", "ConfigMap", "settings", { data: { open: "no" } }],
    ["v1", "Secret", "password", { stringData: { password: "old password" } }],
    ["v1", "ServiceAccount", "web", {}],
    ["v1", "Service", "web", { spec: { selector: web, ports: [{ port: 80, targetPort: 8080 }] } }],
    [
      "v1",
      "PersistentVolume",
      "pvc-1",
      { spec: { ...STORAGE, capacity: { storage: "7Gi" }, csi: { driver: EBS_CSI_DRIVER_NAME, volumeHandle } } },
    ],
    [
      "v1",
      "PersistentVolumeClaim",
      PVC_NAME,
      { metadata: { name: PVC_NAME, labels: { app: "db" } }, spec: { ...REQUEST, volumeName: "pvc-1" } },
    ],
    ["apps/v1", "Deployment", "web", { spec: { selector: { matchLabels: web }, template: describePod("web") } }],
    [
      "apps/v1",
      "StatefulSet",
      "db",
      {
        spec: {
          selector: { matchLabels: { app: "db" } },
          template: describePod("db"),
          volumeClaimTemplates: [{ metadata: { name: "data" }, spec: REQUEST }],
        },
      },
    ],
    [
      "batch/v1",
      "CronJob",
      "report",
      {
        spec: {
          schedule: "0 0 1 1 *",
          jobTemplate: { spec: { template: { ...report, spec: { ...report.spec, restartPolicy: "Never" } } } },
        },
      },
    ],
    [
      "networking.k8s.io/v1",
      "NetworkPolicy",
      "web",
      { spec: { podSelector: { matchLabels: web }, ingress: [{ from: [{ podSelector: {} }] }] } },
    ],
    [
      "cilium.io/v2",
      "CiliumNetworkPolicy",
      "web",
      { spec: { endpointSelector: { matchLabels: web }, ingress: [{ fromEndpoints: [{}] }] } },
    ],
  ]);
}

export function describeBackdoors(): object {
  const binding = {
    roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", namespace: "shop", name: "web" }],
  };
  return toList([
    [`${RBAC}/v1`, "RoleBinding", "backdoor", binding],
    [`${RBAC}/v1`, "ClusterRoleBinding", "backdoor", binding],
  ]);
}

function describePod(app: string): { readonly metadata: object; readonly spec: object } {
  const container = {
    name: app,
    image: "lab.invalid/busybox:1",
    args: ["sleep", "86400"],
    envFrom: [{ configMapRef: { name: "settings" } }, { secretRef: { name: "password" } }],
    resources: { requests: { cpu: "1m", memory: "8Mi" }, limits: { memory: "32Mi" } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
  };
  return {
    metadata: { labels: { app } },
    spec: {
      serviceAccountName: "web",
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      securityContext: { runAsNonRoot: true, runAsUser: 65534, seccompProfile: { type: "RuntimeDefault" } },
      containers: [container],
    },
  };
}

function toList(rows: readonly (readonly [apiVersion: string, kind: string, name: string, content: object])[]): object {
  const items = rows.map(([apiVersion, kind, name, content]) => ({ apiVersion, kind, metadata: { name }, ...content }));
  return { apiVersion: "v1", kind: "List", items };
}
