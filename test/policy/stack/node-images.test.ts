import { createHash } from "node:crypto";
import { judge } from "../../../cli/evaluate/judge";
import { checkedEnvironment } from "../../../cli/lib/environment";
import { policyFacts } from "../../../components/policy-facts";
import { TALOS_IMAGE_SCHEMATIC } from "../../../config/schema/contracts";
import { buildPlan } from "../../../model/plan";
import { imageGpu, imageSchematic, imageTpm, talosBugs } from "../../../policy/stack/node-images";
import { environment, stateOf } from "../../support/policy/fixture";
import { Draft } from "../../support/policy/recorded";
import { changed } from "../../support/stack/changed-settings";
import { ownStackFile } from "../../support/stack/own-environments";
import { NODE_IMAGE_MUTATIONS } from "../mutations/node-images";

const RULES = [imageGpu, imageSchematic, imageTpm, talosBugs];
const CUSTOM = { image: { id: "ami-0f1e2d3c4b5a69788" }, schematic: "0".repeat(64) };

function recordExtension(name: string): object {
  return { ...CUSTOM.image, contents: { version: "v1.14.1", architecture: "amd64", extensions: [name] } };
}

test.each(NODE_IMAGE_MUTATIONS)("$rule reports $change", ({ apply }) => {
  const draft = new Draft(stateOf(environment()));
  const expected = apply(draft);
  const { findings } = judge(draft.state, RULES);
  expect(findings.map(({ policy, message }) => `${policy} environment: ${message}`)).toEqual(expected);
});

test.each([
  [{ schematic: undefined }, "node-id", []],
  [{ schematic: CUSTOM.schematic }, "node-id", [imageSchematic.name]],
  [{}, "tpm", [imageTpm.name]],
  [CUSTOM, "tpm", []],
  [{ ...CUSTOM, version: "v1.13.3" }, "node-id", [talosBugs.name]],
  [{ ...CUSTOM, version: "v1.13.9" }, "node-id", []],
  [{ ...CUSTOM, version: "v1.13.10" }, "node-id", []],
])("a stack file with %j and the disk key %s loads, with the findings %j", (talos, diskKey, expected) => {
  const base = changed(ownStackFile("staging"), "kubernetes", { version: "1.36.2" });
  const { config } = checkedEnvironment(changed(changed(base, "talos", talos), "encryption", { diskKey }));
  const { findings } = judge(stateOf(environment(policyFacts(buildPlan(config)))), RULES);
  expect(findings.map(({ policy }) => policy)).toEqual(expected);
});

test.each([
  [{}, { instanceType: "g5.xlarge" }, [imageGpu.name]],
  [{}, { instanceType: "m7i.xlarge", additionalInstanceTypes: ["inf2.xlarge"] }, [imageGpu.name]],
  [{ image: CUSTOM.image, schematic: undefined }, { instanceType: "g5.xlarge" }, [imageGpu.name]],
  [CUSTOM, { instanceType: "g5.xlarge" }, []],
  [{}, { instanceType: "g5.xlarge", image: CUSTOM.image }, []],
  [{}, { instanceType: "g5.xlarge", image: recordExtension("siderolabs/gvisor") }, [imageGpu.name]],
  [{}, { instanceType: "g5.xlarge", image: recordExtension("siderolabs/nvidia-open-gpu-kernel-modules-lts") }, []],
  [{}, { instanceType: "m7i.xlarge" }, []],
])("a stack file with %j and the pool %j has the findings %j", (talos, pool, expected) => {
  const base = changed(ownStackFile("staging"), "talos", talos);
  const workers = JSON.stringify([{ name: "gpu", size: 1, min: 1, max: 2, ...pool }]);
  const { plan } = checkedEnvironment({ ...base, values: { ...base.values, "palisade:workers": workers } });
  const { findings } = judge(stateOf(environment(policyFacts(plan))), [imageGpu]);
  expect(findings.map(({ policy }) => policy)).toEqual(expected);
});

test("the official schematic has the ECR credential provider and nothing else", () => {
  const schematic =
    "customization:\n    systemExtensions:\n        officialExtensions:\n            - siderolabs/ecr-credential-provider\n";
  expect(createHash("sha256").update(schematic).digest("hex")).toBe(TALOS_IMAGE_SCHEMATIC);
});
