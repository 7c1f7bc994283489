/** What holds for every resource of both environments. */

import { PULUMI_SECRET_SIGNATURE, REDACTED_SECRET, type RecordedResource } from "../../cli/offline/deployment";
import { maskCertificatesAndPublicKeys } from "../../cli/offline/key-placeholders";
import {
  getLogicalResourceName,
  getRedactedResources,
  recordStackFile,
  TEST_ENVIRONMENT_NAMES,
  type TestEnvironmentName,
} from "../support/stack/recorded-environment";
import { loadTestEnvironment, readTestStackFile } from "../support/stack/test-environments";

const recorded = new Map<TestEnvironmentName, readonly RecordedResource[]>();

beforeAll(async () => {
  for (const name of TEST_ENVIRONMENT_NAMES) recorded.set(name, await getRedactedResources(name));
});

function resourcesOf(name: TestEnvironmentName): readonly RecordedResource[] {
  return recorded.get(name) ?? [];
}

const isComponent = ({ custom, type }: RecordedResource) => !custom && type !== "pulumi:pulumi:Stack";
const isAws = ({ custom, type }: RecordedResource) => custom && type.startsWith("aws:");
const isProviderResource = ({ custom, type }: RecordedResource) => custom && !type.startsWith("pulumi:");

it("gives the provider aws:ignoreTags, and reports other aws: keys as warnings of the environment", async () => {
  const file = readTestStackFile("staging");
  const values = { ...file.values, "aws:ignoreTags": '{"keyPrefixes":["org:"]}', "aws:profile": "platform" };
  const { resources } = (await recordStackFile({ ...file, values })).deployment.deployment;
  const [before, after] = [resourcesOf("staging"), resources].map(
    (all) => all.find(({ type }) => type === "pulumi:providers:aws")?.inputs,
  );
  expect(before).not.toHaveProperty("ignoreTags");
  expect(after).toEqual({ ...before, ignoreTags: '{"keys":[],"keyPrefixes":["org:"]}' });
  expect(resources.find(({ type }) => type === "palisade:index:Environment")?.outputs?.["warnings"]).toContainEqual(
    expect.stringMatching(/^aws:profile: /),
  );
});

// Without a state, the provider accepts whichever it finds, so `up --refresh` would leave a disabled rule off.
it.each(TEST_ENVIRONMENT_NAMES)("sets the state of every EventBridge rule and snapshot policy of %s", (name) => {
  const switched = resourcesOf(name).filter(({ type }) => /:(?:EventRule|LifecyclePolicy)$/.test(type));
  expect(switched.map(getLogicalResourceName)).toContain("reconcile-schedule");
  const unset = switched.filter(({ inputs }) => !String(inputs["state"]).startsWith("ENABLED"));
  expect(unset.map(getLogicalResourceName)).toEqual([]);
});

/** Less what is new in every recording: throw-away keys, what is public of them, and digests. */
function withoutKeys(resources: readonly RecordedResource[]): string {
  return (
    maskCertificatesAndPublicKeys(JSON.stringify(resources, undefined, 1))
      .replace(/(secret:hmac-sha256|certificate:sha256):[0-9a-f]{32}/g, "[$1]")
      // The ID of a key's marker is its random byte.
      .replace(/"id": "[A-Za-z0-9+/]{2}=="/g, '"id": "[MARKER]"')
      // Gzip in base64, as JSON: a worker's tokens are in it.
      .replace(/"plaintext": "\\"H4sI[A-Za-z0-9+/=]+\\""/g, '"plaintext": "[USER DATA]"')
  );
}

