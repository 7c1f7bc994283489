/**
 * What the gate says of a team's cluster-wide policy, on one node with real Cilium and CoreDNS. The gateway's cases are
 * in test/e2e/talos/network-policies.talos.ts, because the lab's Envoy lacks the filter that enforces its policies.
 */
import { Site } from "../../rigs/drills/site";
import { startAwsMock } from "../../rigs/lab/real-add-ons";
import {
  applyAdvice,
  BLOCK_CLIENTS,
  buildClusterWidePolicy,
  DNS_FOR_ALL,
  runGateWithPolicy,
} from "../../support/cli/cluster-wide-policy";
import { buildProbe, CiliumCluster, retry } from "./cilium-cluster";

const SYSTEM_POD = "kube-system/system-cp";
const WORKING = { api: "open", dns: "open" };

let site: Site;
let lab: CiliumCluster;
let targets: readonly string[];

/** A policy takes a moment to reach the node. */
function expectTraffic(expected: object, seconds = 90): Promise<void> {
  return retry(async () => {
    const outcomes = await lab.dial(SYSTEM_POD, targets);
    const [api, dns] = targets.map((target) => outcomes[target]);
    expect({ api, dns }).toEqual(expected);
  }, seconds);
}

beforeAll(async () => {
  const settings = {
    "controlPlane.count": 1,
    protection: { disposable: true },
    applications: { exposure: "internet", pool: "general", domain: "apps.example.com" },
  };
  site = await Site.start("cut-off", settings, { realAddOns: true });
  lab = new CiliumCluster(site.cluster, site.plan);
  await startAwsMock(site.cluster.lab, site.plan);
  await site.launch("control-plane-a");
  site.cluster.startAddOns();
  await site.reconcile();
  for (const part of ["gateway-api", "aws-cloud-controller-manager", "cilium", "pod-isolation"])
    await retry(() => lab.install(part), 240);
  await retry(() => lab.apply(...buildProbe(SYSTEM_POD)));
  await lab.kubectl("wait pods --namespace=kube-system --selector=pod --for=condition=Ready --timeout=8m");
  const [api] = await lab.get("service kubernetes", ".spec.clusterIP");
  const [dns] = await lab.get("service kube-dns --namespace=kube-system", ".spec.clusterIP");
  targets = [`${api}:443`, `${dns}:53`];
  await expectTraffic(WORKING, 300);
}, 1_800_000);

afterAll(async () => {
  await site?.stop();
});

test.each([
  ["egress", DNS_FOR_ALL, "to the Kubernetes API", { api: "dropped", dns: "open" }],
  ["ingress", BLOCK_CLIENTS, "to CoreDNS", { api: "open", dns: "dropped" }],
])(
  "a reported policy for %s cuts off kube-system, and neither printed form does",
  async (_, spec, finding, dropped) => {
    const { code, text } = runGateWithPolicy(spec);
    expect([code, text]).toEqual([1, expect.stringContaining(finding)]);
    for (const safe of Object.values(applyAdvice(spec, text))) {
      await lab.apply(buildClusterWidePolicy(spec));
      await expectTraffic(dropped);
      await lab.apply(buildClusterWidePolicy(safe));
      await expectTraffic(WORKING);
      // Cilium would also drop nothing if it had rejected the policy.
      const validity = '.status.conditions[?(@.type=="Valid")].status';
      expect(await lab.get("ciliumclusterwidenetworkpolicy own", validity)).toEqual(["True"]);
    }
  },
);
