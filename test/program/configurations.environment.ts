/** Whatever a valid configuration asks for, the program makes resources that every policy passes, known at the first preview. */

import fc from "fast-check";
import { judge } from "../../cli/evaluate/judge";
import type { DeploymentResource } from "../../cli/offline/deployment";
import { type KeyRequest, ThrowAwayKeys } from "../../cli/offline/throw-away-keys";
import { checkConfig } from "../../config/read/check";
import type { StackConfig } from "../../config/schema/schema";
import { deployPolicies } from "../../model/deploy-role/policies";
import { planProblems } from "../../model/plan";
import { RULES } from "../../policy/catalogue";
import { isProduction } from "../../policy/stack/environment";
import { environmentName, flat, validConfig } from "../support/config/arbitrary";
import { BACKEND } from "../support/model/deploy-role/backend";
import { requestsOf } from "../support/model/deploy-role/requests";
import { decide } from "../support/model/iam-evaluator";
import { ACCEPTED } from "../support/policy/accepted";
import { namesKeys } from "../support/policy/stack-file-keys";
import { ownStackFile } from "../support/stack/own-environments";
import { recordedStack } from "../support/stack/recorded-environment";

/** The same keys for every environment: nothing here is about their separation, and each RSA key takes half a second. */
class SharedKeys extends ThrowAwayKeys {
  override privateKey(urn: string, request: KeyRequest): Promise<string> {
    return super.privateKey(urn.slice(urn.lastIndexOf("::")), request);
  }
}

const keys = new SharedKeys();

/** What the deploy role's policies would refuse of all that the provider asks for; throws for a type without IAM actions. */
function refusedToDeployRole(config: StackConfig, resources: readonly DeploymentResource[]): readonly string[] {
  const made = resources.filter(({ custom, type }) => custom && type.startsWith("aws:"));
  const policies = deployPolicies(config, new Set(made.map(({ type }) => type)), BACKEND);
  const Statement = policies.flatMap(({ document }) => document.Statement);
  const refused = made
    .flatMap((resource) => requestsOf(config, resource))
    .filter((request) => decide({ Statement }, request) !== "allowed");
  return [...new Set(refused.map(({ action, of }) => `${of}: ${action}`))];
}

/** What the schema takes, and policies refuse: it does not know which environment is production, and a VPN may begin without a sign-on or a group. */
function isRefusedByPolicy(environment: string, { access, account, logs, protection }: StackConfig): boolean {
  const isLasting =
    !protection.disposable && logs.retentionDays >= 365 && account.backupRegions.length > 0 && account.zones.length > 1;
  // A group needs a sign-on: the schema sees to that.
  const asksWho = access.clientVpn === undefined || access.clientVpn.accessGroupId !== undefined;
  return !asksWho || (isProduction(`urn:pulumi:${environment}`) && !isLasting);
}

/** The schema takes releases that get no fixes any more, and a TPM key with any AMI. */
const SUPPORTED_OR_NOT = RULES.filter(
  ({ name }) => !["releases-must-be-supported", "image-must-support-the-disk-key"].includes(name),
);

it.each(["recorded", "unknown"] as const)(
  "generated configurations pass, ids %s",
  async (ids) => {
    await fc.assert(
      fc.asyncProperty(environmentName, validConfig, async (environment, generated) => {
        // The schema takes a stack without backups, and the policies refuse it.
        const input = { ...generated, backups: JSON.parse(ownStackFile("staging").values["palisade:backups"] ?? "") };
        const { config } = checkConfig({ environment, values: flat(input), isSecret: () => false });
        // More networks than a network ACL holds: refused, and tested, elsewhere.
        fc.pre(planProblems(config).length === 0);
        fc.pre(!isRefusedByPolicy(environment, config));
        const { judged } = await recordedStack({ environment, values: flat(input), secretKeys: [] }, ids, keys);
        const { findings, passed } = judge(judged, SUPPORTED_OR_NOT, ACCEPTED);
        expect(findings.filter(({ level, suppression }) => level === "mandatory" && suppression === undefined)).toEqual(
          [],
        );
        expect(passed).toBe(true);
        if (ids === "recorded") expect(refusedToDeployRole(config, judged.deployment.resources)).toEqual([]);
      }),
      // Each run loads and records the whole program.
      { numRuns: 10, endOnFailure: true },
    );
  },
  300_000,
);

it("every finding about a generated production configuration names a key of the stack file", async () => {
  await fc.assert(
    fc.asyncProperty(validConfig, async (generated) => {
      const stackFile = { environment: "prod", values: flat(generated), secretKeys: [] };
      fc.pre(planProblems(checkConfig({ ...stackFile, isSecret: () => false }).config).length === 0);
      const { judged } = await recordedStack(stackFile, "recorded", keys);
      expect(judge(judged).findings.filter(({ remediation }) => !namesKeys(remediation))).toEqual([]);
    }),
    { numRuns: 10, endOnFailure: true },
  );
}, 300_000);