describe.each(TEST_ENVIRONMENT_NAMES)("every resource of %s", (environment) => {
  it("exists", () => {
    expect(resourcesOf(environment).filter(isAws).length).toBeGreaterThan(250);
  });

  it("has a component as parent, and a name that begins with the component's", () => {
    const components = new Map(
      resourcesOf(environment)
        .filter(isComponent)
        .map((component) => [component.urn, getLogicalResourceName(component)]),
    );
    const wrong = resourcesOf(environment)
      .filter(isProviderResource)
      .filter((resource) => {
        const parent = components.get(resource.parent ?? "");
        return (
          parent === undefined ||
          !(getLogicalResourceName(resource) === parent || getLogicalResourceName(resource).startsWith(`${parent}-`))
        );
      });
    expect(wrong.map(({ urn }) => urn)).toEqual([]);
  });

  it("is created by the environment's provider, which rejects every other account", () => {
    const [provider, ...others] = resourcesOf(environment).filter(({ type }) => type === "pulumi:providers:aws");
    expect(others).toEqual([]);
    expect(provider?.inputs["allowedAccountIds"]).toEqual(
      JSON.stringify([environment === "staging" ? "111122223333" : "444455556666"]),
    );
    const wrong = resourcesOf(environment)
      .filter(isAws)
      .filter((one) => !one.provider?.startsWith(`${provider?.urn}::`));
    expect(wrong.map(({ urn }) => urn)).toEqual([]);
  });

  it("has no name that depends on the place in a list", () => {
    const wrong = resourcesOf(environment)
      .map(getLogicalResourceName)
      .filter((name) => /-\d$/.test(name) && !/-\d+-\d+-\d+-\d+-\d+$/.test(name));
    expect(wrong.filter((name) => !/(?:eu|us)-[a-z]+-\d$/.test(name))).toEqual([]);
  });

  it("has no inline security group rules, none for all protocols, and a description for each", () => {
    const resources = resourcesOf(environment);
    const groups = resources.filter(({ type }) => type === "aws:ec2/securityGroup:SecurityGroup");
    expect(groups.filter(({ inputs }) => "ingress" in inputs || "egress" in inputs)).toEqual([]);
    const rules = resources.filter(({ type }) => /^aws:vpc\/securityGroup(?:In|E)gressRule:/.test(type));
    expect(rules.length).toBeGreaterThan(60);
    expect(rules.filter(({ inputs }) => inputs["ipProtocol"] !== "tcp" && inputs["ipProtocol"] !== "udp")).toEqual([]);
    expect(rules.filter(({ inputs }) => typeof inputs["description"] !== "string")).toEqual([]);
  });

  it("is protected only if it holds keys or data", () => {
    const types = new Set(
      resourcesOf(environment)
        .filter(({ protect }) => protect)
        .map(({ type }) => type),
    );
    expect([...types].sort()).toEqual([
      "aws:cloudwatch/logGroup:LogGroup",
      "aws:iam/serviceLinkedRole:ServiceLinkedRole",
      "aws:kms/key:Key",
      "aws:s3/bucket:Bucket",
      "aws:secretsmanager/secret:Secret",
      // These two let a refused destroy stop before it deletes anything.
      "palisade:index:DestroyGuard",
      "palisade:index:ReadyCluster",
      "random:index/randomBytes:RandomBytes",
      "random:index/randomPassword:RandomPassword",
      "tls:index/privateKey:PrivateKey",
      "tls:index/selfSignedCert:SelfSignedCert",
    ]);
    const unprotected = resourcesOf(environment).filter(({ type, protect }) => types.has(type) && !protect);
    // What digests are made with, and configurations of control planes: both may be made anew at any time.
    expect(unprotected.map(getLogicalResourceName).sort()).toEqual([
      "machine-configs-digest-key",
      "machine-configs-digest-key",
      "node-secrets-machine-config-a",
      "node-secrets-machine-config-b",
      "node-secrets-machine-config-c",
    ]);
  });

  // After a failed deletion, Pulumi keeps all that the resource depends on, even with --continue-on-error.
  it.each([
    "aws:cloudtrail/trail:Trail",
    "aws:ec2/flowLog:FlowLog",
    "aws:ec2/internetGateway:InternetGateway",
    "aws:iam/openIdConnectProvider:OpenIdConnectProvider",
    "aws:s3/bucketPublicAccessBlock:BucketPublicAccessBlock",
  ])("that is billed by the hour can be destroyed if the deletion of %s is denied", (denied) => {
    const byUrn = new Map(resourcesOf(environment).map((resource) => [resource.urn, resource]));
    const kept = new Set(resourcesOf(environment).filter(({ type }) => type === denied));
    expect(kept.size).toBeGreaterThan(0);
    for (const { dependencies = [], parent = "", provider = "", deletedWith = "" } of kept) {
      const needed = [...dependencies, parent, deletedWith, provider.replace(/::[^:]*$/, "")];
      for (const resource of needed.flatMap((urn) => byUrn.get(urn) ?? [])) kept.add(resource);
    }
    const billed = /:(?:NatGateway|Eip|LoadBalancer|Instance|Group|VpcEndpoint)$/;
    expect([...kept].filter(({ type }) => billed.test(type)).map(getLogicalResourceName)).toEqual([]);
  });

  it("has the ARN that the plan computed, which policies name before it exists", () => {
    const { plan } = loadTestEnvironment(environment);
    const trail = plan.audit.trail.mode === "own" ? [plan.audit.trail.arn] : [];
    const planned = [
      plan.audit.topic.arn,
      ...trail,
      ...plan.audit.logGroups.map(({ arn }) => arn),
      ...plan.roles.map(({ arn }) => arn),
      ...plan.storage.buckets.map(({ arn }) => arn),
      ...plan.storage.replicas.map(({ bucket }) => bucket.arn),
    ];
    const recordedArns = new Set(resourcesOf(environment).map(({ outputs }) => outputs["arn"]));
    expect(planned.length).toBeGreaterThan(10);
    expect(planned.filter((arn) => !recordedArns.has(arn))).toEqual([]);
  });

  it("has the same name while ids are unknown", async () => {
    const unknown = await getRedactedResources(environment, "unknown");
    const urns = (resources: readonly RecordedResource[]) => resources.map(({ urn }) => urn).sort();
    expect(urns(unknown)).toEqual(urns(resourcesOf(environment)));
  });

  it("comes after all that it depends on, and after its parent", () => {
    const before = new Set<string>();
    const early: string[] = [];
    for (const { urn, parent, dependencies } of resourcesOf(environment)) {
      if ([...dependencies, ...(parent === undefined ? [] : [parent])].some((one) => !before.has(one))) early.push(urn);
      before.add(urn);
    }
    expect(early).toEqual([]);
  });
});

