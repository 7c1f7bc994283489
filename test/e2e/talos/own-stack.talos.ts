/**
 * The pack on a team's own stack, whose configurations the real talosctl generates and patches. The state is written
 * here, with the Talos provider's inputs and outputs.
 */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { createState, UNKNOWN_STRING } from "../../support/policy/fixture";
import { createOwnStack, WEAKENING_PATCH } from "../../support/policy/own-stack";
import { talosctl } from "./validator";

const PATCHES = [
  "machine:\n  sysctls:\n    kernel.kptr_restrict: '2'\n",
  "cluster:\n  apiServer:\n    extraArgs:\n      service-account-extend-token-expiration: 'false'\n",
  "apiVersion: v1alpha1\nkind: NetworkDefaultActionConfig\ningress: block\n",
];
/** What the advice of the findings about Talos' defaults asks for. */
const ADVISED_PATCHES = [
  "cluster:\n  adminKubeconfig:\n    certLifetime: 1h\n",
  "cluster:\n  apiServer:\n    extraArgs:\n      tls-min-version: VersionTLS13\n",
  "cluster:\n  scheduler:\n    config:\n      enableProfiling: false\n",
  "machine:\n  kubelet:\n    extraConfig:\n      serverTLSBootstrap: true\n      podPidsLimit: 4096\n",
  ...["STATE", "EPHEMERAL"].map(
    (name) =>
      `apiVersion: v1alpha1\nkind: VolumeConfig\nname: ${name}\nencryption:\n  provider: luks2\n  keys:\n    - slot: 0\n      tpm: {}\n`,
  ),
];
const PLANTED = ["anonymous-requests-must-be-refused", "authorization-must-be-by-node-and-role"];

function runTalosctl(args: readonly string[], input = ""): string {
  const { code, stdout, stderr } = talosctl(args, { input });
  if (code !== 0) throw new Error(`talosctl ${args[0]}: ${stderr}`);
  return stdout;
}

let base = "";
beforeAll(() => {
  const flags = ["--with-docs=false", "--with-examples=false", "--output-types=controlplane", "--output=-"];
  base = runTalosctl(["gen", "config", "own", "https://api.example.internal:6443", ...flags]);
});

/** Returns the policies with a mandatory finding about the second node, which has none about the whole cluster. */
function listPoliciesWithFindings(configPatches: readonly string[], isKnown = true): readonly string[] {
  const flags = configPatches.flatMap((patch) => ["--patch", patch]);
  const resources = createOwnStack({
    configPatches,
    machineConfigurationInput: isKnown ? base : UNKNOWN_STRING,
    machineConfiguration: isKnown
      ? runTalosctl(["machineconfig", "patch", "/dev/stdin", ...flags], base)
      : UNKNOWN_STRING,
  });
  const findings = evaluatePoliciesOnState(createState(...resources)).findings.filter(
    ({ urn, level }) => urn.endsWith("::apply-2") && level === "mandatory",
  );
  return [...new Set(findings.map(({ policy }) => policy))];
}

test("a deployed stack fails only for the defaults of Talos that its patches keep", () => {
  expect(listPoliciesWithFindings(PATCHES)).toEqual([
    "admin-kubeconfigs-must-be-short-lived",
    "kubernetes-api-must-speak-current-tls",
    "control-plane-components-must-be-closed",
    "kubelet-settings-must-be-hardened",
    "system-volumes-must-be-encrypted",
  ]);
});

test("patches that follow the advice leave no finding", () => {
  expect(listPoliciesWithFindings([...PATCHES, ...ADVISED_PATCHES])).toEqual([]);
});

test("a weakening patch is found in a deployed stack, and before a first up", () => {
  const patches = [...PATCHES, ...ADVISED_PATCHES, WEAKENING_PATCH];
  expect(listPoliciesWithFindings(patches)).toEqual(PLANTED);
  expect(listPoliciesWithFindings(patches, false)).toEqual(["resources-must-be-in-a-form-that-rules-read", ...PLANTED]);
});

test("a preview lets the last patch win, as talosctl does", () => {
  const correction = "cluster:\n  apiServer:\n    extraArgs:\n      anonymous-auth: 'false'\n";
  const patches = [...PATCHES, ...ADVISED_PATCHES, WEAKENING_PATCH, correction];
  expect(listPoliciesWithFindings(patches)).toEqual(PLANTED.slice(1));
  expect(listPoliciesWithFindings(patches, false).slice(1)).toEqual(PLANTED.slice(1));
});
