/** The digest of a team's remote chart, from the program to the policies. */
import { Release, type ReleaseArgs } from "@pulumi/kubernetes/helm/v3/release";
import { Chart } from "@pulumi/kubernetes/helm/v4/chart";
import * as pulumi from "@pulumi/pulumi";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { recordOutputsUsedInHelmValues } from "../../components/kubernetes/chart-outputs";
import { kubernetesObjectsEvaluablePolicy } from "../../policy/kubernetes/object-evaluation";
import { parseSuppressions, type Suppressions } from "../../policy/suppressions";
import { ProgramRecording } from "../support/components/recording";

const REMOTE = { chart: "shop", version: "1.2.3", namespace: "shop", repositoryOpts: { repo: "https://example.com" } };

async function run(create: () => unknown): Promise<PulumiStateForPolicies> {
  const { stack } = await ProgramRecording.of(() => {
    pulumi.runtime.registerStackTransformation(recordOutputsUsedInHelmValues);
    create();
  });
  return stack.withSecrets;
}

function release(args: Partial<ReleaseArgs>): Promise<PulumiStateForPolicies> {
  return run(() => new Release("shop", { ...REMOTE, ...args }));
}

function listDigests(state: PulumiStateForPolicies): readonly unknown[] {
  return evaluatePoliciesOnState(state, [kubernetesObjectsEvaluablePolicy]).findings.map(({ digest }) => digest);
}

function accept(digest: unknown): Suppressions {
  const entry = { id: "K8S-10", urn: "urn:pulumi:*::*::shop", digest, reason: "the platform team has read it" };
  const suppressions = [{ ...entry, owner: "platform", created: "2026-12-01", expires: "2027-02-28" }];
  return parseSuppressions(JSON.stringify({ suppressions }), [kubernetesObjectsEvaluablePolicy], "2026-12-02");
}

type ReleaseArgsFactory = (text: string) => Partial<ReleaseArgs>;

async function countDigests(make: ReleaseArgsFactory): Promise<number> {
  const states = [await run(() => new Release("shop", { ...REMOTE, ...make("one") }))];
  states.push(await run(() => new Release("shop", { ...REMOTE, ...make("two") })));
  return new Set(states.flatMap(listDigests)).size;
}

test.each<[string, ReleaseArgsFactory]>([
  ["an image", (tag) => ({ values: { image: { tag } } })],
  ["a string beside a secret", (arg) => ({ values: { args: [pulumi.secret("a"), arg] } })],
  ["a string in a file", (tag) => ({ valueYamlFiles: [new pulumi.asset.StringAsset(`tag: ${tag}`)] })],
])("the digest covers %s", async (_, make) => {
  expect(await countDigests(make)).toBe(2);
});

test.each<[string, ReleaseArgsFactory]>([
  ["a secret", (text) => ({ values: { args: ["a", pulumi.secret(text)] } })],
  ["an output", (text) => ({ values: { db: pulumi.output({ host: text }), tag: "1" } })],
  ["a promise", (text) => ({ values: { host: Promise.resolve(text) } })],
  ["a secret file", (text) => ({ valueYamlFiles: [pulumi.secret(new pulumi.asset.StringAsset(`key: ${text}`))] })],
])("the digest leaves out %s", async (_, make) => {
  expect(await countDigests(make)).toBe(1);
});

test("charts with one name each have their own record", async () => {
  const create = (text: string): Promise<PulumiStateForPolicies> =>
    run(() => {
      const parent = new pulumi.ComponentResource("shop:index:Site", "site");
      new Release("shop", { ...REMOTE, values: { tag: pulumi.secret(text) } });
      new Release("shop", { ...REMOTE, values: { tag: text } }, { parent });
      new Chart("shop", { ...REMOTE, values: { tag: text } });
    });
  const [one, two] = [listDigests(await create("one")), listDigests(await create("two"))];
  expect(one).toHaveLength(3);
  expect(one.filter((digest) => two.includes(digest))).toHaveLength(1);
});

test.each(["1.0.0", "", Promise.resolve("1.0.0")])("a chart accepted with the tag %j takes no other", async (tag) => {
  const accepted = await release({ values: { image: { tag } } });
  const suppressions = accept(listDigests(accepted)[0]);
  expect(evaluatePoliciesOnState(accepted, [kubernetesObjectsEvaluablePolicy], suppressions)).toMatchObject({
    passed: true,
    warnings: [],
  });
  const changed = await release({ values: { image: { tag: "latest" } } });
  expect(evaluatePoliciesOnState(changed, [kubernetesObjectsEvaluablePolicy], suppressions).passed).toBe(false);
});
