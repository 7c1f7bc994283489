/** Implements the `doctor` check of `access.singleSignOn`, which needs no AWS credentials. */
import type { SingleSignOn } from "../../../config/schema/access-schema";
import { listIdentityProviderProblems } from "../../../operations/identity-provider";
import { type DoctorResults, toDoctorResults } from "./result";

export async function checkIdentityProvider(signOn: SingleSignOn): Promise<DoctorResults> {
  const problems = await listIdentityProviderProblems(signOn);
  if (problems.length === 0) return toDoctorResults("pass", `${signOn.issuerUrl} is the provider's issuer`);
  return problems.flatMap(({ message, isCertain }) => toDoctorResults(isCertain ? "fail" : "warn", message));
}
