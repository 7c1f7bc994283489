import { partOf } from "../../../config/read/schema-walk";
import { readPatch } from "../../../config/talos/patch-reader";
import { createBaseDocuments } from "../../../model/machine/documents";
import { NAMED_SECRETS } from "../../../model/machine/redaction";
import { applySteps } from "../../../model/machine/strategic-merge";
import { full, machinesOf } from "../../support/model/machine/clusters";
import { MERGE_CASES, type MergeCase } from "../../support/model/machine/merge-cases";

function applyCase({ contract, patches }: MergeCase): readonly object[] {
  const { cluster, controlPlanes } = machinesOf(full(contract));
  const base: readonly object[] = controlPlanes
    .slice(0, 1)
    .flatMap((node) => createBaseDocuments(cluster, node, NAMED_SECRETS));
  const before = JSON.stringify(base);
  const read = patches.map((text) => readPatch(text, contract, () => "patch"));
  const [problem] = read.flatMap(({ problems }) => problems);
  if (problem !== undefined) throw new Error(problem.message);
  const result = applySteps(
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
  const document = applyCase(one).find((candidate) => (partOf(candidate, "kind") ?? "v1alpha1") === kind);
  expect(path.reduce<unknown>(partOf, document)).toEqual(one.is);
});

it.each(MERGE_CASES.filter((one) => "error" in one))("rejected: $title ($contract)", (one) => {
  expect(() => applyCase(one)).toThrow(one.error);
});
