import { isDeployingWithoutPolicyPack, isDeployingWithoutPreview } from "../../components/run/policy-pack-check";

it.each([
  "pulumi up",
  "/usr/local/bin/pulumi up -s prod --yes",
  "pulumi update --refresh",
  "pulumi -C infra --non-interactive up",
  "pulumi watch",
  "pulumi up --policy-pack-config policy/config/prod.json",
])("%s deploys without a pack", (commandLine) => {
  expect(isDeployingWithoutPolicyPack(commandLine, {})).toBe(true);
});

it.each([
  "pulumi up --stack prod --policy-pack policy --policy-pack-config policy/config/prod.json --yes",
  "pulumi up --policy-pack=policy",
  "pulumi preview -s up",
  "pulumi --non-interactive preview -m up",
  "pulumi refresh --run-program --preview-only",
  "pulumi destroy --run-program -m clean up",
])("%s does not", (commandLine) => {
  expect(isDeployingWithoutPolicyPack(commandLine, {})).toBe(false);
});

it("counts a pack that a variable names", () => {
  expect(isDeployingWithoutPolicyPack("pulumi up", { PULUMI_OPTION_POLICY_PACK: "policy" })).toBe(false);
});

it.each([
  ["pulumi up --yes --skip-preview --policy-pack policy --exec-kind auto.local", undefined, true],
  ["pulumi up --skip-preview=true", undefined, true],
  ["pulumi up -f", undefined, true],
  ["pulumi up -yrf", "false", true],
  ["pulumi watch --policy-pack policy", undefined, true],
  ["pulumi up --yes", "true", true],
  ["pulumi up --yes", "1", true],
  ["pulumi up --yes --refresh --diff -sfront", undefined, false],
  ["pulumi up --yes", "false", false],
  ["pulumi up --skip-preview --skip-preview=false", "true", false],
  ["pulumi preview", "true", false],
  ["pulumi refresh --run-program --skip-preview", undefined, false],
  ["pulumi destroy --run-program --skip-preview", undefined, false],
])("%s with PULUMI_OPTION_SKIP_PREVIEW=%s deploys without a preview: %s", (commandLine, value, expected) => {
  expect(isDeployingWithoutPreview(commandLine, { PULUMI_OPTION_SKIP_PREVIEW: value })).toBe(expected);
});
