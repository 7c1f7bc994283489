import { isDeployingWithoutPolicyPack } from "../../components/run/policy-pack-check";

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
