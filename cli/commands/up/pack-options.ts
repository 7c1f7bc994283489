/** Builds the options with which `pulumi up` runs Palisade's pack, the listed packs, and those of the command line. */
import { devNull } from "node:os";
import { relative, resolve } from "node:path";
import {
  findPackFolder,
  type MissingPackOptions,
  PACK_LIST_FILE,
  requireInstalledPacks,
} from "../../evaluate/packs/list";
import { ExpectedError } from "../../lib/exit";
import { PROJECT_FOLDER } from "../../lib/root";
import { printNotice } from "../../lib/terminal";

/**
 * Returns the options for all packs, and the user's other arguments. Pulumi pairs packs and config files by position,
 * and needs a file for every pack or for none. It accepts an empty file, so the null device fills the gaps.
 *
 * @param levels The config file of Palisade's pack.
 */
export function buildPackOptions(
  pulumiArgs: readonly string[],
  levels: string | undefined,
  project: string = PROJECT_FOLDER,
  options: MissingPackOptions = {},
): Readonly<Record<"packArgs" | "otherArgs", readonly string[]>> {
  const listed = requireInstalledPacks(project, options);
  const { paths, configs, otherArgs } = extractPackOptions(pulumiArgs);
  const toField = (path: string): string => quoteCsvField(relative(project, path) || ".");
  // In an environment without levels, the user's first file may be the one for Palisade's pack.
  const own = levels === undefined && configs.length > paths.length ? configs.shift() : levels && toField(levels);
  if (configs.length > 0 && configs.length !== paths.length) {
    throw new ExpectedError(
      `up: policy packs and their config files must come in pairs, got ${configs.length} --policy-pack-config for ${paths.length} --policy-pack`,
      {
        next: `give one file for each pack, or list the packs in ${PACK_LIST_FILE}`,
      },
    );
  }
  const packs = [
    { path: "policy", config: own },
    ...listed.map(({ folder, config }) => ({ path: toField(folder), config: config && toField(config.file) })),
  ];
  for (const [index, path] of paths.entries()) {
    if (listed.some(({ folder }) => folder === findPackFolder(resolve(project, path))))
      printNotice(`${path} runs as ${PACK_LIST_FILE} lists it, so its options are ignored.`, "Warning: ");
    else packs.push({ path, config: configs[index] });
  }
  const hasConfig = packs.some(({ config }) => config !== undefined);
  const packArgs = packs.flatMap(({ path, config = devNull }) =>
    hasConfig ? ["--policy-pack", path, "--policy-pack-config", config] : ["--policy-pack", path],
  );
  return { packArgs, otherArgs };
}

/** Takes both options out of the arguments. Pulumi reads each value as a line of CSV, whose fields keep their quotes. */
function extractPackOptions(args: readonly string[]): Record<"paths" | "configs" | "otherArgs", string[]> {
  const found: ReturnType<typeof extractPackOptions> = { paths: [], configs: [], otherArgs: [] };
  const rest = args.values();
  for (const arg of rest) {
    const [option, isConfig, inline] = /^--policy-pack(-config)?(?:=(.*))?$/.exec(arg) ?? [];
    const value = option && (inline ?? rest.next().value);
    if (value === undefined) found.otherArgs.push(arg);
    else if (value !== "") found[isConfig ? "configs" : "paths"].push(...splitCsvLine(value));
  }
  return found;
}

function splitCsvLine(line: string): readonly string[] {
  return [...`${line},`.matchAll(/((?:"[^"]*")+|[^,]*),/g)].map(([, field]) => field || '""');
}

export function quoteCsvField(text: string): string {
  return /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
