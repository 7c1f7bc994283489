/** Checks a new issuer of `access.singleSignOn`, because both deploying and correcting it replace the control plane. */
import * as pulumi from "@pulumi/pulumi";
import type { DeployedEnvironment } from "../../model/change/deployed";
import type { Plan } from "../../model/plan";
import { listIdentityProviderProblems } from "../../operations/identity-provider";
import { rejectUnlessAccepted } from "./accidents";

/**
 * Returns the reasons to reject the run, and logs the problems that aren't certain. The issuer that is deployed already
 * isn't requested, so that no state of the identity provider can stop the repair of a deployed stack.
 */
export async function listSignOnIssuerErrors(plan: Plan, deployed: DeployedEnvironment): Promise<readonly string[]> {
  const signOn = plan.machines.cluster.singleSignOn;
  if (signOn === undefined || signOn.issuerUrl === deployed.signOnIssuer) return [];
  const problems = await listIdentityProviderProblems(signOn);
  for (const { message, isCertain } of problems) if (!isCertain) await pulumi.log.warn(message);
  const errors = problems.filter(({ isCertain }) => isCertain).map(({ message }) => message);
  return rejectUnlessAccepted("sign-on-issuer", errors);
}
