/** Gives a drill's cluster a token without an expiry, as an older cluster or an attacker can have. */
import assert from "node:assert/strict";
import { TOKEN_SECRET_TYPE } from "../../../model/kubernetes/admission";
import { until } from "../lab/until";
import type { Drill } from "./drill";

const BINDING = "validatingadmissionpolicybinding/service-account-tokens-expire";

/** Admission rejects the Secret even for an administrator, so its policy only audits until the Secret exists. */
export async function createTokenSecret(drill: Drill, namespace: string, name: string, account: string): Promise<void> {
  const setAction = (action: "Audit" | "Deny"): Promise<string> =>
    drill.execute(`kubectl patch ${BINDING} --type=merge --patch '{"spec":{"validationActions":["${action}"]}}'`);
  const secret = {
    metadata: { name, annotations: { "kubernetes.io/service-account.name": account } },
    type: TOKEN_SECRET_TYPE,
  };
  let failure = "";
  const create = async (): Promise<boolean> => {
    const { status, text } = await drill.writer.api.ask("POST", `/api/v1/namespaces/${namespace}/secrets`, secret);
    failure = text;
    return status === 201;
  };
  await setAction("Audit");
  // An API server reloads a changed binding only once a second.
  assert.ok(await until(create, 30, 1), failure);
  await setAction("Deny");
}
