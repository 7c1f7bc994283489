/**
 * Updates the states of 0.4.0 and later, as released.engine.ts does for earlier releases. The two files take about the
 * same time, and Jest runs them side by side.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { formatAwaitingFailoverMessage } from "../../../model/standby";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { linkPolicyPack } from "../../rigs/engine/project";
import { findBundleSecretsInText } from "../../support/components/secret-texts";
import { changeStackFileSection, fillInIssuerUrl } from "../../support/stack/changed-settings";
import { bringUpToDate, locateReleasedProject, readReleasedStack, SUPPORTED_INIT_STACKS } from "../released/projects";
import { readStoredBundle, removeStacks, succeeded } from "./engine-run";
import {
  createReleasedStack,
  installCurrent,
  listChangedNodes,
  listLosses,
  NO_POLICIES,
  testUpdates,
} from "./release-updates";

const KEYS_AND_NODES = /\$(?:random|tls):|:(?:Instance|LaunchTemplate|SecretVersion)::/;

/** A waiting standby ends its run with an error, so that Pulumi deletes none of the program's own resources. */
function expectAwaitingFailover(run: EngineRun): EngineRun {
  const errors = run.log.errors.filter((error) => !/update failed/.test(error));
  expect(errors).toEqual([expect.stringContaining(formatAwaitingFailoverMessage("prod2"))]);
  return run;
}

afterEach(removeStacks);

test.each(SUPPORTED_INIT_STACKS)(
  "%s updates %s unedited with the policy pack, and changes no node or key",
  async (project, environment) => {
    const expectEnd = environment === "prod2" ? expectAwaitingFailover : succeeded;
    const stack = await createReleasedStack(project, fillInIssuerUrl(readReleasedStack(project, environment)));
    expectEnd(await stack.up(NO_POLICIES));

    installCurrent(stack, project);
    const folder = join(stack.folder, "project");
    cpSync(join(locateReleasedProject(project), "policy"), join(folder, "policy"), { recursive: true });
    linkPolicyPack(folder);
    const updated = await stack.up({ policiesOf: folder });
    expect(listLosses(updated, expectEnd)).toEqual([]);
    expect(updated.log.changes.filter(({ urn }) => KEYS_AND_NODES.test(urn))).toEqual([]);
  },
);

testUpdates([
  ["c2c70711-shop", "staging", []],
  ["2214802d", "prod", []],
  ["61c245cf-shop", "staging", ["workers-general-a", "workers-general-b"]],
]);

test("an environment of 0.6.0 turns on protection.namedWriters, and keeps its nodes", async () => {
  const released = fillInIssuerUrl(readReleasedStack("e869deef-init", "dev"));
  const stack = await createReleasedStack("e869deef-init", released);
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, "e869deef-init");
  await stack.configure(changeStackFileSection(bringUpToDate(released), "protection", { namedWriters: true }));
  const updated = await stack.up(NO_POLICIES);
  expect(listLosses(updated)).toEqual([]);
  const changed = updated.log.changes.map(({ urn }) => urn);
  expect(changed).toContainEqual(expect.stringMatching(/EventRule::.*trusted-resource-change/));
  expect(listChangedNodes(updated)).toEqual([]);
});

test("a refreshed state of 0.7.0 keeps its keys and nodes, and a rotation puts no new key into plain text", async () => {
  const released = fillInIssuerUrl(readReleasedStack("d19f17f6", "staging"));
  const stack = await createReleasedStack("d19f17f6", released);
  succeeded(await stack.up(NO_POLICIES));
  succeeded(await stack.refresh());
  const bundle = readStoredBundle(stack);
  // These digests depend on the digest key, which is not in the bundle.
  const readDigests = (): unknown =>
    stack.exported().deployment.resources?.find(({ type }) => type.endsWith(":MachineConfigs"))?.outputs?.["redacted"];
  const digests = readDigests();
  expect(JSON.stringify(digests)).toContain("secret:hmac-sha256:");
  expect(findBundleSecretsInText(JSON.stringify(stack.exported()), bundle)).toEqual([
    "cluster.id",
    "cluster.secret",
    "secrets.secretboxencryptionsecret",
  ]);

  installCurrent(stack, "d19f17f6");
  const stackFile = bringUpToDate(released);
  await stack.configure(stackFile);
  for (const { log } of [succeeded(await stack.preview(NO_POLICIES)), succeeded(await stack.up(NO_POLICIES))]) {
    const changes = log.changes.filter(({ urn }) => KEYS_AND_NODES.test(urn));
    expect(changes.map(({ kind, type }) => `${kind} ${type}`)).toEqual(
      Array<string>(4).fill("create random:index/randomPassword:RandomPassword"),
    );
  }
  expect(isDeepStrictEqual(readStoredBundle(stack), bundle)).toBe(true);
  expect(readDigests()).toEqual(digests);

  await stack.configure(changeStackFileSection(stackFile, "keys", { rotation: "1-accept" }));
  const withDiff = { ...NO_POLICIES, variables: { PULUMI_OPTION_DIFF: "true" } };
  const accepted = succeeded(await stack.up(withDiff));
  await stack.configure(changeStackFileSection(stackFile, "keys", { rotation: "1-issue" }));
  // This stage protects the new keys, so its diff shows their IDs.
  const issued = succeeded(await stack.preview(withDiff));
  expect(/\[id=.*\n.*RandomBytes::talos-secrets-1-secretbox/.test(issued.printed)).toBe(true);
  const texts = [accepted.printed, issued.printed, JSON.stringify(stack.exported())];
  const next = readStoredBundle(stack).accepted ?? bundle;
  // A rotation keeps the cluster's ID.
  expect(findBundleSecretsInText(texts.join("\n"), next)).toEqual(["cluster.id"]);
});
