/** `network.defaultDeny` and `logs.talosHandshakes`. The lab's suites `add-ons` and `talos-handshakes` run them. */
import { gunzipSync } from "node:zlib";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { planLogForwarder } from "../../model/add-ons/log-forwarder";
import { planPodIsolation } from "../../model/kubernetes/pod-isolation";
import { buildMachineConfigDocuments } from "../../model/machine/documents";
import { getAlarmLinePattern } from "../../model/monitoring/log-alarms";
import { encodeControlPlaneUserData } from "../../model/nodes";
import { generateSecretsBundle } from "../../pki/new-bundle";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { readTestStackFile } from "../support/stack/test-environments";

const VARIABLE = "GRPC_GO_LOG_SEVERITY_LEVEL";
const plan = (section: string, settings: Record<string, unknown>) =>
  validateAndPlanEnvironment(changeStackFileSection(readTestStackFile("staging"), section, settings));

test.each([undefined, false, true])("network.defaultDeny: %s decides on the cluster-wide policy", (defaultDeny) => {
  const { objects } = planPodIsolation(plan("network", { defaultDeny }).config);
  expect(objects.some(({ metadata }) => metadata.name === "pods-deny-by-default")).toBe(defaultDeny !== false);
});

test.each([undefined, false, true])(
  "logs.talosHandshakes: %s decides on the user data, the machine configurations and the alarm",
  async (talosHandshakes) => {
    const { config, plan: planned } = plan("logs", { talosHandshakes });
    const { cluster, controlPlanes, workers } = planned.machines;
    const secrets = await generateSecretsBundle(new Date());
    const found = [
      String(gunzipSync(Buffer.from(encodeControlPlaneUserData(planned), "base64"))).includes(VARIABLE),
      ...[...controlPlanes, ...workers].map((node) =>
        JSON.stringify(buildMachineConfigDocuments(cluster, node, secrets)).includes(VARIABLE),
      ),
      JSON.stringify(planLogForwarder(config)).includes("ServerHandshake"),
    ];
    expect(new Set(found)).toEqual(new Set([talosHandshakes !== false]));
  },
);

test.each([
  ["tls: failed to verify certificate: x509: certificate signed by unknown authority", true],
  ["remote error: tls: bad certificate", true],
  ["tls: failed to verify certificate: x509: certificate has expired or is not yet valid", false],
  ["tls: client didn't provide a certificate", false],
  ["tls: first record does not look like a TLS handshake", false],
])("a handshake that fails with %j raises an alarm: %s", (reason, expected) => {
  const pattern = getAlarmLinePattern(plan("logs", { talosHandshakes: true }).config, "alert-talos-api");
  expect(pattern).not.toContain(" ");
  expect(new RegExp(pattern).test(`ServerHandshake("192.0.2.1:4711") failed: ${reason}`)).toBe(expected);
});
