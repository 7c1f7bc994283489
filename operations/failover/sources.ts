/** Chooses the data of every PVC in a failover, before anything is created. */
import type { StackConfig } from "../../config/schema/schema";
import { defined } from "../../model/defined";
import { ExpectedError } from "../expected-error";
import { messageOf } from "../step-error";
import type { ClaimRestore } from "../volumes/choice";
import { AttachedError, chooseEach, chooseSource, NoSourceError } from "../volumes/choice";
import type { SavedClaim } from "../volumes/claims";
import { findVolumeSource, listVolumeSources, type VolumeSource } from "../volumes/sources";

export interface SourceChoices {
  /** The primary. Without one, the PVCs' volumes are found by their IDs. */
  readonly from: string | undefined;
  readonly region: string;
  /** The user gives up what was written after the snapshots. */
  readonly fromSnapshots: boolean;
  /** The user accepts that a PVC without a source starts empty. */
  readonly allowEmpty: boolean;
  /** IDs of volumes and snapshots, by "<namespace>/<name>". */
  readonly wanted: ReadonlyMap<string, string>;
}

export interface ChosenSources {
  readonly restores: readonly ClaimRestore[];
  /** A line for each PVC. */
  readonly situation: readonly string[];
}

/** Rejects with the problems of all PVCs. */
export async function chooseSources(
  config: StackConfig,
  claims: readonly SavedClaim[],
  choices: SourceChoices,
): Promise<ChosenSources> {
  const { fromSnapshots, allowEmpty, wanted } = choices;
  const withData = claims.filter(({ storage }) => storage === "ebs");
  const sources = await listSources(config, withData, choices);
  const isCandidate = ({ id, kind }: VolumeSource): boolean =>
    kind === "snapshot" || !fromSnapshots || [...wanted.values()].includes(id);
  const candidates = sources.filter(isCandidate);
  const { restores, situation, failures } = chooseEach(sources, withData, (claim) =>
    chooseSource(candidates, claim, wanted.get(claim.title)),
  );
  const problems = [...wanted.keys()]
    .filter((title) => !withData.some((claim) => claim.title === title))
    .map((title) => `--source: the backup has no PVC ${title} with an EBS volume; check the name`);
  const [attached, missing] = [[] as string[], [] as string[]];
  for (const { claim, error } of failures) {
    if (error instanceof AttachedError) attached.push(claim.title);
    else if (error instanceof NoSourceError) missing.push(claim.title);
    else problems.push(error.message);
  }
  if (attached.length > 0) {
    problems.push(
      `${attached.join(", ")}: the volume is still attached, and has newer data than any snapshot; stop the old workloads, or add --from-snapshots to give that data up`,
    );
  }
  if (missing.length > 0 && !allowEmpty) {
    problems.push(
      `${missing.join(", ")}: has no ${fromSnapshots ? "" : "volume and no "}completed snapshot in ${choices.region}; try another --region, name one with --source, or add --allow-empty`,
    );
  }
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  const elsewhere = claims.filter(({ storage }) => storage === "other");
  return {
    restores,
    situation: [
      ...elsewhere.map(({ title }) => `${title}: is not on EBS, and NOT RESTORED`),
      ...situation,
      ...missing.map((title) => `${title}: has no snapshot, and STARTS EMPTY`),
    ],
  };
}

/** Lists the primary's volumes and snapshots, and those without its tags that the user or a foreign cluster names. */
async function listSources(
  config: StackConfig,
  claims: readonly SavedClaim[],
  { from, region, wanted }: SourceChoices,
): Promise<readonly VolumeSource[]> {
  if (claims.length === 0) return [];
  const place = { region, ...defined({ from }) };
  try {
    const sources = from === undefined ? [] : [...(await listVolumeSources(config, place))];
    const named = from === undefined ? claims.flatMap(({ volumeId }) => volumeId ?? []) : [];
    for (const id of new Set([...named, ...wanted.values()])) {
      const found = sources.some((one) => one.id === id) ? undefined : await findVolumeSource(config, id, place);
      if (found !== undefined) sources.push(found);
    }
    return sources;
  } catch (error) {
    throw new ExpectedError(`${region}: ${messageOf(error)}`, { cause: error });
  }
}
