/** Changes that somebody makes to an environment by hand: one resource is changed, another is deleted. */
import type { Cloud, CloudResource } from "../mock-cloud/cloud";
import type { ExpectedChange } from "./expected";
import { nameOf } from "./step-result";

/** Every environment has these two. */
const CHANGED = "LogGroup log-groups-flow-logs";
const DELETED = "SecurityGroupIngressRule security-groups-control-plane-ingress-control-plane-to-control-plane-etcd";

interface Drift {
  /** What a refresh must find, and nothing else. */
  readonly found: readonly ExpectedChange[];
  /** What the next run must do. */
  readonly undone: readonly ExpectedChange[];
}

export const DRIFT: Drift = {
  found: [`update ${CHANGED}`, `delete ${DELETED}`],
  undone: [`update ${CHANGED}`, `create ${DELETED}`],
};

/** Throws an Error if the environment lacks one of them. */
export function introduceDrift(cloud: Cloud): void {
  const group = resourceOf(cloud, CHANGED);
  const shorter = { retentionInDays: group.inputs["retentionInDays"] === 1 ? 3 : 1 };
  cloud.put({ ...group, inputs: { ...group.inputs, ...shorter }, outputs: { ...group.outputs, ...shorter } });
  cloud.remove(resourceOf(cloud, DELETED));
}

function resourceOf(cloud: Cloud, name: string): CloudResource {
  const found = cloud.resources.find(({ urn }) => nameOf(urn) === name);
  if (found === undefined)
    throw new Error(
      `the rehearsal should change ${name} by hand, but it does not exist; adapt test/rigs/lifecycle/drift.ts`,
    );
  return found;
}
