import { StringAsset } from "@pulumi/pulumi/asset";
import { Environment } from "../../components/environment";
import { ClusterWatch } from "../../components/run/cluster-watch";
import { buildPlan } from "../../model/plan";
import { ProgramRecording } from "../support/components/recording";
import { stagingConfig } from "../support/model/environments";

test("in a running cluster, the backup function changes before the first control plane node", async () => {
  const plan = buildPlan(stagingConfig);
  const recording = await ProgramRecording.of(async () => {
    const watch = await ClusterWatch.begin(plan, {});
    // The recording is a preview, which asks no cluster.
    Object.assign(watch, { roll: { ...watch.roll, clusterExists: true } });
    const functionCode = new StringAsset("code");
    new Environment("staging", { plan, watch, functionCode, now: new Date(), reachKubernetes: async () => {} });
  });
  expect(recording.one("aws:ec2/instance:Instance", "control-plane-a").dependencies).toContain(
    recording.one("aws:lambda/function:Function", "backups-etcd").urn,
  );
}, 120_000);
