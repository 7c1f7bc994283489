/** What a comment says of real changes: the program recorded before and after, as the two runs of a pull request record it. */
import { differenceOf, readBaseline } from "../../../cli/gate/baseline";
import { contentsOf } from "../../../cli/gate/contents";
import { markdownComment } from "../../../cli/gate/markdown";
import { type GateReport, gateReport } from "../../../cli/gate/report";
import { judge, type State } from "../../../cli/judge";
import type { StateResource } from "../../../cli/state-view";
import { ownStackFile } from "../../stack/own-environments";
import { recordedStack } from "../../stack/recorded-environment";

const CONFIGS = "palisade:talos:MachineConfigs";

async function prod(change: (values: Readonly<Record<string, string>>) => Readonly<Record<string, string>>) {
  return recorded("prod", change);
}

async function recorded(
  environment: string,
  change: (values: Readonly<Record<string, string>>) => Readonly<Record<string, string>>,
) {
  const stackFile = ownStackFile(environment);
  return (await recordedStack({ ...stackFile, values: change(stackFile.values) })).deployment;
}

function reportOf(state: State, secrets: "kept" | "throw-away" = "throw-away"): GateReport {
  return gateReport("prod", "Pulumi.prod.yaml", state, judge(state), contentsOf(state, secrets));
}

/** The lines that are not folded, and all of them. */
function comment(now: GateReport, before: GateReport): { readonly shown: readonly string[]; readonly text: string } {
  const baseline = readBaseline(JSON.stringify(before), "prod");
  if ("wrong" in baseline) throw new Error(baseline.wrong);
  const text = markdownComment(now, differenceOf(now, baseline), true);
  return { shown: (text.split("<details>")[0] ?? "").trim().split("\n"), text };
}

function edited(state: State, change: (resource: StateResource) => StateResource): State {
  return { deployment: { resources: state.deployment.resources.map(change) } };
}

let before: State;
let unchanged: State;
beforeAll(async () => {
  before = await prod((values) => values);
  unchanged = await prod((values) => values);
});

it("nothing, if only the secrets of each run change", () => {
  const { shown } = comment(reportOf(unchanged), reportOf(before));
  expect(shown[2]).toBe(
    "No node is replaced, no data is deleted, no port is opened, and the estimated cost is unchanged.",
  );
  expect(shown).toContain("| resources | 0 added, 0 changed, 0 removed |");
  expect(shown).toContain("| reachability | the same flows |");
  expect(shown).toContain("| machine configurations | the same |");
});

it("another network of administrators: the rules that admit it", async () => {
  const after = await prod((values) => {
    const access = values["palisade:access"] ?? "";
    expect(access).toContain("10.60.0.0/22");
    return { ...values, "palisade:access": access.replace("10.60.0.0/22", "10.61.0.0/22") };
  });
  const { shown, text } = comment(reportOf(after), reportOf(before));
  expect(shown.filter((line) => line.startsWith("|")).length).toBeLessThanOrEqual(8);
  expect(shown).toContain("| reachability | the same flows |");
  expect(shown.find((line) => line.startsWith("| resources"))).toMatch(/ [1-9]\d* changed/);
  expect(text).toContain("client-vpn");
  expect(text).not.toContain("10.61.");
});

it("a wider network of administrators, with its addresses before and after", async () => {
  const [narrow, wide] = ["10.200.10.0/24", "10.201.0.0/16"];
  const former = await recorded("staging", (values) => values);
  const after = await recorded("staging", (values) => {
    const access = values["palisade:access"] ?? "";
    expect(access).toContain(narrow);
    return { ...values, "palisade:access": access.replace(narrow, wide) };
  });
  const { shown, text } = comment(reportOf(after), reportOf(former));
  expect(shown).toContain(`- \`admin-network to api-load-balancer: tcp 6443 by transit gateway for ${wide}\``);
  expect(text).toContain(
    `\`admin-network to api-load-balancer: tcp 6443 by transit gateway\` for \`${wide}\` instead of \`${narrow}\``,
  );
  expect(text).toContain(
    `- \`admin-network to worker: tcp 50000 by transit gateway\` for \`${wide}\` instead of \`${narrow}\``,
  );
});

it("a shorter retention of logs, with the name of the input and never its value", async () => {
  const after = await prod((values) => {
    const logs = JSON.parse(values["palisade:logs"] ?? "") as object;
    return { ...values, "palisade:logs": JSON.stringify({ ...logs, retentionDays: 731 }) };
  });
  const { shown, text } = comment(reportOf(after), reportOf(before));
  expect(shown.filter((line) => line.startsWith("|")).length).toBeLessThanOrEqual(8);
  expect(shown.find((line) => line.startsWith("| resources"))).toMatch(
    /: `retentionInDays` of \d+ `LogGroup` resources/,
  );
  expect(text).toContain("- ~ `log-groups-trail` (`aws:cloudwatch/logGroup:LogGroup`): `retentionInDays`");
  // A baseline of before inputs had digests of their own.
  const { properties: _, ...older } = reportOf(before);
  expect(comment(reportOf(after), older as GateReport).text).toMatch(/: changed \d+ `LogGroup` resources/);
});

/** `change`: of each node's configuration. */
function reconfigured(state: State, change: (yaml: string) => string): State {
  return edited(state, (resource) => {
    if (resource.type !== CONFIGS) return resource;
    const documents = resource.outputs["documents"] as Readonly<Record<string, string>>;
    const changed = Object.entries(documents).map(([name, yaml]) => [name, change(yaml)]);
    return { ...resource, outputs: { ...resource.outputs, documents: Object.fromEntries(changed) } };
  });
}

