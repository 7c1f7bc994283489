/** The resources that `access.singleSignOn.tunnel` adds, as the program registers them. */
import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { singleSignOnSchema } from "../../config/schema/sign-on-schema";
import { buildPlan } from "../../model/plan";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { recordStackFile } from "../support/stack/recorded-environment";
import { loadTestEnvironment, readTestStackFile } from "../support/stack/test-environments";

const PROVIDER = { issuerUrl: "https://login.example.com", clientId: "a" };
const { config } = loadTestEnvironment("staging");
const TUNNEL = [`arn:aws:iam::${config.account.id}:role/developers`];

async function record(environment: string, singleSignOn: object) {
  const { withSecrets } = await recordStackFile(
    changeStackFileSection(readTestStackFile(environment), "access", { singleSignOn }),
  );
  const resources = withSecrets.deployment.resources.filter(({ type }) => /^(?:aws|kubernetes):/.test(type));
  const findings = evaluatePoliciesOnState(withSecrets).findings.length;
  return { findings, inputs: new Map(resources.map(({ urn, inputs }) => [urn, JSON.stringify(inputs)])) };
}

const ROLE_AND_CERTIFICATES = ["roles-sso-tunnel", "roles-sso-tunnel-tunnel", "token-issuer-kubernetes-ca"];

test.each([
  ["with a bastion", "staging", ["bastion-kubernetes-api", ...ROLE_AND_CERTIFICATES]],
  ["without a bastion", "prod", ROLE_AND_CERTIFICATES],
])(
  "%s, only the list adds these resources, and it changes no other, and adds no finding",
  async (_, environment, names) => {
    const before = await record(environment, PROVIDER);
    const after = await record(environment, { ...PROVIDER, tunnel: TUNNEL, scopes: ["email"] });
    const added = [...after.inputs].filter(([urn]) => !before.inputs.has(urn));
    expect(added.map(([urn]) => urn.split("::").at(-1)).sort()).toEqual(names);
    const listChanged = ({ inputs }: typeof before) =>
      [...before.inputs.keys()].filter((urn) => before.inputs.get(urn) !== inputs.get(urn));
    // Each recording has new certificates. The catalog of changes shows that the nodes' configurations stay.
    expect(listChanged(after)).toEqual(listChanged(await record(environment, { ...PROVIDER, tunnel: [] })));
    expect(after.findings).toBe(before.findings);
    expect(JSON.stringify(added)).not.toContain("PRIVATE KEY");
  },
);

test("the session document has no parameter for the host or its port", () => {
  const singleSignOn = singleSignOnSchema.parse({ ...PROVIDER, tunnel: TUNNEL });
  const { bastion } = buildPlan({ ...config, access: { ...config.access, singleSignOn } }).access;
  const content = bastion?.sessionDocuments.find(({ key }) => key === "kubernetes-api")?.content;
  expect(content).toMatchObject({ properties: { host: "api.staging.palisade.internal", portNumber: "6443" } });
  expect(Object.keys(content?.["parameters"] ?? {})).toEqual(["localPortNumber"]);
});

test("the list is rejected without the token issuer's bucket", () => {
  const singleSignOn = { ...PROVIDER, tunnel: TUNNEL };
  const file = changeStackFileSection(readTestStackFile("staging"), "access", { singleSignOn });
  const values = { ...file.values, "palisade:disabledParts": '["irsa"]' };
  expect(() => validateAndPlanEnvironment({ ...file, values })).toThrow("from whose bucket kubeconfig --sso reads");
});
