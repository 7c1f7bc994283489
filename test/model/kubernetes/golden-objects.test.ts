/** Palisade's Kubernetes objects as a file, so that a review shows each change. `UPDATE_GOLDEN=1 npm test -- golden` writes it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { StackConfig } from "../../../config/schema/schema";
import { isHelmRelease, planAddOns } from "../../../model/add-ons/plan";
import { planNetwork } from "../../../model/network/network";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const FILE = join(PALISADE_ROOT, "test", "golden", "kubernetes-objects.yaml");
const base = enableAllAddOns(createStackConfig());
const destination = { protocol: "tcp", reason: "A test" } as const;

function planParts() {
  const config: StackConfig = {
    ...base,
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

const listObjects = () => planParts().flatMap((part) => (isHelmRelease(part) ? [] : part.objects));

test("the objects, and the values that confine Flux, are those of the golden file", () => {
  const flux = planParts()
    .filter(isHelmRelease)
    .find(({ name }) => name === "flux");
  const text = [...listObjects(), { flux: flux?.values }]
    .map((one) => stringify(one, { lineWidth: 0, aliasDuplicateObjects: false }))
    .join("---\n");
  if (process.env["UPDATE_GOLDEN"]) writeFileSync(FILE, text);
  expect(text).toBe(readFileSync(FILE, "utf8"));
});

test("every admission policy denies", () => {
  const actions = listObjects()
    .filter(({ kind }) => kind === "ValidatingAdmissionPolicyBinding")
    .map(({ metadata, spec }) => [metadata.name, (spec as { validationActions: string[] }).validationActions] as const);
  expect(actions.filter(([, given]) => given.join() !== "Deny")).toEqual([]);
});
