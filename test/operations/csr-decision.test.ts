import {
  type CertificateSigningRequest,
  type CsrDecisionContext,
  decideCsrApproval,
  KUBELET_CLIENT_SIGNER,
  KUBELET_SERVING_SIGNER,
} from "../../operations/reconcile/csr-decision";
import { createCsr } from "../support/operations/csr";

const [WORKER, CONTROL_PLANE] = ["ip-10-0-1-5.eu-west-1.compute.internal", "ip-10-0-0-5.eu-west-1.compute.internal"];
const atMinute = (minute: number): Date => new Date(Date.UTC(2030, 0, 1, 0, minute));
const CSR_CONTEXT: CsrDecisionContext = {
  tokens: { worker: "worker.x", controlPlane: "plane0.x" },
  region: "eu-west-1",
  controlPlanes: [{ address: "10.0.0.5" }],
  workers: [{ address: "10.0.1.5", launched: atMinute(0) }],
  nodes: [],
  now: atMinute(5),
};

interface Case {
  readonly name?: string;
  readonly minute?: number;
  readonly edit?: (pem: string) => string;
  readonly spec?: Partial<CertificateSigningRequest["spec"]>;
  readonly facts?: Partial<CsrDecisionContext>;
}

function register(created: number, heartbeat: number): Case {
  const metadata = { name: WORKER, creationTimestamp: atMinute(created).toISOString() };
  return {
    facts: {
      nodes: [{ metadata, status: { conditions: [{ lastHeartbeatTime: atMinute(heartbeat).toISOString() }] } }],
    },
  };
}

function startCluster(minute: number, now: number): Case {
  const nodes = [minute, now].map((created) => ({
    metadata: { name: CONTROL_PLANE, creationTimestamp: atMinute(created).toISOString() },
  }));
  return { minute: now, facts: { nodes, now: atMinute(now) } };
}

const ROTATED = { worker: "worke2.x", controlPlane: "plane2.x" };
const groups = ["system:bootstrappers:nodes"];

// biome-ignore format: a table
it.each<[string, string, Case]>([
  ["a new worker", "Approved", {}],
  ["a worker with the other token of a rotation", "Approved", { facts: { tokens: { ...ROTATED, accepted: CSR_CONTEXT.tokens } } }],
  ["a worker with a dropped token", "Pending", { facts: { tokens: ROTATED } }],
  ["a new worker in us-east-1", "Approved", { name: "ip-10-0-1-5.ec2.internal", facts: { region: "us-east-1" } }],
  ["a new worker with its predecessor's Node", "Approved", register(-60, -1)],
  ["a worker that took that Node over", "Pending", register(-60, 2)],
  ["a worker that has registered", "Pending", register(2, -1)],
  ["a registered worker in another domain", "Pending", { ...register(2, 2), name: "ip-10-0-1-5.ec2.internal" }],
  ["an old instance", "Pending", { facts: { now: atMinute(31) } }],
  ["an old instance that waited for the control plane", "Approved", startCluster(120, 125)],
  ["an old instance in an old cluster with a new node", "Pending", startCluster(120, 151)],
  ["a new worker in an old cluster", "Approved", startCluster(-120, 5)],
  ["a CSR from before the instance", "Pending", { minute: -1 }],
  ["no instance", "Pending", { facts: { workers: [] } }],
  ["a control plane node's name", "Pending", { name: CONTROL_PLANE }],
  ["two common names", "Pending", { name: `${WORKER}, CN=system:node:${CONTROL_PLANE}` }],
  ["a second group", "Pending", { name: `${WORKER}, O=system:masters` }],
  ["two PEM blocks", "Pending", { edit: (pem) => pem + pem }],
  ["broken DER", "Pending", { edit: (pem) => pem.replace(/\n.{8}/, "\n") }],
  ["another signer", "Pending", { spec: { signerName: "kubernetes.io/kube-apiserver-client" } }],
  ["a revoked token", "Pending", { spec: { username: "system:bootstrap:former" } }],
  ["a token that had automatic approval", "Denied", { spec: { groups } }],
  ["the control plane nodes' token", "Pending", { spec: { groups, username: "system:bootstrap:plane0" } }],
  ["a control plane node's server", "Approved", { spec: { signerName: KUBELET_SERVING_SIGNER, username: `system:node:${CONTROL_PLANE}` } }],
  ["a worker's server", "Pending", { spec: { signerName: KUBELET_SERVING_SIGNER, username: `system:node:${WORKER}` } }],
])("%s: %s", async (_, expected, { name = WORKER, minute = 1, edit = String, spec, facts }) => {
  const { pem } = await createCsr(`O=system:nodes, CN=system:node:${name}`);
  const csr = {
    metadata: { name: "csr", creationTimestamp: atMinute(minute).toISOString() },
    spec: { signerName: KUBELET_CLIENT_SIGNER, username: "system:bootstrap:worker", request: btoa(edit(pem)), ...spec },
  };
  expect(decideCsrApproval(csr, { ...CSR_CONTEXT, ...facts }) ?? "Pending").toBe(expected);
});
