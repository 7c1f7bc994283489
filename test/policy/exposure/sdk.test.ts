/** The general policies against every resource type of @pulumi/aws. A new setting of a new SDK fails here until it is sorted. */
import { ENCRYPTION_SETTINGS, UNENCRYPTED_BY_DEFAULT_TYPES } from "../../../policy/exposure/encryption-at-rest";
import {
  ALWAYS_PUBLIC_TYPES,
  PUBLIC_ACCESS_SETTINGS,
  PUBLIC_BY_DEFAULT_TYPES,
  RESOURCE_POLICY_PROPERTY_PATTERN,
} from "../../../policy/exposure/public-access";
import { BLOCK_PUBLIC_ACCESS_SETTINGS } from "../../../policy/exposure/public-access-blocks";
import { SUBNET_SETTING_NAME_PATTERN } from "../../../policy/exposure/public-network";
import type { UnsafeSettingPattern } from "../../../policy/exposure/settings";
import { readDeclaredInputs } from "./aws-declarations";

const DECLARED = readDeclaredInputs();
const INPUTS = [...DECLARED].flatMap(([type, inputs]) =>
  inputs.map((input) => ({ ...input, of: type.split(":")[1] ?? "", last: input.path.split(".").at(-1) ?? "" })),
);
type Input = (typeof INPUTS)[number];

const describeAll = (inputs: readonly Input[]): readonly string[] => inputs.map(({ of, path }) => `${of} ${path}`);
const isIn = (table: readonly UnsafeSettingPattern[], { path }: Input): boolean =>
  table.some(([names]) => names.test(path));

function listUnsorted(inputs: readonly Input[], harmless: Readonly<Record<string, RegExp>>): readonly string[] {
  return describeAll(inputs).filter((text) => !Object.values(harmless).some((pattern) => pattern.test(text)));
}

test("the declarations are read", () => {
  expect(DECLARED.size).toBeGreaterThan(1700);
  expect(describeAll(INPUTS)).toContain("opensearch/domain encryptAtRest.enabled");
});

test("every switch about public access is evaluated, or exposes nothing", () => {
  const switches = INPUTS.filter(({ kind, last }) => kind === "boolean" && /public|internet|anonym|unauth/i.test(last));
  const others = switches.filter((input) => !isIn(PUBLIC_ACCESS_SETTINGS, input));
  expect(switches.length - others.length).toBeGreaterThanOrEqual(29);
  expect(
    listUnsorted(others, {
      "a block of public access, which the next test sorts": /(?:block|ignore|restrict)Public\w+$/,
      "INF-01 evaluates the instances in the subnet": /mapPublicIpOnLaunch$/,
      "authentication behind an endpoint that is evaluated": /(?:unauthenticated|anonymousAuthEnabled)$/,
      "about an address pool, or a filter": /(?:publiclyAdvertisable|amis\.isPublic)$/,
    }),
  ).toEqual([]);
});

test("every block of public access is evaluated, or blocks nothing", () => {
  const blocks = INPUTS.filter(
    ({ of, last }) => /BlockPublicAccess|PublicAccessBlock/i.test(of) || /^(?:block|ignore|restrict)Public/.test(last),
  );
  const types = new Set(blocks.map(({ of }) => of));
  const evaluated = new Set(
    blocks.filter((one) => BLOCK_PUBLIC_ACCESS_SETTINGS[one.of]?.[0].test(one.path)).map(({ of }) => of),
  );
  expect([...evaluated].toSorted()).toEqual(Object.keys(BLOCK_PUBLIC_ACCESS_SETTINGS).toSorted());
  expect([...types].filter((of) => !evaluated.has(of)).toSorted()).toEqual([
    // The cluster's NAT gateways need one in an account that blocks. INF-08 evaluates what the VPC exposes.
    "ec2/vpcBlockPublicAccessExclusion",
    // These two have checks of their own, because their settings are false by default.
    "s3/accountPublicAccessBlock",
    "s3/bucketPublicAccessBlock",
    // Only validates the policy beside it, which ACC-12 evaluates.
    "secretsmanager/secretPolicy",
  ]);
});

test("every switch about encryption is evaluated, or is not about data at rest", () => {
  const switches = INPUTS.filter(({ kind, path }) => kind === "boolean" && /encrypt\w*(?:\.enabled)?$/i.test(path));
  const others = switches.filter((input) => !isIn(ENCRYPTION_SETTINGS, input));
  expect(switches.length - others.length).toBeGreaterThanOrEqual(40);
  expect(
    listUnsorted(others, {
      "in transit": /transit|Traffic|nodeToNode|requireEncryption|encryptPassword|returnConnectionPassword/,
      "the data goes to S3 or CloudWatch Logs, which always encrypt": /^(?:athena|ecs\/cluster|s3|storagegateway)\b/,
      "a use of a key": /^paymentcryptography/,
    }),
  ).toEqual([]);
});

test("every setting that is documented as public by default is required", () => {
  const open = INPUTS.filter(
    (one) => isIn(PUBLIC_ACCESS_SETTINGS, one) && /defaults? (?:is |to )?`?true/i.test(one.comment),
  );
  expect(open.length).toBeGreaterThan(0);
  expect(describeAll(open.filter(({ of }) => !(of in PUBLIC_BY_DEFAULT_TYPES)))).toEqual([]);
});

test("every type with an encryption switch of its own requires it, or encrypts by default", () => {
  const own = INPUTS.filter((one) => isIn(ENCRYPTION_SETTINGS, one) && /^\w+(?:\.enabled)?$/.test(one.path));
  const optional = own.filter(({ of, path }) => UNENCRYPTED_BY_DEFAULT_TYPES[of]?.includes(path) !== true);
  expect(describeAll(optional).toSorted()).toEqual([
    // A required input.
    "drs/replicationConfigurationTemplate ebsEncryption",
    // Always encrypted.
    "dynamodb/table serverSideEncryption.enabled",
    // INF-17.
    "ebs/volume encrypted",
    // On by default.
    "redshift/cluster encrypted",
  ]);
});

test("every resource policy has a name that is read", () => {
  const documents = INPUTS.filter(({ path }) => /^\w+\.Statement$/.test(path));
  const others = documents.filter(({ path }) => !RESOURCE_POLICY_PROPERTY_PATTERN.test(path.split(".")[0] ?? ""));
  expect(documents.length).toBeGreaterThan(10);
  expect(listUnsorted(others, { "ACC-05 evaluates trust policies": /^iam\// })).toEqual([]);
});

test("every input that names subnets is read", () => {
  const subnets = INPUTS.filter(({ kind, last }) => kind === "string" && /subnet/i.test(last));
  const others = subnets.filter(({ path }) => !SUBNET_SETTING_NAME_PATTERN.test(path));
  expect(subnets.length - others.length).toBeGreaterThan(140);
  expect(listUnsorted(others, { "the subnet group is evaluated": /subnetGroup/i, "no subnet": /Cidr$/ })).toEqual([]);
});

test("the tables name only types and inputs that exist", () => {
  const named = [
    ...Object.entries(PUBLIC_BY_DEFAULT_TYPES).map(([of, [path]]) => `${of} ${path}`),
    ...Object.entries(UNENCRYPTED_BY_DEFAULT_TYPES).flatMap(([of, paths]) => paths.map((path) => `${of} ${path}`)),
    ...ALWAYS_PUBLIC_TYPES,
  ];
  const known = new Set([...describeAll(INPUTS), ...INPUTS.map(({ of }) => of)]);
  expect(named.filter((one) => !known.has(one))).toEqual([]);
});
