import { renderMachineConfig } from "../../model/machine/documents";
import { buildPlan } from "../../model/plan";
import { clusterIdentity } from "../../operations/reconcile/cluster-identity";
import { listChangedKeys } from "../../pki/key-digests";
import { prod } from "../support/model/environments";
import { sharedBundle } from "../support/pki/shared-bundle";

it.each(["v1.13.9", "v1.14.1"])("a configuration for Talos %s matches only its own bundle", async (version) => {
  const bundle = await sharedBundle(new Date("2030-01-01T00:00:00Z"));
  const { machines, reconcile } = buildPlan({ ...prod, talos: { ...prod.talos, version } });
  const [text = ""] = machines.controlPlanes.map((node) => renderMachineConfig(machines.cluster, node, bundle));
  const node = { identity: "a", name: "a", address: "10.0.0.1", configSecret: "a" };
  const { keyDigests } = clusterIdentity(text, { ...reconcile.target, controlPlanes: [node] }, node);
  const { certs, cluster } = bundle;
  const other = {
    ...bundle,
    cluster: { ...cluster, id: cluster.secret },
    secretboxEncryptionSecret: cluster.secret,
    certs: { ...certs, etcd: certs.k8s, k8s: certs.etcd, k8sAggregator: certs.k8s, k8sServiceAccount: certs.k8s },
  };
  expect(listChangedKeys(bundle, keyDigests)).toEqual([]);
  expect(listChangedKeys(other, keyDigests)).toEqual([
    "cluster.id",
    "secrets.secretboxencryptionsecret",
    "certs.etcd",
    "certs.k8s",
    "certs.k8saggregator",
    "certs.k8sserviceaccount",
  ]);
  expect(listChangedKeys({ ...bundle, trustdToken: bundle.bootstrapToken }, keyDigests)).toEqual(["trustdinfo.token"]);
  // The function of an earlier release reports none.
  expect(listChangedKeys(other, {})).toEqual([]);
});
