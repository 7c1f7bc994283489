/** SIMULATED: an AWS account with a new, healthy cluster of two nodes, before its first backup. */
import { AwsApi, nest, reject } from "../../rigs/aws-api/aws-api";
import { ACCOUNT_ID } from "./init-account";

const READINGS = [
  "StaleControllers",
  "EtcdQuotaPercent",
  "EtcdAlarms",
  "DiskUsedPercent",
  "NodesWithoutAgent",
  "BrokenAddOns",
  "ExpiringCertificates",
  "WaitingKubelets",
];
const HEALTH = {
  status: {
    apiReady: true,
    talos: "v1.14.1",
    kubernetes: "v1.36.2",
    controlPlanes: [{ identity: "a", state: "voting" }],
    extraMembers: [],
  },
  nodes: { count: 2, notReady: [], missingAgents: [], clusterCreated: new Date().toISOString() },
  readings: Object.fromEntries(READINGS.map((metric) => [metric, { value: 0, detail: "" }])),
  errors: [],
};

/** Starts the mock, which answers `kubeconfig` and `status` with `--role`. */
export function startNewClusterAccount(): Promise<AwsApi> {
  return AwsApi.start({
    "sts:GetCallerIdentity": () =>
      nest("Response GetCallerIdentityResult Arn", `arn:aws:iam::${ACCOUNT_ID}:user/alice`),
    "sts:AssumeRole": () => {
      const keys = ["AccessKeyId", "SecretAccessKey", "SessionToken"].map((key) => nest(key, "stand-in")).join("");
      const end = new Date(Date.now() + 3_600_000).toISOString();
      return nest("Response AssumeRoleResult Credentials", keys + nest("Expiration", end));
    },
    lambda: ({ body }) => (String(body).includes('"health"') ? HEALTH : { crt: "stand-in", authority: "stand-in" }),
    s3: ({ path }) => (path.endsWith(".json") ? reject(404, "NoSuchKey") : nest("ListVersionsResult", "")),
    ec2: () => nest("Response", ""),
    autoscaling: () => nest("Response DescribeInstanceRefreshesResult", ""),
    monitoring: ({ body }) => {
      const { AlarmNames } = JSON.parse(String(body)) as { readonly AlarmNames: readonly string[] };
      // CloudWatch creates every alarm in this state.
      const created = { StateValue: "INSUFFICIENT_DATA", AlarmConfigurationUpdatedTimestamp: Date.now() / 1000 };
      const quiet = { ...created, Period: 60, EvaluationPeriods: 3, ActionsEnabled: true, AlarmActions: ["topic"] };
      return { MetricAlarms: AlarmNames.map((AlarmName) => ({ AlarmName, ...quiet })) };
    },
  });
}
