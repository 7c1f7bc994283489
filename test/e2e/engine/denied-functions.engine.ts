/** The real engine with a `reconcile` function that IAM denies for as long as its role has a Deny statement. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DENIED_CALLS } from "../../rigs/mock-cloud/cluster-model";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readTestStackFile } from "../../support/stack/test-environments";
import { onEngine, removeStacks, succeeded } from "./engine-run";

afterAll(removeStacks);

it("turns protection.functionBoundRoles off while the functions are denied", async () => {
  const stackFile = readTestStackFile("staging");
  const { stack } = await onEngine(stackFile);
  succeeded(await stack.up({ policies: false }));

  const deniedCalls = join(stack.folder, "cloud", DENIED_CALLS);
  writeFileSync(deniedCalls, "3");
  await stack.configure(changeStackFileSection(stackFile, "protection", { functionBoundRoles: false }));
  const { log } = succeeded(await stack.up({ policies: false }));
  expect(readFileSync(deniedCalls, "utf8")).toBe("0");
  const changes = log.changes.map(({ kind, type }) => `${kind} ${type}`);
  expect(new Set(changes)).toEqual(
    new Set(["update aws:iam/rolePolicy:RolePolicy", "update aws:cloudwatch/eventRule:EventRule"]),
  );
});
