/** The check of `access.singleSignOn` in `doctor` and in the program, against an identity provider on this machine. */
import { once } from "node:events";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import * as pulumi from "@pulumi/pulumi";
import { checkIdentityProvider } from "../../cli/commands/doctor/identity-provider";
import { checkClusterAccess } from "../../components/run/commands";
import { readDeployedState } from "../../components/run/deployed-state";
import { prepareDeployment } from "../../components/run/preparation";
import type { SingleSignOn } from "../../config/schema/access-schema";
import type { StackConfig } from "../../config/schema/schema";
import { DISCOVERY_PATH, singleSignOnSchema } from "../../config/schema/sign-on-schema";
import { ACCIDENTS } from "../../model/change/accidents";
import { type DeployedEnvironment, readDeployedEnvironment } from "../../model/change/deployed";
import { renderMachineConfig } from "../../model/machine/documents";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../model/machine/redaction";
import { buildPlan } from "../../model/plan";
import { addCommandSkips } from "../../operations/skipped-checks";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { issueApiServerCertificate } from "../support/cli/access/api-server";
import { prodConfig } from "../support/model/environments";
import { createMinimalConfig, planMachinesForConfig, TALOS_MINOR_VERSIONS } from "../support/model/machine/clusters";

jest.mock("@pulumi/pulumi/log");
jest.mock("../../components/run/commands");
jest.mock("../../components/run/esc-settings", () => ({ listSettingsFromEsc: () => [] }));
jest.mock("../../components/run/policy-pack-check", () => ({
  ...jest.requireActual("../../components/run/policy-pack-check"),
  listUncheckedRunErrors: async () => [],
}));
jest.mock("../../components/run/sample-recipients");
jest.mock("../../components/warnings");
jest.mock("../../config/read/active-standbys");
jest.mock("../../components/run/deployed-state");

const BASE = singleSignOnSchema.parse({ issuerUrl: "https://login.example.com", clientId: "palisade" });
const plan = buildPlan(prodConfig);

let provider: Server;
let origin = "";
let certificateAuthority = "";
let requests = 0;

/** Returns the status and the body with which the provider answers for the discovery document below a path. */
function answer(path: string): readonly [number, unknown] {
  const answers: Readonly<Record<string, readonly [number, unknown]>> = {
    "/realms/shop": [200, { issuer: `${origin}/realms/shop`, scopes_supported: ["openid", "email", "groups"] }],
    "/slash": [200, { issuer: `${origin}/slash/` }],
    "/tenant/v2.0": [200, { issuer: `${origin}/tenant/v2.0`, scopes_supported: ["openid", "profile", "email"] }],
    "/common/v2.0": [200, { issuer: `${origin}/{tenantid}/v2.0` }],
    "/unknown/v2.0": [400, { error: "invalid_tenant" }],
    "/odd": [200, { issuer: "\u009b2J" }],
    "/portal": [200, "sign in to this network"],
    "/firewall": [403, {}],
    "/outage": [503, { issuer: "other" }],
  };
  return answers[path] ?? [404, {}];
}

const createCa = () =>
  createSelfSignedCa({ algorithm: "ECDSA-P256", organization: "kubernetes", now: new Date(Date.now() - 60_000) });
const signOnAt = (path: string): SingleSignOn => ({ ...BASE, issuerUrl: origin + path, certificateAuthority });
const toResult = (status: string, message: RegExp) => [{ status, message: expect.stringMatching(message) }];
const withSignOn = (config: StackConfig, singleSignOn?: SingleSignOn): StackConfig => ({
  ...config,
  access: { ...config.access, ...(singleSignOn && { singleSignOn }) },
});

beforeAll(async () => {
  const ca = await createCa();
  certificateAuthority = ca.crt;
  provider = createServer(await issueApiServerCertificate(ca, "localhost"), ({ url = "" }, response) => {
    requests += 1;
    const [status, body] = answer(url.endsWith(DISCOVERY_PATH) ? url.slice(0, -DISCOVERY_PATH.length) : "");
    response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  });
  await once(provider.listen(0, "localhost"), "listening");
  origin = `https://localhost:${(provider.address() as AddressInfo).port}`;
});

beforeEach(() => {
  // The engine sets this variable. Without the others, no request goes to a proxy.
  jest.replaceProperty(process, "env", { PULUMI_NODEJS_MONITOR: "127.0.0.1:0" });
  requests = 0;
});
afterEach(() => jest.restoreAllMocks());

afterAll(() => {
  provider.closeAllConnections();
  provider.close();
});

