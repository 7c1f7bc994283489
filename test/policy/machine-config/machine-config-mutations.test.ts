/** That no weakening of a machine configuration is missing from the table; the rules' own tests apply each. */
import { POLICIES } from "../../../policy/catalog";
import {
  amiHasGpuDriversPolicy,
  amiSupportsTpmDiskKeyPolicy,
  noKnownTalosBugsPolicy,
  schematicMatchesAmiPolicy,
} from "../../../policy/stack/node-images";
import { MACHINE_CONFIG_MUTATIONS } from "../machine-config-mutations";

describe("the changes of machine configurations", () => {
  test("are many, and each is unique", () => {
    const names = MACHINE_CONFIG_MUTATIONS.map(({ rule, contract, change }) => `${rule} ${contract} ${change}`);
    expect(new Set(names).size).toBe(names.length);
    expect(names.length).toBeGreaterThan(200);
  });

  test("cover every rule about them, in each of its contracts", () => {
    const items = new Set([
      "INF-19",
      "CRT-10",
      "ACC-01",
      "ACC-03",
      // 9 to 14 are of Kubernetes objects.
      ...[1, 2, 3, 4, 5, 6, 7, 8, 15, 16, 17, 18, 19, 20].map((item) => `K8S-${String(item).padStart(2, "0")}`),
    ]);
    const forms = (name: string) =>
      new Set(MACHINE_CONFIG_MUTATIONS.filter(({ rule }) => rule === name).map(({ contract }) => contract));
    // About workloads, whatever the kubelet is told.
    const others = ["kubelets-must-be-verified"];
    // About security groups. Its mutation is in mutations/exposure.ts.
    others.push("component-metrics-must-admit-the-scraper-only");
    // About the stack file. test/program/default-protections.environment.ts turns it off.
    others.push("audit-of-writes-must-be-turned-on");
    // These read no machine configuration. Their mutations are in mutations/node-images.ts.
    others.push(
      amiHasGpuDriversPolicy.name,
      schematicMatchesAmiPolicy.name,
      amiSupportsTpmDiskKeyPolicy.name,
      noKnownTalosBugsPolicy.name,
    );
    for (const { id, name } of POLICIES.filter((rule) => items.has(rule.id) && !others.includes(rule.name)))
      expect([name, [...forms(name)].sort()]).toEqual([name, id === "K8S-19" ? ["1.14"] : ["1.13", "1.14"]]);
  });
});
