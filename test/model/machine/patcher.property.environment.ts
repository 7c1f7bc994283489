/** Managed settings are checked on a step's preview, so the preview must show all that the step changes. */
import { isDeepStrictEqual } from "node:util";
import fc from "fast-check";
import { isObject } from "../../../config/read/schema-walk";
import { parseTalosPatch } from "../../../config/talos/patch-reader";
import { buildUnpatchedDocuments } from "../../../model/machine/documents";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { getDocumentId, MachineConfigPatcher, PatchError } from "../../../model/machine/strategic-merge";
import { createPatches } from "../../e2e/talos/generated-patches";
import { createFullConfig, planMachinesForConfig, TALOS_MINOR_VERSIONS } from "../../support/model/machine/clusters";

function listChanges(before: unknown, after: unknown, path = ""): readonly unknown[] {
  if (!isObject(before) && !isObject(after)) return isDeepStrictEqual(before, after) ? [] : [[path, before, after]];
  const [left = {}, right = {}] = [before, after].map((value) => (isObject(value) ? value : {}));
  return [...new Set([...Object.keys(left), ...Object.keys(right)])]
    .sort()
    .flatMap((key) => listChanges(left[key], right[key], `${path}.${key}`));
}

function attempt(run: () => readonly unknown[]): readonly unknown[] | string {
  try {
    return structuredClone(run());
  } catch (error) {
    if (error instanceof PatchError) return error.message;
    throw error;
  }
}

it.each(TALOS_MINOR_VERSIONS)("previews the changes and errors of each step in Talos %s", (contract) => {
  const { cluster, controlPlanes } = planMachinesForConfig(createFullConfig(contract));
  const base = controlPlanes
    .slice(0, 1)
    .flatMap((node) => buildUnpatchedDocuments(cluster, node, PLACEHOLDER_SECRETS_BUNDLE));
  const text = JSON.stringify(base);
  fc.assert(
    fc.property(fc.array(createPatches(contract), { minLength: 1, maxLength: 3 }), (patches) => {
      const patcher = new MachineConfigPatcher(base, contract);
      for (const step of patches.flat().flatMap((patch) => parseTalosPatch(patch, contract, () => "patch").steps)) {
        const find = (): unknown => patcher.list().find((one) => getDocumentId(one) === getDocumentId(step));
        const copy: unknown = JSON.parse(JSON.stringify(find() ?? {}));
        const previewed = attempt(() => {
          const { before, after } = patcher.preview(step);
          return listChanges(before, after);
        });
        const applied = attempt(() => {
          patcher.apply(step);
          return listChanges(copy, JSON.parse(JSON.stringify(find() ?? {})));
        });
        expect(previewed).toEqual(applied);
        if (typeof applied === "string") break;
      }
      expect(JSON.stringify(base)).toBe(text);
    }),
    { numRuns: 300 },
  );
});
