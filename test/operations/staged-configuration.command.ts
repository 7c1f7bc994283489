import { setTimeout as sleep } from "node:timers/promises";
import { ClusterSession } from "../../operations/reconcile/session";
import { Environment } from "./environment";

jest.mock("node:timers/promises", () => ({
  setTimeout: jest.fn(jest.requireActual("node:timers/promises").setTimeout),
}));

test("staging gives Talos time to write the configuration, before any caller can reboot", async () => {
  const site = await Environment.make("");
  try {
    const node = await site.launch("a", 90);
    await node.configure();
    node.configure = async () => {};
    const session = await ClusterSession.open(site.target("a"), site.dependencies);
    jest.mocked(sleep).mockRejectedValueOnce(new Error("waits"));
    await expect(session.withTalos(node.address, (talos) => talos.stageConfiguration("next"))).rejects.toThrow("waits");
    expect(node.configurations).toEqual(["next"]);
  } finally {
    await site.stop();
  }
});
