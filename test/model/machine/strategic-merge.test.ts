import { getOwnProperty } from "../../../config/read/schema-walk";
import { parseTalosPatch } from "../../../config/talos/patch-reader";
import { buildUnpatchedDocuments } from "../../../model/machine/documents";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { applyPatchOperations } from "../../../model/machine/strategic-merge";
import { createFullConfig, planMachinesForConfig } from "../../support/model/machine/clusters";
import { MERGE_CASES, type MergeCase } from "../../support/model/machine/merge-cases";

function applyCase({ contract, patches }: MergeCase): readonly object[] {
  const { cluster, controlPlanes } = planMachinesForConfig(createFullConfig(contract));
  const base: readonly object[] = controlPlanes
    .slice(0, 1)
    .flatMap((node) => buildUnpatchedDocuments(cluster, node, PLACEHOLDER_SECRETS_BUNDLE));
  const before = JSON.stringify(base);
  const read = patches.map((text) => parseTalosPatch(text, contract, () => "patch"));
  const [problem] = read.flatMap(({ problems }) => problems);
  if (problem !== undefined) throw new Error(problem.message);
  const result = applyPatchOperations(
    base,
    read.flatMap(({ steps }) => steps),
    contract,
  );
  // Nodes share their documents.
  expect(JSON.stringify(base)).toBe(before);
  return result;
}

it.each(MERGE_CASES.filter((one) => "at" in one))("$title ($contract)", (one) => {
  const [kind, ...path] = one.at;
  const document = applyCase(one).find((candidate) => (getOwnProperty(candidate, "kind") ?? "v1alpha1") === kind);
  expect(path.reduce<unknown>(getOwnProperty, document)).toEqual(one.is);
});

it.each(MERGE_CASES.filter((one) => "error" in one))("rejected: $title ($contract)", (one) => {
  expect(() => applyCase(one)).toThrow(one.error);
});
