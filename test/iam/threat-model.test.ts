/** Which of an environment's roles iam-simulate allows each step that leads to the cluster's keys. */

import { partOf } from "../../config/read/schema-walk";
import { CONTROL_PLANE } from "../../model/add-ons/placement";
import { isRelease } from "../../model/add-ons/plan";
import { type LogGroupKey, logGroupArn } from "../../model/arns";
import { boundaryPolicy } from "../../model/deploy-role/boundary";
import { buildPodBoundary } from "../../model/deploy-role/pod-boundary";
import { deployPolicies } from "../../model/deploy-role/policies";
import { buildPlan } from "../../model/plan";
import { BACKEND } from "../support/model/deploy-role/backend";
import { TYPES } from "../support/model/deploy-role/decision";
import { prod } from "../support/model/environments";
import { Audit } from "./audit";

const plan = buildPlan(prod);
const policies = deployPolicies(prod, TYPES, { ...BACKEND, project: "platform" });
const audit = new Audit({
  plan,
  documents: { policies, boundary: boundaryPolicy(prod), podBoundary: buildPodBoundary(prod) },
});
const { id, region } = plan.account;

function listAllowed(action: string, resource: string): readonly string[] {
  audit.state.get(resource).tags = plan.tags;
  return ["deploy", ...plan.roles.map(({ key }) => key)].filter(
    (role) => audit.decide(role, { action, resource, context: {} }) === "allowed",
  );
}

it("only three roles read the CA keys", () => {
  const listReaders = (prefix = ""): readonly string[] =>
    listAllowed("secretsmanager:GetSecretValue", `arn:aws:secretsmanager:${region}:${id}:secret:${prefix}1-AbCdEf`);
  expect(listReaders(plan.secrets.bundle.namePrefix)).toEqual(["deploy", "etcd-backup"]);
  expect(listReaders(plan.secrets.machineConfigs["a"]?.namePrefix)).toEqual(["deploy", "provisioning"]);
  expect(listAllowed("s3:GetObject", `arn:aws:s3:::${BACKEND.bucket}/.pulumi/stacks/platform/prod.json`)).toEqual([
    "deploy",
  ]);
});

it("only the deploy role changes a function or user data", () => {
  expect(listAllowed("lambda:UpdateFunctionCode", plan.reconcile.arn)).toEqual(["deploy"]);
  expect(listAllowed("ec2:ModifyInstanceAttribute", `arn:aws:ec2:${region}:${id}:instance/i-1`)).toEqual(["deploy"]);
});

it("no role becomes os:admin or os:operator without MFA", () => {
  for (const name of ["admin", "operator"]) {
    const role = `arn:aws:iam::${id}:role/${plan.prefix}-talos-${name}`;
    expect(listAllowed("sts:AssumeRole", role)).toEqual([]);
  }
  expect(listAllowed("sts:AssumeRole", `arn:aws:iam::${id}:role/${plan.prefix}-talos-reader`)).toEqual(["deploy"]);
});

it("no role that a worker can get writes to the Kubernetes audit log", () => {
  // A kubelet gets tokens only for its own pods, and cannot add the control plane label to its node.
  const accounts = plan.addOns.parts
    .flatMap((part) => (isRelease(part) ? [] : part.objects))
    .filter(({ kind }) => kind === "DaemonSet")
    .map((daemonSet) => ["spec", "template", "spec"].reduce<unknown>(partOf, daemonSet))
    .filter((pod) => partOf(partOf(pod, "nodeSelector"), CONTROL_PLANE) === undefined)
    .map((pod) => `:${partOf(pod, "serviceAccountName")}"`);
  const onWorkers = plan.roles
    .filter(({ key, trust }) => key === "worker" || accounts.some((account) => JSON.stringify(trust).includes(account)))
    .map(({ key }): string => key);
  for (const action of ["logs:CreateLogStream", "logs:PutLogEvents"]) {
    const listWriters = (group: LogGroupKey) => listAllowed(action, `${logGroupArn(prod, group)}:log-stream:one`);
    expect(listWriters("kubernetes-audit").filter((role) => onWorkers.includes(role))).toEqual([]);
    const others = action === "logs:CreateLogStream" ? ["deploy"] : [];
    expect(listWriters("kubernetes-audit")).toEqual([...others, "pod-logs"]);
    for (const group of ["nodes", "alert-falco"] as const)
      expect(listWriters(group).filter((role) => onWorkers.includes(role))).toEqual(["pod-log-forwarder-worker"]);
  }
});