it("every resource is the same in another recording, except for its keys", async () => {
  const again = await recordStackFile(readTestStackFile("prod"));
  const [before, after] = [resourcesOf("prod"), again.deployment.deployment.resources].map(withoutKeys);
  expect(after === before ? "the same" : firstDifference(before, after)).toBe("the same");
  expect(before).toContain("[CERTIFICATE]");
});

function firstDifference(before = "", after = ""): string {
  const lines = before.split("\n");
  const index = after.split("\n").findIndex((line, at) => line !== lines[at]);
  return `line ${index}: ${lines[index]} / ${after.split("\n")[index]}`;
}

describe("a secret", () => {
  const marked = (value: unknown) => JSON.stringify(value)?.includes(PULUMI_SECRET_SIGNATURE);

  it("of the stack file is marked and has no value", () => {
    const webhook = resourcesOf("prod").find((resource) => getLogicalResourceName(resource) === "alarms-webhook");
    expect(webhook?.inputs["endpoint"]).toEqual(REDACTED_SECRET);
    expect(webhook?.additionalSecretOutputs).toEqual(["endpoint"]);
    expect(webhook?.outputs["endpoint"]).toEqual(REDACTED_SECRET);
  });

  it("is exactly in these properties", () => {
    const found = resourcesOf("prod").flatMap(({ type, inputs, outputs }) =>
      Object.entries({ ...inputs, ...outputs })
        .filter(([, value]) => marked(value))
        .map(([property]) => `${type.split(":").at(-1)} ${property}`),
    );
    expect([...new Set(found)].sort()).toEqual([
      "LaunchTemplate userData",
      "PrivateKey privateKeyPem",
      "RandomBytes base64",
      "RandomBytes hex",
      "RandomPassword result",
      "SecretVersion secretString",
      "SelfSignedCert privateKeyPem",
      "TopicSubscription endpoint",
    ]);
    // Every one of these but the e-mail addresses of alarms.
    const clear = resourcesOf("prod").flatMap((resource) =>
      Object.entries({ ...resource.inputs, ...resource.outputs })
        .filter(([property]) => found.includes(`${resource.type.split(":").at(-1)} ${property}`))
        .filter(([, value]) => !marked(value))
        .map(() => getLogicalResourceName(resource)),
    );
    expect(clear.filter((name) => !name.startsWith("alarms-"))).toEqual([]);
    expect(clear).toHaveLength(2);
  });
});
