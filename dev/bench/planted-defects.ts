/**
 * Defines a small stack that is written in another style than Palisade's, with planted defects from the checklist. Each
 * defect is on one resource and belongs to one checklist item. The tests require the policies to find all defects, and
 * the benchmark runs checkov on the same resources.
 */

import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../cli/evaluate/state-view";
import type { ChecklistItemId } from "../../policy/checklist/checklist";

export interface PlantedDefect {
  readonly item: ChecklistItemId;
  /** The name of the resource that has the defect. */
  readonly resource: string;
  readonly what: string;
}

export const PLANTED_DEFECTS: readonly PlantedDefect[] = [
  { item: "INF-03", resource: "talos-open", what: "Talos API (50000/tcp) open to the internet" },
  { item: "INF-05", resource: "etcd-open", what: "etcd (2379-2380/tcp) open to the internet" },
  { item: "INF-06", resource: "kubelet-open", what: "kubelet (10250/tcp) open to the internet" },
  { item: "INF-15", resource: "people", what: "Client VPN without a log of connections" },
  { item: "MON-01", resource: "main", what: "VPC flow log of accepted traffic only" },
  { item: "BCK-01", resource: "etcd-backup", what: "schedule of the etcd backup disabled" },
  { item: "INF-17", resource: "workers", what: "launch template with an unencrypted volume" },
  { item: "K8S-09", resource: "shop", what: "namespace without Pod Security labels" },
  { item: "INF-20", resource: "allow-all", what: "NetworkPolicy that allows all, beside a default deny" },
  { item: "ACC-08", resource: "everybody-admin", what: "cluster-admin bound to system:authenticated" },
  { item: "ACC-10", resource: "shop-default", what: "default service account with its token mounted" },
];

const ACCOUNT = "123456789012";
const arn = (service: string, rest: string) => `arn:aws:${service}:eu-central-1:${ACCOUNT}:${rest}`;
const KEY = arn("kms", "key/0f1e2d3c-4b5a-4978-8765-43210fedcba9");

function createResource(
  type: string,
  name: string,
  inputs: Readonly<Record<string, unknown>>,
  outputs: Readonly<Record<string, unknown>> = {},
): UntypedStateResource {
  const id = `${name}-1`;
  return { urn: `urn:pulumi:live::shop::${type}::${name}`, type, id, inputs, outputs: { ...inputs, id, ...outputs } };
}

const createOpenIngressRule = (name: string, from: number, to: number) =>
  createResource("aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule", name, {
    securityGroupId: "nodes-1",
    description: "opened for a test",
    ipProtocol: "tcp",
    fromPort: from,
    toPort: to,
    cidrIpv4: "0.0.0.0/0",
  });

const createKubernetesObject = (
  type: string,
  kind: string,
  apiVersion: string,
  name: string,
  namespace: string | undefined,
  body: object,
) =>
  createResource(`kubernetes:${type}`, name, {
    apiVersion,
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    ...body,
  });

const createNetworkPolicy = (name: string, body: object) =>
  createKubernetesObject("networking.k8s.io/v1:NetworkPolicy", "NetworkPolicy", "networking.k8s.io/v1", name, "shop", {
    spec: { podSelector: {}, policyTypes: ["Ingress", "Egress"], ...body },
  });

export const STACK_WITH_PLANTED_DEFECTS: PulumiStateForPolicies = {
  deployment: {
    resources: [
      createResource("aws:ec2/vpc:Vpc", "main", { cidrBlock: "10.0.0.0/16", enableDnsHostnames: true }),
      createResource("aws:ec2/defaultSecurityGroup:DefaultSecurityGroup", "default", { vpcId: "main-1" }),
      createResource("aws:ec2/securityGroup:SecurityGroup", "nodes", {
        vpcId: "main-1",
        description: "nodes of the cluster",
      }),
      createOpenIngressRule("talos-open", 50000, 50000),
      createOpenIngressRule("etcd-open", 2379, 2380),
      createOpenIngressRule("kubelet-open", 10250, 10250),
      createResource("aws:ec2clientvpn/endpoint:Endpoint", "people", {
        description: "administrators",
        clientCidrBlock: "10.9.0.0/22",
        serverCertificateArn: arn("acm", "certificate/1"),
        splitTunnel: true,
        authenticationOptions: [
          { type: "certificate-authentication", rootCertificateChainArn: arn("acm", "certificate/2") },
          { type: "federated-authentication", samlProviderArn: `arn:aws:iam::${ACCOUNT}:saml-provider/people` },
        ],
        connectionLogOptions: { enabled: false },
      }),
      createResource(
        "aws:cloudwatch/logGroup:LogGroup",
        "flows",
        { name: "/flows", retentionInDays: 400, kmsKeyId: KEY },
        { arn: arn("logs", "log-group:/flows") },
      ),
      createResource("aws:ec2/flowLog:FlowLog", "flow-log", {
        vpcId: "main-1",
        trafficType: "ACCEPT",
        logDestination: arn("logs", "log-group:/flows"),
        iamRoleArn: `arn:aws:iam::${ACCOUNT}:role/flows`,
      }),
      createResource(
        "aws:lambda/function:Function",
        "etcd-snapshot",
        {
          name: "etcd-snapshot",
          runtime: "nodejs22.x",
          role: `arn:aws:iam::${ACCOUNT}:role/backup`,
          tags: { "palisade:purpose": "etcd-backup" },
        },
        { arn: arn("lambda", "function:etcd-snapshot") },
      ),
      createResource("aws:cloudwatch/eventRule:EventRule", "etcd-backup", {
        name: "etcd-backup",
        scheduleExpression: "rate(6 hours)",
        state: "DISABLED",
      }),
      createResource("aws:cloudwatch/eventTarget:EventTarget", "etcd-backup-target", {
        rule: "etcd-backup",
        arn: arn("lambda", "function:etcd-snapshot"),
      }),
      createResource("aws:ec2/launchTemplate:LaunchTemplate", "workers", {
        imageId: "ami-0f1e2d3c4b5a69788",
        instanceType: "m7i.large",
        metadataOptions: { httpTokens: "required", httpPutResponseHopLimit: 1 },
        blockDeviceMappings: [{ deviceName: "/dev/xvda", ebs: { volumeSize: 100 } }],
      }),
      createKubernetesObject("core/v1:Namespace", "Namespace", "v1", "shop", undefined, {}),
      createNetworkPolicy("deny-all", {}),
      createNetworkPolicy("allow-all", { ingress: [{}], egress: [{}] }),
      createKubernetesObject(
        "rbac.authorization.k8s.io/v1:ClusterRoleBinding",
        "ClusterRoleBinding",
        "rbac.authorization.k8s.io/v1",
        "everybody-admin",
        undefined,
        {
          roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
          subjects: [{ apiGroup: "rbac.authorization.k8s.io", kind: "Group", name: "system:authenticated" }],
        },
      ),
      createResource("kubernetes:core/v1:ServiceAccount", "shop-default", {
        apiVersion: "v1",
        kind: "ServiceAccount",
        metadata: { name: "default", namespace: "shop" },
        automountServiceAccountToken: true,
      }),
    ],
  },
};
