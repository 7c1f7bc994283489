import { renderMachineConfig } from "../../model/machine/documents";
import { buildPlan } from "../../model/plan";
import { clusterIdentity } from "../../operations/reconcile/cluster-identity";
import type { SecretsBundle } from "../../pki/bundle";
import { deriveControlPlaneToken, deriveJoinTokens, separateTokens, setToken } from "../../pki/join-tokens";
import { prod } from "../support/model/environments";
import { sharedBundle } from "../support/pki/shared-bundle";

it.each(["v1.13.9", "v1.14.1"])(
  "Talos %s: workers lack the control plane's token, and revoke stores what up would",
  async (version) => {
    const bundle = await sharedBundle(new Date("2030-01-01T00:00:00Z"));
    const { machines, reconcile } = buildPlan({ ...prod, talos: { ...prod.talos, version } });
    const render = (secrets: SecretsBundle): string =>
      machines.controlPlanes.map((one) => renderMachineConfig(machines.cluster, one, secrets))[0] ?? "";
    const node = { identity: "a", name: "a", address: "10.0.0.1", configSecret: "a" };
    const read = (text: string): object | undefined =>
      clusterIdentity(text, { ...reconcile.target, controlPlanes: [node] }, node).bootstrapTokens;

    const controlPlane = deriveControlPlaneToken(bundle);
    expect(controlPlane).toMatch(/^[0-9a-z]{6}\.[0-9a-z]{16}$/);
    expect(read(render(bundle))).toBeUndefined();
    expect(read(separateTokens(bundle, render))).toEqual({ controlPlane, worker: bundle.bootstrapToken });
    expect(deriveControlPlaneToken({ ...bundle, secretboxEncryptionSecret: "other" })).not.toBe(controlPlane);
    const workers = renderMachineConfig(
      machines.cluster,
      { role: "worker", name: "w", pool: "w", labels: {}, taints: [] },
      bundle,
    );
    expect(
      [bundle.bootstrapToken, controlPlane, bundle.secretboxEncryptionSecret].map((one) => workers.includes(one)),
    ).toEqual([true, false, false]);

    const rotated = { ...bundle, ...deriveJoinTokens("key") };
    for (const stored of [render(bundle), separateTokens(bundle, render)]) {
      const text = separateTokens(rotated, ({ bootstrapToken }) => setToken(stored, "cluster", bootstrapToken));
      expect(read(text)).toEqual(read(separateTokens(rotated, render)));
      expect([bundle.bootstrapToken, controlPlane].filter((one) => text.includes(one))).toEqual([]);
    }
  },
);
