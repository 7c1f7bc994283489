import { parse } from "yaml";
import { getOwnProperty } from "../../../config/read/schema-walk";
import { planLogForwarder } from "../../../model/add-ons/log-forwarder";
import { CONTROL_PLANE_LABEL } from "../../../model/add-ons/placement";
import { getLogGroupArn, getLogGroupName } from "../../../model/arns";
import { planRoles } from "../../../model/iam/roles";
import { createStackConfig } from "../../support/model/stack-config";

const config = createStackConfig();
const { objects } = planLogForwarder(config);

function read(kind: string, name: string, ...path: readonly string[]): unknown {
  const object = objects.find((one) => one.kind === kind && one.metadata.name === name);
  return path.reduce<unknown>(getOwnProperty, object);
}
const readPod = (name: string, ...path: readonly string[]) =>
  read("DaemonSet", name, "spec", "template", "spec", ...path);

it("keeps the released selector, which is immutable, and selects no pod twice", () => {
  for (const name of ["log-forwarder", "log-forwarder-worker"]) {
    const labels = { "app.kubernetes.io/name": name };
    expect(read("DaemonSet", name, "spec", "selector")).toEqual({ matchLabels: labels });
    expect(read("DaemonSet", name, "spec", "template", "metadata", "labels")).toEqual(labels);
  }
});

it("runs one forwarder on each node, which resumes from the released state folder", () => {
  expect(readPod("log-forwarder", "nodeSelector")).toEqual({ [CONTROL_PLANE_LABEL]: "" });
  expect(readPod("log-forwarder-worker", "affinity", "nodeAffinity")).toEqual({
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: CONTROL_PLANE_LABEL, operator: "DoesNotExist" }] }],
    },
  });
  for (const name of ["log-forwarder", "log-forwarder-worker"]) {
    expect(readPod(name, "tolerations")).toEqual([{ operator: "Exists" }]);
    expect(readPod(name, "volumes")).toEqual(
      expect.arrayContaining([
        { name: "state", hostPath: { path: "/var/lib/log-forwarder", type: "DirectoryOrCreate" } },
        { name: "settings", configMap: { name } },
      ]),
    );
  }
});

it.each([
  ["log-forwarder", true],
  ["log-forwarder-worker", false],
])("%s sends to exactly the log groups that its role allows", (name, hasAuditLog) => {
  const role = planRoles(config).find(({ arn }) => JSON.stringify(readPod(name, "containers")).includes(`"${arn}"`));
  expect(JSON.stringify(role?.trust)).toContain(`:kube-system:${readPod(name, "serviceAccountName")}"`);
  const text = String(read("ConfigMap", name, "data", "fluent-bit.yaml"));
  const outputs: readonly { readonly log_group_name?: string }[] = parse(text).pipeline.outputs;
  const prefix = getLogGroupArn(config, "nodes").replace(getLogGroupName(config, "nodes"), "");
  const sent = outputs.flatMap(({ log_group_name: group }) => (group === undefined ? [] : `${prefix}${group}:*`));
  const allowed = role?.policies.flatMap(({ document }) => document.Statement.flatMap(({ Resource }) => Resource));
  expect(allowed?.toSorted()).toEqual(sent.toSorted());
  expect([text.includes("/var/log/audit/"), text.includes("kubernetes-audit")]).toEqual([hasAuditLog, hasAuditLog]);
});

it("sends Envoy's output to its own log group only, and not to the SIEM", () => {
  const siem = { endpoint: "tls://siem.example.com:6514" } as NonNullable<typeof config.logs.siem>;
  const settings = planLogForwarder({ ...config, logs: { ...config.logs, siem } }).objects.findLast(
    ({ kind }) => kind === "ConfigMap",
  );
  const { inputs, outputs }: Record<"inputs" | "outputs", readonly Record<string, string>[]> = parse(
    String(["data", "fluent-bit.yaml"].reduce<unknown>(getOwnProperty, settings)),
  ).pipeline;
  const { tag = "" } = inputs.find(({ path }) => path?.includes("kube-system_cilium-envoy-")) ?? {};
  const matching = outputs.filter(({ match, match_regex = `^${match}` }) => new RegExp(match_regex).test(tag));
  expect(matching.map(({ alias }) => alias)).toEqual(["gateway"]);
});
