import { matchesIamWildcard } from "../../../policy/stack/wildcard";

const READ = "secretsmanager:GetSecretValue";

it.each([
  "*",
  "secretsmanager:*",
  "secretsmanager:Get*Value",
  "SECRETSMANAGER:getsecretvalue",
  "*:Get??????Value",
  READ,
])("matches the action with %s", (pattern) => {
  expect(matchesIamWildcard(pattern, READ)).toBe(true);
});

it.each([
  "",
  "secretsmanager:Get",
  "secretsmanager:Get*s",
  "secretsmanager:Get?Value",
  "s3:*",
  `${READ}?`,
  "GetSecretValue",
])("doesn't match it with %j", (pattern) => {
  expect(matchesIamWildcard(pattern, READ)).toBe(false);
});

// A matcher that backtracks over every star would never finish.
it("finishes for many stars", () => {
  expect(matchesIamWildcard(`${"*a".repeat(2000)}b`, "a".repeat(4000))).toBe(false);
});
