/**
 * Lets `up` deploy although a suppression has expired, because a repair must not wait for a review. In `up`, an expired
 * suppression still covers the findings that the deployed stack has, and no others. Pulumi's engine doesn't show the
 * state to a policy pack, so `up` evaluates the state itself and passes the findings to the pack in a file.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { exportState } from "../../../operations/state";
import { RULES } from "../../../policy/catalogue";
import { DEPLOYED_FINDINGS, type DeployedFinding, dayOf, suppressionsIn } from "../../../policy/suppressions";
import { judge, type State } from "../../evaluate/judge";
import { judgedState } from "../../lib/exported-state";
import { PROJECT_FOLDER } from "../../lib/root";
import { tell } from "../../lib/terminal";
import { warn } from "./warning";

const NODE_INTERFACE = "ControlPlane$aws:ec2/networkInterface:NetworkInterface::";
const NODE_INSTANCE = "ControlPlane$aws:ec2/instance:Instance::";

interface Run {
  readonly environment: string;
  /** All environment variables for the Pulumi CLI, including the backend and the credentials. */
  readonly env: NodeJS.ProcessEnv;
  /** A private folder for the file of deployed findings. It must exist until Pulumi has ended. */
  readonly folder: string;
  readonly project?: string;
}

/**
 * Writes the deployed stack's findings to a file, and returns the environment variable that gives the policy pack its
 * path. It reads the state only if a suppression has expired, or may expire during the run.
 */
export async function prepareExpiredSuppressions(run: Run, now: Date = new Date()): Promise<NodeJS.ProcessEnv> {
  const { entries } = suppressionsIn(run.project ?? PROJECT_FOLDER, RULES, now, []);
  if (!entries.some(({ expires }) => expires !== undefined && expires <= dayOf(now))) {
    return { [DEPLOYED_FINDINGS]: undefined };
  }
  for (const { deployed, line, id, expires, owner } of entries.filter(({ inherited }) => inherited !== true)) {
    if (deployed !== undefined) warn(`The suppression of ${id} (line ${line}, ${owner}) expired on ${expires}`);
  }
  tell("Evaluating the deployed stack: an expired suppression accepts only the findings that it has.");
  // The state is exported with its secrets, because the engine gives them to the policy pack too. The secrets stay in
  // memory, and no finding quotes a value.
  const request = { stack: run.environment, cwd: run.project ?? PROJECT_FOLDER, env: run.env, showSecrets: true };
  const state = await exportState(request).then(judgedState, () => {
    warn("pulumi stack export --show-secrets failed, so expired suppressions accept nothing");
  });
  const file = join(run.folder, "deployed-findings.json");
  writeFileSync(file, JSON.stringify(state === undefined ? [] : listDeployedFindings(state)));
  return { [DEPLOYED_FINDINGS]: file };
}

/** Lists the policy findings of a deployed state, and the URNs of control plane instances that are missing from it. */
export function listDeployedFindings(state: State): readonly DeployedFinding[] {
  const urns = state.deployment.resources.map(({ urn }) => urn);
  // A refresh removes a lost node's instance from the state, together with its findings. The node's network interface
  // stays, so the instance's URN is derived from that of the interface.
  const lostNodes = urns
    .filter((urn) => urn.includes(NODE_INTERFACE))
    .map((urn) => urn.split(NODE_INTERFACE).join(NODE_INSTANCE))
    .filter((urn) => !urns.includes(urn));
  return [
    ...judge(state).findings.map(({ urn, policy, message }) => ({ urn, policy, message })),
    ...lostNodes.map((urn) => ({ urn })),
  ];
}
