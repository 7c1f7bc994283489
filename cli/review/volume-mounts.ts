/** Finds the pods that no longer see the data of a PVC where they did. */
import { getAtDottedPath } from "../../config/read/schema-walk";
import type { ChangeEffectOnResource } from "./effect-on-resource";
import type { BaselineResourceComparison } from "./replacements";
import { listAtPath, type RedactedInputs, reveal } from "./values";

/** The paths of a pod's specification in a workload, in a CronJob and in a Pod. */
const POD_PATHS = ["spec.template.spec", "spec.jobTemplate.spec.template.spec", "spec"];

/** Returns the mount path of each mounted PVC, by a key that also has the claim and the folder that is mounted. */
function listClaimMounts(fields: RedactedInputs): ReadonlyMap<string, string> {
  const pods = POD_PATHS.flatMap((path) => listAtPath(fields, path));
  const claims = new Map<unknown, unknown>([
    ...listAtPath(pods, "volumes").map(
      (volume) =>
        [getAtDottedPath(volume, "name"), getAtDottedPath(volume, "persistentVolumeClaim.claimName")] as const,
    ),
    // A StatefulSet's claim template takes precedence over a volume with the same name.
    ...listAtPath(fields, "spec.volumeClaimTemplates.metadata.name").map((name) => [name, `${name} of a pod`] as const),
  ]);
  return new Map(
    listAtPath(pods, "containers.volumeMounts").flatMap((mount) => {
      const read = (field: string): string => String(getAtDottedPath(mount, field) ?? "").replace(/\/+$/, "");
      const claim = claims.get(getAtDottedPath(mount, "name"));
      const key = JSON.stringify([claim, ...["mountPath", "subPath", "subPathExpr"].map(read)]);
      return claim === undefined ? [] : [[key, String(reveal(read("mountPath")))] as const];
    }),
  );
}

/** Returns an effect if the pods of a workload that both reports have lose a mount of a PVC. */
export function findLostMounts(
  { before, now }: BaselineResourceComparison,
  urn: string,
  changedPaths: readonly string[],
): readonly ChangeEffectOnResource[] {
  const inputs = changedPaths.filter((path) => /\bvolume(?:s|Mounts)\b/.test(path));
  const [old, current] = [before, now].map(({ lifecycles }) => lifecycles?.[urn]?.fields);
  if (inputs.length === 0 || old === undefined || current === undefined) return [];
  const kept = listClaimMounts(current);
  const lost = new Set([...listClaimMounts(old)].flatMap(([key, path]) => (kept.has(key) ? [] : path)));
  const text = `its pods no longer see the data that they have at ${[...lost].join(" and ")}`;
  return lost.size === 0 ? [] : [{ urn, kind: "data", text, causes: [], inputs, action: "unknown" }];
}
