/** In 7b8e0db, a chart's digest left out the strings of its values. Suppressions that have such a digest still apply. */
import type { StackView } from "../stack/stack";
import { matchesStars } from "../stack/wildcard";
import { SUPPRESSIONS_FILE, type Suppression, type Suppressions } from "../suppressions";
import { kubernetesObjects } from "./kubernetes-objects";

interface Outdated {
  readonly name: string;
  /** The current one. */
  readonly digest: string;
}

function findOutdated(stack: StackView, entry: Suppression): readonly Outdated[] {
  if (entry.digest === undefined) return [];
  return kubernetesObjects(stack).sources.flatMap(({ resource: { name, urn }, unseen }) =>
    unseen.flatMap(({ digest, earlierDigest }) =>
      digest !== undefined && digest !== entry.digest && earlierDigest === entry.digest && matchesStars(entry.urn, urn)
        ? { name, digest }
        : [],
    ),
  );
}

/** The same object if no entry has an earlier digest. */
export function updateDigests(suppressions: Suppressions, stack: StackView): Suppressions {
  const entries = suppressions.entries.flatMap((entry) => {
    const charts = findOutdated(stack, entry);
    return charts.length === 0 ? entry : charts.map(({ digest }) => ({ ...entry, digest }));
  });
  const isSame = entries.every((entry, index) => entry === suppressions.entries[index]);
  return isSame ? suppressions : { ...suppressions, entries };
}

export function warnOfEarlierDigests({ entries }: Suppressions, stack: StackView): readonly string[] {
  return entries.flatMap((entry) =>
    findOutdated(stack, entry).map(
      ({ name, digest }) =>
        `${SUPPRESSIONS_FILE}:${entry.line}: this digest accepts the chart ${name} with any image or other string in its values; review them, and write digest: ${digest}`,
    ),
  );
}
