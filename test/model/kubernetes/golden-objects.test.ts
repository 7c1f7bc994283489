/** Palisade's Kubernetes objects as a file, so that a review shows each change. `UPDATE_GOLDEN=1 npm test -- golden` writes it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { StackConfig } from "../../../config/schema/schema";
import { isHelmRelease, planAddOns } from "../../../model/add-ons/plan";
import { planNetwork } from "../../../model/network/network";
import { NEWEST_REQUIREMENTS_PIN, type RequirementsVersion } from "../../../policy/requirements";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const FILE = join(PALISADE_ROOT, "test", "golden", "kubernetes-objects.yaml");
const base = enableAllAddOns(createStackConfig());
const destination = { protocol: "tcp", reason: "A test" } as const;

function planParts(version: RequirementsVersion) {
  const config: StackConfig = {
    ...base,
    requirements: { version },
    applications: {
      ...base.applications,
      images: ["ghcr.io/example/"],
      nodeAgents: [{ namespace: "monitoring", serviceAccount: "agent", kubelet: true }],
      scraper: { namespace: "monitoring", serviceAccount: "prometheus", components: ["etcd"] },
    },
    network: {
      ...base.network,
      destinations: [
        { ...destination, name: "orders", subnets: "database", ports: [5432] },
        { ...destination, name: "mail", hosts: ["smtp.example.com"], ports: [587] },
      ],
    },
  };
  return planAddOns(config, planNetwork(config)).parts;
}

const listObjects = (version: RequirementsVersion) =>
  planParts(version).flatMap((part) => (isHelmRelease(part) ? [] : part.objects));

test("the objects, and the values that confine Flux, are those of the golden file", () => {
  const flux = planParts(NEWEST_REQUIREMENTS_PIN)
    .filter(isHelmRelease)
    .find(({ name }) => name === "flux");
  const text = [...listObjects(NEWEST_REQUIREMENTS_PIN), { flux: flux?.values }]
    .map((one) => stringify(one, { lineWidth: 0, aliasDuplicateObjects: false }))
    .join("---\n");
  if (process.env["UPDATE_GOLDEN"]) writeFileSync(FILE, text);
  expect(text).toBe(readFileSync(FILE, "utf8"));
});

const OF_0_4 = [
  "pods-stay-off-control-plane-nodes",
  "anti-affinity-stays-in-its-namespace",
  "routes-use-reserved-hostnames",
  "routes-are-valid-for-envoy",
  "network-policies-open-no-named-host",
];
const OF_0_5 = [
  "only-administrators-untaint-control-plane-nodes",
  "services-have-a-bounded-number-of-ports",
  "ephemeral-volumes-are-not-retained",
  "routes-have-a-bounded-size",
];
const OF_0_6 = ["service-account-tokens-expire"];

test.each([
  ["0.2.0", ["only-the-gateway-uses-its-issuer", ...OF_0_4, ...OF_0_5, ...OF_0_6]],
  ["0.3.0", [...OF_0_4, ...OF_0_5, ...OF_0_6]],
  ["0.4.0", [...OF_0_5, ...OF_0_6]],
  ["0.5.0", OF_0_6],
  ["0.6.0", []],
] as const)("with the pin %s, only newer admission policies warn", (version, newer) => {
  const actions = listObjects(version)
    .filter(({ kind }) => kind === "ValidatingAdmissionPolicyBinding")
    .map(({ metadata, spec }) => [metadata.name, (spec as { validationActions: string[] }).validationActions] as const);
  expect(Object.fromEntries(actions.filter(([, given]) => given.join() !== "Deny"))).toEqual(
    Object.fromEntries(newer.map((name) => [name, ["Warn", "Audit"]])),
  );
});

test.each(["deny-destinations", "other-namespaces-reach-no-destination", "ephemeral-storage", "count/secrets"])(
  "only the pin 0.4.0 brings %s",
  (text) => {
    expect(JSON.stringify(planParts("0.3.0"))).not.toContain(text);
    expect(JSON.stringify(planParts("0.4.0"))).toContain(text);
  },
);
