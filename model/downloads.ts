/** Lists the pinned files that a deployment reads: the add-ons' charts, and etcd's release for the restore test. */

import type { Problem } from "../config/error";
import { render } from "../config/read/secret-text";
import type { StackConfig } from "../config/schema/schema";
import { ADD_ONS, CHARTS } from "./add-ons/catalog";
import { type AddOnsPlan, releasesOf } from "./add-ons/plan";
import type { Chart } from "./add-ons/release";
import { type BackupsPlan, ETCD_RELEASE } from "./backups/backups";
import { identifyImage } from "./registries";

export const DOWNLOADS: readonly Chart[] = [...CHARTS, ETCD_RELEASE];

/** Lists the pinned files that one plan needs. */
export function listDownloads(plan: { readonly addOns: AddOnsPlan; readonly backups?: BackupsPlan }): readonly Chart[] {
  return [...releasesOf(plan.addOns).map(({ chart }) => chart), ...(plan.backups ? [plan.backups.etcd] : [])];
}

/** Reports entries of `pins.charts` and `pins.images` that override nothing or are listed twice. */
export function findPinProblems({ pins }: StackConfig): readonly Problem[] {
  const check = (key: string, names: readonly string[], known: readonly string[], fix: string): readonly Problem[] =>
    names.flatMap((name, index) => {
      const place = { path: `palisade:pins.${key}[${index}]`, got: render(name) };
      if (!known.includes(name)) return { ...place, message: "overrides nothing that Palisade pins", fix };
      return names.indexOf(name) < index ? { ...place, message: "is listed already", fix: "keep one entry" } : [];
    });
  const charts = DOWNLOADS.map(({ name }) => name);
  const images = ADD_ONS.flatMap(({ image, images = {} }) => image ?? Object.values(images)).map(identifyImage);
  const fix = "use an add-on's repository, as the command images lists it, and registryMirrors for another registry";
  return [
    ...check("charts", pins?.charts?.map(({ name }) => name) ?? [], charts, `use one of ${charts.join(", ")}`),
    ...check("images", pins?.images?.map(identifyImage) ?? [], images, fix),
  ];
}
