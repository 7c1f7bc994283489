/** Somebody has deployed a sample of release 0.6.0, and a pull replaces its stack file with today's sample. */
import { loadEnvironment } from "../../cli/lib/environment";
import { rejectChangedIssuer } from "../../cli/setup/issuer";
import { listUndeployableChanges, readDeployedState } from "../../components/run/deployed-state";
import { prepareDeployment } from "../../components/run/preparation";
import { readDeployedEnvironment } from "../../model/change/deployed";
import { recordStackFile } from "../support/stack/recorded-environment";
import { readReleasedSample } from "../support/stack/released-samples";

jest.mock("../../components/run/esc-settings", () => ({ listSettingsFromEsc: () => [] }));
jest.mock("../../components/run/deployed-state", () => ({
  ...jest.requireActual("../../components/run/deployed-state"),
  readDeployedState: jest.fn(),
}));

afterEach(() => {
  delete process.env["PULUMI_NODEJS_MONITOR"];
});

it.each(["staging", "prod"])("stops %s before the program creates a resource", async (environment) => {
  const { resources } = (await recordStackFile(readReleasedSample(environment))).withSecrets.deployment;
  const deployed = readDeployedEnvironment(resources);
  const { plan } = loadEnvironment({ environment });
  jest.mocked(readDeployedState).mockResolvedValue(deployed);
  // The engine sets this variable.
  process.env["PULUMI_NODEJS_MONITOR"] = "127.0.0.1:0";
  await expect(prepareDeployment(plan)).rejects.toThrow(/nothing was changed:.*is a sample.*keep your own stack file/s);

  // Whoever fills in the placeholders by hand is still stopped by the settings that can't change.
  expect(() => rejectChangedIssuer(resources, plan.machines.cluster.issuer)).toThrow("can't change");

  jest.replaceProperty(process, "env", { ...process.env, PALISADE_ACCEPT_CHANGES: "access.serviceAccountIssuer" });
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  rejectChangedIssuer(resources, plan.machines.cluster.issuer);
  expect(write.mock.calls.join()).toContain("PALISADE_ACCEPT_CHANGES is set");
  jest.restoreAllMocks();
  expect(listUndeployableChanges(deployed.configuration, plan).join("\n")).toMatch(/access\.serviceAccountIssuer/);
});
