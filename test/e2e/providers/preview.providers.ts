import { readReleasedSample } from "../../support/stack/released-samples";
import { EVERY_FEATURE, TEAM_RESOURCES } from "./every-feature";
import { createStack, expectPassed, listViolations, removeAccount } from "./first-preview";
import { compareWithRecording } from "./provider-behavior";

afterEach(removeAccount);

test("every feature passes, and the providers behave as recorded", async () => {
  const stack = await createStack(EVERY_FEATURE);
  stack.edit(TEAM_RESOURCES);
  const run = await stack.preview();
  expectPassed(run);
  expect(run.log.asked.map(({ type }) => type.split(":").at(-1))).toEqual(
    expect.arrayContaining(["ApplicationNamespace", "PodRole", "ClusterIssuer", "Detector", "AuthorizationRule"]),
  );
  expect(compareWithRecording("preview", run.log.returned)).toEqual([]);
});

test("every feature passes with the longest name of an environment", async () => {
  const environment = "prod-platform-eu-central-1-abc";
  const values = Object.entries(EVERY_FEATURE.values).map(([key, text]) => [
    key,
    text.replace("prod.palisade", `${environment}.palisade`),
  ]);
  const stack = await createStack({ ...EVERY_FEATURE, environment, values: Object.fromEntries(values) });
  stack.edit(TEAM_RESOURCES);
  expectPassed(await stack.preview());
});

test("weakened values fail although the provider hides or defaults them", async () => {
  const stack = await createStack(readReleasedSample("staging"));
  stack.edit({
    file: "model/backups/backups.ts",
    find: 'TALOS_ROLE: "os:etcd:backup"',
    replace: 'TALOS_ROLE: "os:admin"',
  });
  stack.edit({ file: "model/talos-access.ts", find: "String(WARNING_DAYS)", replace: '"1"' });
  stack.edit({
    file: "components/storage/bucket.ts",
    find: "expiredObjectDeleteMarker: true",
    replace: 'date: "2030-01-01T00:00:00Z"',
  });
  const run = await stack.preview();
  expect(listViolations(run)).toEqual([
    "authority-must-be-watched-before-its-end talos-access-monitor: WARNING_DAYS must be 30 or more",
    "backups-must-be-locked-and-kept-by-generation storage-backups: lifecycle rules for all objects must keep them for 365 days or more",
    "backups-must-be-locked-and-kept-by-generation storage-replica-eu-north-1: lifecycle rules for all objects must keep them for 365 days or more",
    "talosconfig-of-backups-must-be-for-backups-alone backups-etcd: the etcd backup must use only the Talos role os:etcd:backup",
  ]);
  expect(run.succeeded).toBe(false);
});
