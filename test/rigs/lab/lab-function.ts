/** Runs the function reconcile in the lab: its real bundle, in the lab's network, with the lab in the place of AWS. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ExpectedError } from "../../../cli/lib/exit";
import {
  CLUSTER_TARGET_ENV_VARIABLE,
  type ClusterStatus,
  parseClusterStatus,
} from "../../../model/control-plane/cluster-target";
import { buildLambdaBundle } from "../../../operations/bundle";
import { answerFrom } from "../aws-api/answers";
import { AwsApi } from "../aws-api/aws-api";
import { runFunction } from "../aws-api/function-run";
import type { LabCluster } from "./lab-cluster";

/** Seconds for a call, as `pulumi up` uses them. Lambda ends the function after a minute. */
const SECONDS = 30;
const LIMIT = 60;

/** Calls the function until the cluster is as planned or the time is over. `told` gets each line of the function's log. */
export async function reconcile(
  cluster: LabCluster,
  minutes: number,
  told: (entry: Readonly<Record<string, unknown>>) => void,
): Promise<ClusterStatus> {
  const bundle = join(cluster.lab.folder, "reconcile.js");
  writeFileSync(bundle, buildLambdaBundle());
  const socket = join(cluster.lab.folder, "aws");
  const aws = await AwsApi.start(answerFrom(cluster), socket);
  const end = Date.now() + minutes * 60_000;
  try {
    for (;;) {
      const { answer, error } = await runFunction({
        bundle,
        payload: { request: "reconcile", seconds: SECONDS },
        variables: { [CLUSTER_TARGET_ENV_VARIABLE]: JSON.stringify(cluster.planned.target) },
        aws: socket,
        timeout: LIMIT,
        inside: (program, args) => cluster.lab.inside(program, args),
        onLog: (line) => told(JSON.parse(line) as Readonly<Record<string, unknown>>),
      });
      if (error !== undefined) throw new ExpectedError(`the function failed: ${error.type}: ${error.message}`);
      const status = parseClusterStatus(JSON.stringify(answer));
      if ((status.cluster === "whole" && status.apiReady) || Date.now() > end) return status;
    }
  } finally {
    await aws.stop();
  }
}
