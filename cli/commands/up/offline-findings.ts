/** Evaluates the checks that only the gate has, because Pulumi shows a policy pack neither secrets' marks nor hooks. */
import { POLICIES } from "../../../policy/catalog";
import type { PolicyDefinition } from "../../../policy/definition";
import { noSecretsInAuditLogPolicy } from "../../../policy/keys/logged-secrets";
import { noPlainTextCredentialsPolicy } from "../../../policy/keys/plain-secrets";
import { ignoredChangesKeptPolicy } from "../../../policy/stack/ignored-changes";
import { readProjectSuppressions } from "../../../policy/suppressions";
import { type EvaluationFinding, listBlockingFindings } from "../../evaluate/evaluation";
import {
  evaluatePoliciesOnState,
  getStackViewForPolicies,
  type PulumiStateForPolicies,
} from "../../evaluate/evaluator";
import { loadEnforcementLevels } from "../../evaluate/policy-settings";
import { PROJECT_FOLDER } from "../../lib/root";
import { readSupportDateLeniently } from "../../lib/support-date";

/** Without `types`, a policy for single resources keeps only its `evaluateStack`. The pack has the rest. */
const OFFLINE_POLICIES: readonly PolicyDefinition[] = [
  noSecretsInAuditLogPolicy,
  { ...noPlainTextCredentialsPolicy, types: [] },
  { ...ignoredChangesKeptPolicy, types: [] },
];

export interface OfflineFinding extends Pick<EvaluationFinding, "urn" | "policy" | "message" | "remediation"> {
  /** What is the same offline and in a state: it has no list indexes, and no suffixes of generated names. */
  readonly place: string;
}

/** Returns the findings of these checks that fail the gate. An expired suppression accepts none. */
export function listOfflineFindings(environment: string, state: PulumiStateForPolicies): readonly OfflineFinding[] {
  const suppressions = readProjectSuppressions(PROJECT_FOLDER, POLICIES, new Date(), []);
  const levels = loadEnforcementLevels(environment);
  const evaluation = evaluatePoliciesOnState(state, OFFLINE_POLICIES, suppressions, levels, readSupportDateLeniently());
  const logged = noSecretsInAuditLogPolicy.evaluate(getStackViewForPolicies(state));
  return listBlockingFindings(evaluation)
    .filter(({ policy }) => OFFLINE_POLICIES.some(({ name }) => name === policy))
    .map(({ urn, policy, message, remediation }) => {
      const field = logged.find((result) => result.urn === urn && result.message === message)?.choices?.[0]?.field;
      const place = `${policy} ${urn} ${typeof field === "string" ? field : message}`;
      return { urn, policy, message, remediation, place: place.replaceAll(/-[0-9a-f]{8}\b/g, "") };
    });
}
