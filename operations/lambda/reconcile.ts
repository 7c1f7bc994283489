/**
 * Contains the handler of the reconcile Lambda function. The environment variable PALISADE_CLUSTER describes the
 * planned cluster, and ../reconcile/request.ts defines the requests.
 */
import {
  CLUSTER_TARGET_VARIABLE,
  type ClusterTarget,
  ClusterTargetError,
  parseClusterTarget,
} from "../../model/control-plane/cluster-target";
import { spellCommand } from "../../policy/spelling";
import { toStandardOutput } from "../log";
import { directly } from "../reach";
import { AwsCloud } from "../reconcile/aws-cloud";
import { type Answer, dispatch } from "../reconcile/dispatch";
import { StepError } from "../step-error";

/** Handles a request or an EventBridge event that invokes the reconcile Lambda function. */
export function handler(payload: unknown): Promise<Answer> {
  return dispatch(payload, () => {
    const target = targetOfFunction();
    return [target, { cloud: new AwsCloud(target), reach: directly, log: toStandardOutput }];
  });
}

function targetOfFunction(): ClusterTarget {
  try {
    return parseClusterTarget(process.env[CLUSTER_TARGET_VARIABLE]);
  } catch (error) {
    if (error instanceof ClusterTargetError)
      throw new StepError("target", undefined, error.message, `run ${spellCommand("up")}`);
    throw error;
  }
}
