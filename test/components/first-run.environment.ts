/** The one message for a stack that `bootstrap` hasn't prepared, and for one that was renamed. */
import * as pulumi from "@pulumi/pulumi";
import { loadEnvironment } from "../../cli/lib/environment";
import { readDeployedState } from "../../components/run/deployed-state";
import { prepareDeployment } from "../../components/run/preparation";
import { findPulumiCommandLine } from "../../components/run/pulumi-process";
import { loadConfig } from "../../config/load";
import type { StackConfig } from "../../config/schema/schema";
import { type DeployedResource, readDeployedEnvironment } from "../../model/change/deployed";
import { buildPlan } from "../../model/plan";
import { generateAgeIdentity } from "../../pki/age";
import { prodConfig } from "../support/model/environments";
import { recordStackFile } from "../support/stack/recorded-environment";
import { readReleasedSample } from "../support/stack/released-samples";

jest.mock("../../config/load", () => {
  const actual = jest.requireActual("../../config/load");
  return { ...actual, loadConfig: jest.fn(actual.loadConfig) };
});
jest.mock("../../components/run/esc-settings", () => ({ listSettingsFromEsc: () => [] }));
jest.mock("../../components/run/old-pulumi");
jest.mock("../../components/run/pulumi-process");
jest.mock("../../components/run/deployed-state", () => ({ readDeployedState: jest.fn() }));
// This check follows those under test, and ends the run before anything is downloaded.
jest.mock("../../components/run/unknown-instance-types", () => ({
  checkUnknownInstanceTypes: () => Promise.reject(new Error("passed")),
}));

const UP = "pulumi up --policy-pack policy";
const sample = loadEnvironment({ environment: "staging" }).config;

/** Returns the message with which the preview of a command ends. */
async function preview(config: StackConfig, command: string, state: readonly DeployedResource[] = [], accepted = "") {
  pulumi.runtime.resetOptions("palisade", config.environment, 1, "", "", true, "organization");
  const variables = { PULUMI_NODEJS_MONITOR: "127.0.0.1:0", PALISADE_ACCEPT_CHANGES: accepted };
  const env = jest.replaceProperty(process, "env", { ...process.env, ...variables });
  jest.mocked(loadConfig).mockReturnValue({ config, secrets: {} });
  jest.mocked(findPulumiCommandLine).mockResolvedValue(command);
  jest.mocked(readDeployedState).mockResolvedValue(readDeployedEnvironment(state));
  expect(pulumi.runtime.isDryRun()).toBe(true);
  return await prepareDeployment(buildPlan(config))
    .then(String, ({ message }: Error) => message)
    .finally(() => env.restore());
}

it.each(["pulumi preview", "pulumi up", UP])("%s of a sample names bootstrap with its options", async (command) => {
  const message = await preview(sample, command);
  expect(message).toContain("npx palisade bootstrap staging --account ID --admin ARN --alarm-email ADDRESS");
  expect(message).not.toMatch(/policy|age-keygen|issuer/);
});

it("leaves out the options whose values the user has set", async () => {
  const edited = {
    ...sample,
    account: { ...sample.account, id: "123456789012" },
    access: { ...sample.access, talos: { ...sample.access.talos, admin: ["arn:aws:iam::123456789012:user/alice"] } },
  };
  expect(await preview(edited, "pulumi preview")).toMatch(/bootstrap staging --alarm-email ADDRESS$/m);
});

it("stops the preview of up for an issuer without a URL, but not a preview alone", async () => {
  const { recipient } = await generateAgeIdentity();
  const withOwnKeys = { ...sample, backups: { ...sample.backups, recipients: [recipient] } } as StackConfig;
  expect(await preview(withOwnKeys, UP)).toMatch(/has no URL yet.*bootstrap staging/);
  expect(await preview(withOwnKeys, "pulumi preview --policy-pack policy")).toBe("passed");
});

it("tells a renamed stack to take its name back", async () => {
  jest.mocked(loadConfig).mockImplementation(jest.requireActual("../../config/load").loadConfig);
  const { resources } = (await recordStackFile(readReleasedSample("prod"))).withSecrets.deployment;
  // `pulumi stack rename` changes the URNs, and no input.
  const renamed = resources.map((resource) => ({ ...resource, urn: resource.urn.replace(":prod::", ":live::") }));
  const live = { ...prodConfig, environment: "live" };
  const message = await preview(live, UP, renamed);
  expect(message).toContain("pulumi stack rename prod --stack live");
  expect(message).not.toContain("unprotect");
  expect(await preview(prodConfig, UP, resources)).toBe("passed");
  jest.spyOn(console, "warn").mockReturnValue();
  expect(await preview(live, UP, renamed, "renamed-stack")).toBe("passed");
});