it("a kernel parameter, with its name and never its value", () => {
  const after = reconfigured(before, (yaml) => {
    expect(yaml).toContain('kernel.kptr_restrict: "2"');
    return yaml.replace('kernel.kptr_restrict: "2"', 'kernel.kptr_restrict: "1"');
  });
  const { shown, text } = comment(reportOf(after), reportOf(before));
  expect(text.match(/^- .*`kernel-parameters-must-not-be-weakened`.*$/gm)).toHaveLength(1);
  expect(shown).toContain("| machine configurations | `machine.sysctls.kernel.kptr_restrict` on 5 nodes |");
  // The resources that carry them are secrets, and secrets of two runs always differ.
  expect(shown).toContain("| resources | 0 added, 0 changed, 0 removed, plus the configurations of 5 nodes |");
});

it("a new or removed document of the machine configurations, once", () => {
  const rule = ["apiVersion: v1alpha1", "kind: NetworkRuleConfig", "name: node-exporter", "portSelector:"];
  const more = reconfigured(before, (yaml) =>
    [yaml.trimEnd(), "---", ...rule, "  ports: [9100]", "  protocol: tcp", ""].join("\n"),
  );
  const row = (now: State, then: State) =>
    comment(reportOf(now), reportOf(then)).shown.find((line) => line.startsWith("| machine"));
  expect(row(more, before)).toBe("| machine configurations | `new NetworkRuleConfig node-exporter` on 5 nodes |");
  expect(row(before, more)).toBe("| machine configurations | `gone NetworkRuleConfig node-exporter` on 5 nodes |");
});

it("a new way in", async () => {
  const after = await prod((values) => {
    const access = JSON.parse(values["palisade:access"] ?? "") as object;
    const api = { exposure: "allow-list", cidrs: ["203.0.113.0/24"] };
    return { ...values, "palisade:access": JSON.stringify({ ...access, api }) };
  });
  const { shown, text } = comment(reportOf(after), reportOf(before));
  expect(shown.filter((line) => line.startsWith("|")).length).toBeLessThanOrEqual(8);
  expect(shown[shown.indexOf("**Ports opened**") + 1]).toBe(
    "- `api-client to api-public-load-balancer: tcp 6443 by internet gateway for 203.0.113.0/24`",
  );
  expect(shown[shown.indexOf("**Cost**") + 1]).toMatch(/^- \+\d+ USD a month \([\d,]+ to [\d,]+\)$/);
  expect(text).toContain("<summary>Flows that change</summary>");
});

/** Production with some settings of some sections replaced. */
function prodWith(sections: Readonly<Record<string, object>>) {
  return prod((values) => {
    const merged = Object.entries(sections).map(([name, settings]) => {
      const key = `palisade:${name}`;
      return [key, JSON.stringify({ ...(JSON.parse(values[key] ?? "{}") as object), ...settings })];
    });
    return { ...values, ...Object.fromEntries(merged) };
  });
}

it("a new Kubernetes version replaces every node, also beside a baseline of an older release", async () => {
  const after = reportOf(await prodWith({ kubernetes: { version: "1.36.3" } }));
  const { lifecycles: _, monthlyCost: __, ...older } = reportOf(before);
  for (const baseline of [reportOf(before), older]) {
    const { shown } = comment(after, baseline);
    expect(shown[2]).toBe("**Nodes replaced**");
    expect(shown[3]).toMatch(
      /^- `control-plane-a`, `control-plane-b`, `control-plane-c`: replaced\. .*kubelet.*image/i,
    );
    expect(shown[4]).toMatch(/^- `workers-general-a`, .*`workers-ingress-c`: replaced\. .*kubelet.*image/i);
  }
});

it("more control plane nodes and another tag replace none of them, and fewer remove some", async () => {
  const placement = ["a", "b", "c", "a", "b"].map((zone) => `eu-central-1${zone}`);
  const after = reportOf(await prodWith({ controlPlane: { count: 5, placement }, tags: { owner: "shop" } }));
  expect(comment(after, reportOf(before)).shown.join("\n")).not.toMatch(/control-plane-.`: re/);
  expect(comment(reportOf(before), after).shown).toContain("- `control-plane-d`, `control-plane-e`: removed");
});

it("a new instance type restarts control plane nodes, and a shorter retention deletes log events", async () => {
  const after = await prodWith({ controlPlane: { instanceType: "m7i.xlarge" }, logs: { retentionDays: 365 } });
  const { shown } = comment(reportOf(after), reportOf(before));
  expect(shown.slice(2, 6)).toEqual([
    "**Nodes disrupted**",
    "- `control-plane-a`, `control-plane-b`, `control-plane-c`: restarted. Changed: instance type",
    "",
    "**Data deleted**",
  ]);
  expect(shown[6]).toContain("older events expire");
  expect(comment(reportOf(before), reportOf(after)).shown).not.toContain("**Data deleted**");
});

it("a changed secret of a stack, by its digest", () => {
  // Two recordings have made their own secrets.
  const { text } = comment(reportOf(unchanged, "kept"), reportOf(before, "kept"));
  expect(text).toContain("`machine.token` on 5 nodes");
  expect(text).not.toContain("hmac");
  expect(comment(reportOf(before, "kept"), reportOf(before, "kept")).shown).toContain(
    "| machine configurations | the same |",
  );
  // Beside a report that knows none, they are taken for the same.
  expect(comment(reportOf(before, "kept"), reportOf(before)).shown).toContain("| machine configurations | the same |");
});

it("the report itself contains no text of a configuration", () => {
  const report = reportOf(before);
  expect(Object.keys(report.machines)).toHaveLength(5);
  for (const fields of Object.values(report.machines)) {
    expect(Object.keys(fields).length).toBeGreaterThan(50);
    for (const digest of Object.values(fields)) expect(digest).toMatch(/^(secret|[0-9a-f]{16})$/);
  }
});
