import { asset, ComponentResource } from "@pulumi/pulumi";
import { ReconcileFunction } from "../../components/functions/reconcile-function";
import { parseClusterTarget } from "../../model/control-plane/cluster-target";
import { getBaseTags } from "../../model/names";
import { buildPlan } from "../../model/plan";
import { ProgramRecording } from "../support/components/recording";
import { prodConfig } from "../support/model/environments";

const FUNCTION = "aws:lambda/function:Function";
const PERMISSION = "aws:lambda/permission:Permission";
const RULE = "aws:cloudwatch/eventRule:EventRule";
const TARGET = "aws:cloudwatch/eventTarget:EventTarget";
const keyArn = "arn:aws:kms:eu-central-1:111122223333:key/0123";
const secret = (identity: string) =>
  `arn:aws:secretsmanager:eu-central-1:111122223333:secret:/palisade/prod/machine-config-${identity}-AbCdEf`;

const { reconcile } = buildPlan(prodConfig);
const tags = getBaseTags(prodConfig);

function build(): Promise<ProgramRecording> {
  return ProgramRecording.of(() => {
    new ReconcileFunction("reconcile", {
      reconcile,
      code: new asset.AssetArchive({ "index.js": new asset.StringAsset("exports.handler = () => {};") }),
      configArns: Object.fromEntries(
        reconcile.target.controlPlanes.map(({ identity }) => [identity, secret(identity)]),
      ),
      subnetIds: ["subnet-a", "subnet-b"],
      securityGroupId: "sg-function",
      roleArn: "arn:aws:iam::111122223333:role/palisade-prod-provisioning",
      rolePolicies: [new ComponentResource("test:index:Policy", "policy")],
      logGroupName: "/palisade/prod/reconcile",
      keyArn,
      tags,
    });
  });
}

describe("ReconcileFunction", () => {
  it("passes the plan to the function, without secrets and encrypted with a key of the environment", async () => {
    const inputs = (await build()).inputs(FUNCTION, "reconcile");
    const { variables } = inputs["environment"] as { readonly variables: Readonly<Record<string, string>> };
    expect(Object.keys(variables)).toEqual(["PALISADE_CLUSTER"]);
    expect(parseClusterTarget(variables["PALISADE_CLUSTER"])).toEqual({
      version: 1,
      autoHeal: true,
      environment: "prod",
      region: "eu-central-1",
      clusterName: "palisade-prod",
      endpoint: "https://api.prod.palisade.internal:6443",
      controlPlanes: reconcile.target.controlPlanes.map((node) => ({ ...node, configSecret: secret(node.identity) })),
      markerBucket: "palisade-prod-backups-111122223333-eu-central-1",
      markerPrefix: "cluster/",
      targetGroups: ["palisade-prod-api"],
      backupFunction: "palisade-prod-etcd-backup",
    });
    expect(inputs["kmsKeyArn"]).toBe(keyArn);
  });

  it("runs in the management subnets, with enough time for one call and its own log group", async () => {
    const recording = await build();
    expect(recording.inputs(FUNCTION, "reconcile")).toMatchObject({
      name: "palisade-prod-reconcile",
      runtime: "nodejs24.x",
      handler: "index.handler",
      vpcConfig: { subnetIds: ["subnet-a", "subnet-b"], securityGroupIds: ["sg-function"] },
      loggingConfig: { logGroup: "/palisade/prod/reconcile" },
    });
    expect(Number(recording.inputs(FUNCTION, "reconcile")["timeout"])).toBeGreaterThan(50);
    expect(recording.inputs(FUNCTION, "reconcile")).not.toHaveProperty("reservedConcurrentExecutions");
  });

  it("is called when an instance starts or is about to go, and every few minutes", async () => {
    const recording = await build();
    expect(recording.inputs(RULE, "reconcile-schedule")).toMatchObject({ scheduleExpression: "rate(5 minutes)" });
    expect(recording.inputs(RULE, "reconcile-health")).toMatchObject({ scheduleExpression: "rate(1 minute)" });
    expect(JSON.parse(String(recording.inputs(RULE, "reconcile-instances")["eventPattern"]))).toEqual({
      source: ["aws.ec2"],
      "detail-type": ["EC2 Instance State-change Notification"],
      detail: { state: ["running"] },
    });
    expect(recording.names(RULE)).toHaveLength(6);
    expect(recording.names(TARGET)).toEqual(recording.names(RULE));
    expect(recording.all(PERMISSION).map(({ inputs }) => [inputs["principal"], inputs["sourceArn"]])).toEqual(
      recording
        .all(RULE)
        .map(({ inputs }) => [
          "events.amazonaws.com",
          `arn:aws:events:eu-central-1:111122223333:rule/${inputs["name"]}`,
        ]),
    );
  });

  it("tags everything that can be tagged, and leaves nothing outside its component", async () => {
    const recording = await build();
    expect(recording.untagged([FUNCTION, RULE], tags)).toEqual([]);
    expect(recording.orphans()).toEqual([]);
  });
});
