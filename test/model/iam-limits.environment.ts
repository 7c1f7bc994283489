/** No valid configuration exceeds a size limit of IAM or of a resource policy. */
import fc from "fast-check";
import { getArnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { buildPermissionsBoundary } from "../../model/deploy-role/boundary";
import { buildDeployRolePolicies } from "../../model/deploy-role/policies";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../model/deploy-role/type-actions";
import { findIamProblems, warnOfOversizedTrustPolicies } from "../../model/iam/iam-problems";
import { planRoles } from "../../model/iam/roles";
import { buildPlan, planProblems } from "../../model/plan";
import { prodConfig } from "../support/model/environments";
import { buildLargest, REGIONS } from "../support/model/largest-config";

const measure = (document: unknown): number => JSON.stringify(document).length;

function isWithinQuotas(config: StackConfig): boolean {
  return findIamProblems(config).length + warnOfOversizedTrustPolicies(config).length === 0;
}

function expectToFit(config: StackConfig): void {
  const { region } = config.account;
  const key = `arn:${getArnPartition(region)}:kms:${region}:111122223333:key/${"0".repeat(36)}`;
  const backend = { bucket: "s".repeat(63), stateKeyArn: key, configKeyArn: key };
  const policies = buildDeployRolePolicies(config, Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE), backend);
  expect(policies.length).toBeLessThanOrEqual(10);
  expect(policies.filter(({ document }) => document.Statement.length === 0)).toEqual([]);
  expect(
    [...policies, buildPermissionsBoundary(config)]
      .filter(({ document }) => measure(document) > 6144)
      .map(({ name }) => name),
  ).toEqual([]);
  // A statement can move to any of the policies, and IAM rejects a policy that repeats a Sid.
  const sids = policies.flatMap(({ document }) => document.Statement.map(({ Sid }) => Sid));
  expect(sids).toEqual([...new Set(sids)]);
  for (const role of planRoles(config)) {
    expect(role.name.length).toBeLessThanOrEqual(64);
    expect(measure(role.trust)).toBeLessThanOrEqual(2048);
    expect(measure(role.policies)).toBeLessThanOrEqual(10_240);
  }
}

it.each(REGIONS.map((regions) => [regions]))("the largest configuration fits in %j", (regions) => {
  let length = 512;
  while (!isWithinQuotas(buildLargest(regions, Array(5).fill(length)))) length -= 1;
  expectToFit(buildLargest(regions, Array(5).fill(length)));
  const largest = buildLargest(regions, Array(5).fill(length));
  expectToFit({ ...largest, account: { ...largest.account, backend: { url: `s3://state/${"p".repeat(30)}` } } });
  // Only an isolated environment has a DNS Firewall, and it has no records of applications in Route 53.
  const network = { ...largest.network, mode: "isolated" as const, dnsAllowList: [] };
  expectToFit({ ...largest, network, applications: prodConfig.applications });
  // Resource policies also fit where the quota for trust policies was raised.
  const config = buildLargest(regions, Array(5).fill(512));
  const sizes: number[] = [];
  const plan = buildPlan(config);
  const ofKeys = new Set<unknown>(
    [...plan.keys, ...plan.storage.replicas.map(({ key }) => key)].map(({ policy }) => policy),
  );
  expect(Math.max(...[...ofKeys].map(measure))).toBeLessThanOrEqual(32_768);
  JSON.stringify(plan, (_, value: { readonly Statement?: unknown } | undefined) => {
    if (value?.Statement !== undefined && !ofKeys.has(value)) sizes.push(measure(value));
    return value;
  });
  expect(sizes.length + ofKeys.size).toBeGreaterThan(50);
  // The limit of buckets, secrets and endpoints. Topics allow more.
  expect(Math.max(...sizes)).toBeLessThanOrEqual(20_480);
});

it("so does every list of deploy roles that gets no warning", () => {
  const lengths = fc.array(fc.integer({ min: 1, max: 512 }), { minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(fc.constantFrom(...REGIONS), lengths, (regions, roles) => {
      const config = buildLargest(regions, roles);
      fc.pre(isWithinQuotas(config));
      expectToFit(config);
    }),
    { numRuns: 20 },
  );
});

it("names the key if the deploy role's own policies cannot hold the deploy roles", () => {
  expect(() => expectToFit(buildLargest(REGIONS[0] ?? [], Array(12).fill(512)))).toThrow("account.deployRoleArns");
});

it.each(REGIONS.map((regions) => [regions]))(
  "the longest DNS names fit the boundary, but not the role, in %j",
  (regions) => {
    const config = buildLargest(regions, [10], 200);
    expect(measure(buildPermissionsBoundary(config).document)).toBeLessThanOrEqual(6144);
    expect(() => expectToFit(config)).toThrow("applications.additionalNames");
  },
);

it("only warns of a trust policy above the default quota", () => {
  const config = { ...prodConfig, account: { ...prodConfig.account, deployRoleArns: Array(4).fill("r".repeat(500)) } };
  expect(planProblems(config)).toEqual([]);
  expect(buildPlan(config).warnings).toContainEqual(
    expect.stringContaining("trust policy, 2048 characters, so up may fail"),
  );
});

const entry = { actions: ["s3:PutObject"], resources: ["arn:aws:s3:::example-uploads/*"] };
it.each([
  [{ podPermissions: Array(80).fill(entry) }, "managed policy of 6144"],
  [{ deployBoundaryArn: "arn:aws:iam::111122223333:policy/palisade-prod-boundary" }, "allows no deployment"],
  [{ podPermissions: [entry] }, "no effect, because account.podBoundaryArn is none"],
  [{ podBoundaryArn: "arn:aws:iam::111122223333:policy/pods" }, "needs a different policy"],
])("rejects configuration %#", (account, message) => {
  expect(planProblems({ ...prodConfig, account: { ...prodConfig.account, ...account } })[0]?.message).toContain(
    message,
  );
});