describe("doctor", () => {
  it.each([
    ["/realms/shop", "pass", /is the provider's issuer/],
    ["/slash/", "pass", /is the provider's issuer/],
    ["/slash", "fail", /must be the provider's issuer ".*\/slash\/", got ".*\/slash"; write that/],
    ["/realms/shop/", "fail", /must be the provider's issuer ".*\/shop", got/],
    ["/realms/shpo", "fail", /has no \/.well-known\/openid-configuration below it \(status 404\)/],
    [`/realms/shop${DISCOVERY_PATH}`, "fail", /status 404/],
    ["/common/v2.0", "fail", /with your tenant's ID/],
    ["/unknown/v2.0", "fail", /status 400/],
    ["/odd", "fail", /issuer "\\u009b2J"/],
    ["/tenant/v2.0", "warn", /scopes: the provider doesn't list groups,.*got \[email, groups\]/],
    ["/portal", "warn", /is not checked.*status 200/],
    ["/firewall", "warn", /is not checked.*status 403/],
    ["/outage", "warn", /is not checked.*status 503/],
  ])("gives %s the status %s", async (path, status, message) => {
    expect(await checkIdentityProvider(signOnAt(path))).toEqual(toResult(status, message));
  });

  it("passes the scopes that the provider lists", async () => {
    const signOn = { ...signOnAt("/tenant/v2.0"), scopes: ["profile"] };
    expect(await checkIdentityProvider(signOn)).toEqual(toResult("pass", /issuer/));
  });

  it("only warns of a certificate from another CA, and gives the cause", async () => {
    const { issuerUrl } = signOnAt("/slash");
    for (const ca of [{}, { certificateAuthority: (await createCa()).crt }]) {
      const results = await checkIdentityProvider({ ...BASE, issuerUrl, ...ca });
      expect(results).toEqual(toResult("warn", /cannot reach it \((?:UNABLE_TO|CERT)_\w+\)/));
    }
  });

  it("warns of the manual's example", async () => {
    expect(await checkIdentityProvider(BASE)).toEqual(toResult("warn", /its host is an example/));
  });
});

/** Returns what the program reads from the state of an environment with this configuration. */
function deploy(config: StackConfig): DeployedEnvironment {
  const { cluster, controlPlanes } = planMachinesForConfig(config);
  const [text] = controlPlanes.map((node) => renderMachineConfig(cluster, node, PLACEHOLDER_SECRETS_BUNDLE));
  const urn = "urn:pulumi:prod::shop::palisade:index:Environment$palisade:talos:MachineConfigs::machines";
  return readDeployedEnvironment([{ urn, outputs: { documents: { "control-plane-a": text } } }]);
}

it.each(TALOS_MINOR_VERSIONS)("the deployed issuer is read from the state on Talos %s", (contract) => {
  const read = (signOn?: SingleSignOn) => deploy(withSignOn(createMinimalConfig(contract), signOn)).signOnIssuer;
  const requiredClaim = { name: "amr", values: ["mfa"] };
  const variants = [BASE, { ...BASE, requiredClaim }, { ...BASE, requiredClaim, certificateAuthority }];
  expect(variants.map(read)).toEqual(variants.map(({ issuerUrl }) => issuerUrl));
  expect(read()).toBeUndefined();
});

describe("a deployment", () => {
  /** Prepares a run that plans the issuer at `path`, and returns its warnings. */
  async function prepare(path: string, deployedPath?: string): Promise<string> {
    const signOn = deployedPath === undefined ? undefined : signOnAt(deployedPath);
    jest.mocked(readDeployedState).mockResolvedValue(deploy(withSignOn(createMinimalConfig("1.14"), signOn)));
    jest.mocked(checkClusterAccess).mockResolvedValue();
    const warn = jest.mocked(pulumi.log.warn).mockClear();
    const cluster = { ...plan.machines.cluster, singleSignOn: signOnAt(path) };
    await prepareDeployment({ ...plan, machines: { ...plan.machines, cluster } });
    return warn.mock.calls.map(([text]) => text).join("\n");
  }

  it.each([undefined, "/realms/shop"])("stops for a wrong issuer, if the deployed one is %s", async (deployed) => {
    await expect(prepare("/slash", deployed)).rejects.toThrow(
      /^nothing was changed:.*must be the provider's issuer.*PALISADE_ACCEPT_CHANGES=sign-on-issuer/s,
    );
  });

  it("continues with the right issuer", async () => {
    expect([await prepare("/realms/shop", "/slash"), requests]).toEqual(["", 1]);
  });

  it("only warns if the provider gives no answer", async () => {
    expect(await prepare("/outage")).toMatch(/is not checked/);
  });

  it("doesn't ask for the deployed issuer", async () => {
    expect([await prepare("/slash", "/slash"), requests]).toEqual(["", 0]);
  });

  it.each([{ PALISADE_ACCEPT_CHANGES: "sign-on-issuer" }, addCommandSkips("destroy", ACCIDENTS)])(
    "only warns of a wrong issuer with %j",
    async (variables) => {
      Object.assign(process.env, variables);
      expect(await prepare("/slash")).toMatch(/must be the provider's issuer/);
    },
  );
});

it("the offline gate warns of the discovery document's URL as the issuer", () => {
  const warn = (issuerUrl: string) =>
    buildPlan(withSignOn(prodConfig, { ...BASE, issuerUrl })).warnings.filter((text) => text.includes("issuerUrl"));
  expect(warn(BASE.issuerUrl + DISCOVERY_PATH)).toEqual([expect.stringContaining("URL of the discovery document")]);
  expect(warn(BASE.issuerUrl)).toEqual([]);
});
