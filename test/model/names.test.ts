import fc from "fast-check";
import { validateEnvironmentName } from "../../config/read/check";
import { looksLikeSecret } from "../../config/read/secret-detection";
import { ENVIRONMENT_NAME_PATTERN } from "../../config/schema/standby-schema";
import { getShortName } from "../../config/short-name";
import { buildRoleArn, getBucketName, getPhysicalName, getStateBucketName } from "../../model/names";
import { prodConfig } from "../support/model/environments";

const names = fc.stringMatching(ENVIRONMENT_NAME_PATTERN, { size: "max" });
const longNames = names.filter(({ length }) => length > 12);

it.each([
  ["prod-eu-west", "prod-eu-west"],
  ["prod-eu-west-1", "prodew1okdy8"],
  ["staging-us-east-2", "stague2mtas3"],
  ["team-platform-ap-southeast-3-b", "teams3b03wda"],
  ["a--verylongword", "avfvb2fma332"],
  ["preproduction", "preprodesydn"],
])("the short name of %s stays %s, because deployed resources have it", (environment, shortName) => {
  expect(validateEnvironmentName(environment)).toEqual([]);
  expect(getShortName(environment)).toBe(shortName);
});

it("keeps a name of up to 12 characters, and shortens a longer one to 12 without a hyphen", () => {
  fc.assert(
    fc.property(names, (name) => {
      expect(getShortName(name)).toEqual(name.length <= 12 ? name : expect.stringMatching(/^[a-z][a-z0-9]{11}$/));
    }),
  );
});

it("tells apart long names that differ only in their last character", () => {
  fc.assert(
    fc.property(longNames, (name) => {
      expect(new Set([..."abc123"].map((last) => getShortName(name.slice(0, -1) + last))).size).toBe(6);
    }),
  );
});

it("gives valid bucket names, and ARNs that a stack file may contain", () => {
  fc.assert(
    fc.property(longNames, (environment) => {
      const config = { ...prodConfig, environment };
      for (const bucket of [getStateBucketName(config), getBucketName(config, "backups", "ap-southeast-3")])
        expect(bucket).toMatch(/^[a-z0-9-]{3,63}$/);
      expect(looksLikeSecret(buildRoleArn(config, getPhysicalName(config, "deploy")))).toBe(false);
    }),
  );
});
