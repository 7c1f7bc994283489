/** The stop for an old Pulumi CLI. secret-output.providers.ts and upgrade.package.ts test that for an old SDK. */
import type * as settings from "@pulumi/pulumi/runtime/settings";
import { rejectOldPulumiCli } from "../../components/run/old-pulumi";

function answerWith(message: string): void {
  const sdk: typeof settings = require("@pulumi/pulumi/runtime/settings");
  jest.spyOn(sdk, "requirePulumiVersion").mockRejectedValue(new Error(message));
}

afterEach(() => jest.restoreAllMocks());

it.each([
  ["v3.272.0", '2 UNKNOWN: Pulumi CLI version 3.272.0 does not satisfy the version range ">=3.280.0"', "3.272.0"],
  ["v3.215.0", "The installed version of the CLI does not support the `RequirePulumiVersion` RPC.", "an older one"],
])("the CLI %s stops the run", async (_, message, got) => {
  answerWith(message);
  await expect(rejectOldPulumiCli()).rejects.toThrow(
    new RegExp(`must be 3.280 or newer, got ${got}\n.*PALISADE_ACCEPT_CHANGES=old-pulumi`, "s"),
  );
});

it("an engine that has stopped isn't called old", async () => {
  answerWith("14 UNAVAILABLE: Connection dropped");
  await expect(rejectOldPulumiCli()).rejects.toThrow(/^14 UNAVAILABLE/);
});
