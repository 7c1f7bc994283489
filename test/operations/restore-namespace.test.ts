import type { Deployed } from "../../operations/deployed";
import { planNamespaceRestore } from "../../operations/incidents/restore-namespace";
import { ask } from "../../operations/kubernetes/api";

jest.mock("../../operations/kubernetes/api");

test.each([
  ["terminating", 200, { deletionTimestamp: "2030-01-01T00:00:00Z" }, "shop: is still being deleted"],
  ["active", 200, {}, "planned"],
  ["deleted", 404, {}, "planned"],
])("a namespace that is %s", async (_, status, metadata, expected) => {
  jest.mocked(ask).mockResolvedValue({ status, text: JSON.stringify({ metadata }) });
  const deployed = { session: async () => ({ readyKubernetes: async () => ({}) }) } as unknown as Deployed;
  expect(await planNamespaceRestore(deployed, "shop", [], false).then(() => "planned", String)).toContain(expected);
});
