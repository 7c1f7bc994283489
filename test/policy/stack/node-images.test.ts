import { createHash } from "node:crypto";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { policyFacts } from "../../../components/policy-facts";
import { OFFICIAL_TALOS_SCHEMATIC_ID } from "../../../config/schema/contracts";
import { buildPlan } from "../../../model/plan";
import {
  amiHasGpuDriversPolicy,
  amiSupportsTpmDiskKeyPolicy,
  noKnownTalosBugsPolicy,
  schematicMatchesAmiPolicy,
} from "../../../policy/stack/node-images";
import { createEnvironmentResource, createState } from "../../support/policy/fixture";
import { EditableState } from "../../support/policy/recorded-states";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readTestStackFile } from "../../support/stack/test-environments";
import { NODE_IMAGE_MUTATIONS } from "../mutations/node-images";

const TESTED_POLICIES = [
  amiHasGpuDriversPolicy,
  schematicMatchesAmiPolicy,
  amiSupportsTpmDiskKeyPolicy,
  noKnownTalosBugsPolicy,
];
const CUSTOM = { image: { id: "ami-0f1e2d3c4b5a69788" }, schematic: "0".repeat(64) };

function recordExtension(name: string): object {
  return { ...CUSTOM.image, contents: { version: "v1.14.1", architecture: "amd64", extensions: [name] } };
}

test.each(NODE_IMAGE_MUTATIONS)("$rule reports $change", ({ apply }) => {
  const draft = new EditableState(createState(createEnvironmentResource()));
  const expected = apply(draft);
  const { findings } = evaluatePoliciesOnState(draft.state, TESTED_POLICIES);
  expect(findings.map(({ policy, message }) => `${policy} environment: ${message}`)).toEqual(expected);
});

test.each([
  [{ schematic: undefined }, "node-id", []],
  [{ schematic: CUSTOM.schematic }, "node-id", [schematicMatchesAmiPolicy.name]],
  [{}, "tpm", [amiSupportsTpmDiskKeyPolicy.name]],
  [CUSTOM, "tpm", []],
  [{ ...CUSTOM, version: "v1.13.3" }, "node-id", [noKnownTalosBugsPolicy.name]],
  [{ ...CUSTOM, version: "v1.13.9" }, "node-id", []],
  [{ ...CUSTOM, version: "v1.13.10" }, "node-id", []],
])("a stack file with %j and the disk key %s loads, with the findings %j", (talos, diskKey, expected) => {
  const base = changeStackFileSection(readTestStackFile("staging"), "kubernetes", { version: "1.36.2" });
  const { config } = validateAndPlanEnvironment(
    changeStackFileSection(changeStackFileSection(base, "talos", talos), "encryption", { diskKey }),
  );
  const { findings } = evaluatePoliciesOnState(
    createState(createEnvironmentResource(policyFacts(buildPlan(config)))),
    TESTED_POLICIES,
  );
  expect(findings.map(({ policy }) => policy)).toEqual(expected);
});

test.each([
  [{}, { instanceType: "g5.xlarge" }, [amiHasGpuDriversPolicy.name]],
  [{}, { instanceType: "m7i.xlarge", additionalInstanceTypes: ["inf2.xlarge"] }, [amiHasGpuDriversPolicy.name]],
  [{ image: CUSTOM.image, schematic: undefined }, { instanceType: "g5.xlarge" }, [amiHasGpuDriversPolicy.name]],
  [CUSTOM, { instanceType: "g5.xlarge" }, []],
  [{}, { instanceType: "g5.xlarge", image: CUSTOM.image }, []],
  [{}, { instanceType: "g5.xlarge", image: recordExtension("siderolabs/gvisor") }, [amiHasGpuDriversPolicy.name]],
  [{}, { instanceType: "g5.xlarge", image: recordExtension("siderolabs/nvidia-open-gpu-kernel-modules-lts") }, []],
  [{}, { instanceType: "m7i.xlarge" }, []],
])("a stack file with %j and the pool %j has the findings %j", (talos, pool, expected) => {
  const base = changeStackFileSection(readTestStackFile("staging"), "talos", talos);
  const workers = JSON.stringify([{ name: "gpu", size: 1, min: 1, max: 2, ...pool }]);
  const { plan } = validateAndPlanEnvironment({ ...base, values: { ...base.values, "palisade:workers": workers } });
  const { findings } = evaluatePoliciesOnState(createState(createEnvironmentResource(policyFacts(plan))), [
    amiHasGpuDriversPolicy,
  ]);
  expect(findings.map(({ policy }) => policy)).toEqual(expected);
});

test("the official schematic has the ECR credential provider and nothing else", () => {
  const schematic =
    "customization:\n    systemExtensions:\n        officialExtensions:\n            - siderolabs/ecr-credential-provider\n";
  expect(createHash("sha256").update(schematic).digest("hex")).toBe(OFFICIAL_TALOS_SCHEMATIC_ID);
});
