/**
 * Adds the instance families and regions that the installed AWS SDKs list to Palisade's tables. No family or region is
 * removed, because stack files may still use it.
 */
import {
  getInstanceFamily,
  isInstanceType,
  isMacInstanceType,
  isNitroInstanceType,
} from "../../config/schema/instance-type";
import { validateRegionName } from "../../config/schema/regions";
import type { TableRefreshResult } from "./tables";

export function listSdkInstanceTypes(): readonly string[] {
  const { _InstanceType } = require("@aws-sdk/client-ec2") as typeof import("@aws-sdk/client-ec2");
  return Object.values(_InstanceType);
}

export function listSdkRegions(): readonly string[] {
  const { Region } = require("@pulumi/aws/types/enums") as typeof import("@pulumi/aws/types/enums");
  return Object.values(Region);
}

const FAMILY_LIST = /(?<== `\n)[^`]*(?=\n`)/;

/** Adds the missing families of usable instance types to `text`, the source of config/schema/instance-families.ts. */
export function addMissingInstanceFamilies(text: string, instanceTypes: readonly string[]): TableRefreshResult {
  const known = FAMILY_LIST.exec(text)?.[0].split(/\s+/) ?? [];
  const usable = instanceTypes.filter(
    (type) => isInstanceType(type) && isNitroInstanceType(type) && !isMacInstanceType(type),
  );
  const added = [...new Set(usable.map(getInstanceFamily))].filter((family) => !known.includes(family));
  const lines =
    [...known, ...added]
      .toSorted()
      .join(" ")
      .match(/\S.{0,117}(?= |$)/g) ?? [];
  return {
    text: text.replace(FAMILY_LIST, lines.join("\n")),
    notes: added.map(
      (family) => `Added ${family}. Check that getInstanceArchitecture() and estimateCpuAndMemory() fit it.`,
    ),
  };
}

const REGION_ROWS = /(?:^ {2}"[a-z0-9-]+": "[a-h]+",\n)+/m;

/**
 * Adds the missing regions to `text`, the source of config/schema/regions.ts. No SDK lists zones, so a new region gets
 * the zones a, b and c: a region has at least three, which usually have those letters.
 */
export function addMissingRegions(text: string, regions: readonly string[]): TableRefreshResult {
  const rows = REGION_ROWS.exec(text)?.[0] ?? "";
  const added = regions.filter((region) => validateRegionName(region) === undefined && !rows.includes(`"${region}"`));
  const all = [...rows.split(/^/m), ...added.map((region) => `  "${region}": "abc",\n`)];
  return {
    text: text.replace(REGION_ROWS, all.toSorted().join("")),
    notes: added.map(
      (region) => `Added ${region}. Correct its zones from: aws ec2 describe-availability-zones --region ${region}`,
    ),
  };
}
