/** Requests the discovery document of the identity provider in `access.singleSignOn`. */
import type { SingleSignOn } from "../config/schema/access-schema";
import {
  compareWithDiscovery,
  type DiscoveryResponse,
  getDiscoveryUrl,
  type IdentityProviderProblem,
  reportUncheckedIssuer,
} from "../model/identity-provider";
import { omitUndefined } from "../model/optional-properties";
import { tryOrUndefined } from "../pki/attempt";
import { fetchWithProxyAndCa } from "./fetch";

const TIMEOUT_MILLISECONDS = 10_000;
/** RFC 2606 reserves these domains for documentation. */
const EXAMPLE_URL = /^https:\/\/(?:[^/]*\.)?example\.(?:com|net|org)(?:[:/]|$)/;

/** Returns what doesn't match the provider's discovery document, or why this machine has no such document. */
export async function listIdentityProviderProblems(signOn: SingleSignOn): Promise<readonly IdentityProviderProblem[]> {
  if (EXAMPLE_URL.test(signOn.issuerUrl)) return reportUncheckedIssuer(signOn, "its host is an example");
  return await requestDocument(signOn).then(
    (response) => compareWithDiscovery(signOn, response),
    (error: Error) => reportUncheckedIssuer(signOn, `this machine cannot reach it (${describeFailure(error)})`),
  );
}

async function requestDocument(signOn: SingleSignOn): Promise<DiscoveryResponse> {
  const response = await fetchWithProxyAndCa(getDiscoveryUrl(signOn), {
    signal: AbortSignal.timeout(TIMEOUT_MILLISECONDS),
    ...omitUndefined({ ca: signOn.certificateAuthority }),
  });
  const text = await response.text();
  return { status: response.status, document: tryOrUndefined((): unknown => JSON.parse(text)) };
}

/** Returns a failure's code, such as ENOTFOUND. `fetch` has it in the error's cause. */
function describeFailure(error: Error): string {
  const { code, name } = (error.cause ?? error) as NodeJS.ErrnoException;
  return typeof code === "string" ? code : name;
}
