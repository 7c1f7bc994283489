/** What the program logs about skipped checks, and how it words the stops that only an update reaches. */
import * as pulumi from "@pulumi/pulumi";
import { checkClusterAccess } from "../../components/run/commands";
import { prepareDeployment } from "../../components/run/preparation";
import { buildPlan } from "../../model/plan";
import { PLACEHOLDER_ISSUER_URL } from "../../model/token-issuer";
import { addCommandSkips } from "../../operations/skipped-checks";
import { prodConfig } from "../support/model/environments";

jest.mock("@pulumi/pulumi/log");
jest.mock("../../components/run/commands");
jest.mock("../../components/run/esc-settings", () => ({ listSettingsFromEsc: () => [] }));
jest.mock("../../components/run/policy-pack-check", () => ({
  ...jest.requireActual("../../components/run/policy-pack-check"),
  listUncheckedRunErrors: async () => [],
}));
jest.mock("../../components/run/sample", () => ({ listSampleErrors: () => [] }));
jest.mock("../../components/run/sample-recipients");
jest.mock("../../components/warnings");
jest.mock("../../config/read/active-standbys");
jest.mock("../../components/run/deployed-state");

const plan = buildPlan(prodConfig);

beforeEach(() => jest.mocked(checkClusterAccess).mockResolvedValue());

/** Prepares an update under the engine, and returns its warnings. */
async function prepare(variables: NodeJS.ProcessEnv, planned = plan): Promise<readonly string[]> {
  const env = jest.replaceProperty(process, "env", { PULUMI_NODEJS_MONITOR: "127.0.0.1:0", ...variables });
  const warn = jest.mocked(pulumi.log.warn).mockClear();
  await prepareDeployment(planned).finally(() => env.restore());
  return warn.mock.calls.map(([text]) => text);
}

it.each(["ACCOUNT_CHECK", "BACKUP", "CLUSTER_CHECK", "LAUNCH_CHECK", "ROLE_CHECK", "VPC_CHECK"])(
  "logs one line for PALISADE_SKIP_%s",
  async (name) => {
    const variable = `PALISADE_SKIP_${name}`;
    expect(await prepare({ [variable]: "true" })).toEqual([
      expect.stringMatching(`^${variable} is set: this run skips `),
    ]);
    expect(await prepare({ [variable]: "false" })).toEqual([]);
  },
);

it.each([
  ["network.podCidr", "allows destructive changes to network.podCidr"],
  ["policies,", "skips the stop for policies"],
  [
    "state, palisade:talos.version,old-state",
    "allows destructive changes to talos.version, and skips the stops for state, old-state",
  ],
])("logs one line for PALISADE_ACCEPT_CHANGES=%s", async (value, text) => {
  expect(await prepare({ PALISADE_ACCEPT_CHANGES: value })).toEqual([
    `PALISADE_ACCEPT_CHANGES is set: this run ${text}`,
  ]);
});

it("names the command that skips a check, and a variable only if the user has set it", async () => {
  const variables = addCommandSkips("up --target", ["role"], addCommandSkips("failover", ["old-pulumi"]));
  const ofCommands = [
    "failover skips the stop for old-pulumi",
    "up --target skips the check of the caller's permissions",
  ];
  expect(await prepare(variables)).toEqual(ofCommands);
  expect(await prepare({ ...variables, PALISADE_SKIP_ROLE_CHECK: "true" })).toEqual([
    expect.stringMatching(/^PALISADE_SKIP_ROLE_CHECK is set/),
    ...ofCommands,
  ]);
});

describe("a stop that the preview doesn't reach says that nothing was changed", () => {
  it("for an issuer without a URL", async () => {
    const machines = { ...plan.machines, cluster: { ...plan.machines.cluster, issuer: PLACEHOLDER_ISSUER_URL } };
    await expect(prepare({}, { ...plan, machines })).rejects.toThrow(/^nothing was changed:\s.*has no URL yet/s);
  });

  it("for a machine that can't reach the cluster", async () => {
    jest.mocked(checkClusterAccess).mockRejectedValueOnce(new pulumi.RunError("no plugin\nNext: install it"));
    await expect(prepare({})).rejects.toThrow("nothing was changed:\n  no plugin\n  Next: install it");
  });
});
