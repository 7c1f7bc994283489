/** Loads the stack file for the `ami` command, and writes a new AMI into its text. */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { ConfigError } from "../../../config/error";
import { readFileText } from "../../../config/read/file-text";
import { NAMESPACE } from "../../../config/read/namespace";
import { readProjectFile } from "../../../config/read/project-file";
import { isObject, partOf } from "../../../config/read/schema-walk";
import { render } from "../../../config/read/secret-text";
import { parseStackFile, readStackFile, type StackFile } from "../../../config/read/stack-file";
import { checkImageContents } from "../../../config/rules/images";
import type { Finding } from "../../../config/rules/rule";
import { TALOS_IMAGE_OWNER } from "../../../config/schema/contracts";
import type { ImageContents } from "../../../config/schema/image-contents";
import type { StackConfig } from "../../../config/schema/schema";
import { imageContentsSchema } from "../../../config/schema/text-schema";
import { attempt } from "../../../pki/attempt";
import { checkedEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { callersPath, PROJECT_FOLDER } from "../../lib/root";
import { applyEdits, type Edit, type Edited, isSameValue, readValue } from "../upgrade/stack-edits";
import type { StackSource } from "../upgrade/step";

/** A loaded stack file with its text and its path, so that the `ami` command can edit it. */
export interface Stack extends StackSource {
  readonly file: string;
}

/** The nodes that a new AMI is for: those that use `talos.image`, or one worker pool. */
export interface Target {
  /** The stack file key of the nodes' AMI, such as "talos.image" or "workers[gpu].image". */
  readonly key: string;
  readonly path: Edit["path"];
  readonly poolIndex?: number;
  readonly architecture: ImageContents["architecture"];
  /** The size of the smallest root volume of these nodes, which the disk image must fit into. */
  readonly volumeGiB: number;
  /** The contents that the stack file records for the nodes' current AMI, if it records any. */
  readonly current: ImageContents | undefined;
  /** Whether the nodes have a custom AMI whose extensions don't follow from `talos.schematic`. */
  readonly isUnknown: boolean;
}

/** An AMI's ID and contents, in the form in which `--pin` writes them to the stack file. */
export interface PinnedImage {
  readonly id: string;
  readonly contents: ImageContents;
}

/** The AMI ID that is used for validation while the real AMI doesn't exist yet. */
export const PLACEHOLDER_ID = "ami-00000000";

/**
 * Loads a stack file, and tolerates AMIs that are missing or don't fit, because the `ami` command is the fix for those.
 * The returned `config` therefore has no `image.contents`, and a pool that needs its own AMI gets a placeholder.
 * `stackFile` keeps the values as written. Throws `ConfigError` for every other problem.
 */
export function loadStack(environment: string, config: string | undefined): Stack {
  const file = config === undefined ? join(PROJECT_FOLDER, `Pulumi.${environment}.yaml`) : callersPath(config);
  const name = basename(file);
  const read = readFileText(file);
  if ("fault" in read && config !== undefined) {
    throw new ExpectedError(`--config: the file ${read.fault.wrong}, got ${render(config)}; ${read.fault.fix}`);
  }
  const stackFile =
    "fault" in read
      ? readStackFile(PROJECT_FOLDER, environment)
      : parseStackFile(name, environment, read.text, readProjectFile(PROJECT_FOLDER));
  const architecture = partOf(readSection(stackFile, "talos"), "architecture") ?? "amd64";
  const relax = (part: unknown): unknown => relaxImage(part, architecture);
  const values = { ...stackFile.values };
  for (const section of ["talos", "workers"]) {
    const value = readSection(stackFile, section);
    if (value === undefined) continue;
    values[`${NAMESPACE}:${section}`] = JSON.stringify(Array.isArray(value) ? value.map(relax) : relax(value));
  }
  return { ...checkedEnvironment({ ...stackFile, values }), stackFile, file, name, text: readFileSync(file, "utf8") };
}

/**
 * Removes `image.contents` from the `talos` section or a worker pool. A pool that has no image, and another
 * architecture than the default, gets a placeholder AMI.
 */
function relaxImage(part: unknown, defaultArchitecture: unknown): unknown {
  if (!isObject(part)) return part;
  const { image, architecture = defaultArchitecture } = part;
  if (!isObject(image)) return architecture === defaultArchitecture ? part : { image: { id: PLACEHOLDER_ID }, ...part };
  const { contents: _, ...rest } = image;
  return { ...part, image: rest };
}

/**
 * Returns a top-level section of the stack file, or undefined if it is missing or is not JSON. The validation of the
 * configuration reports those cases.
 */
function readSection(stackFile: StackFile, section: string): unknown {
  return attempt(() => readValue(stackFile, [section])) ?? undefined;
}

/**
 * Describes the nodes of the named worker pool, or without a name the nodes that use `talos.image`. Returns undefined
 * if no pool has that name.
 */
export function findTarget({ config, stackFile }: Stack, name: string | undefined): Target | undefined {
  const { talos, workers, controlPlane } = config;
  const readRecord = (path: Edit["path"]): ImageContents | undefined =>
    imageContentsSchema.safeParse(readValue(stackFile, [...path, "contents"])).data;
  const isCustom = (path: Edit["path"]): boolean =>
    readValue(stackFile, path) !== undefined && readValue(stackFile, [...path, "owner"]) !== TALOS_IMAGE_OWNER;
  const general = ["talos", "image"] as const;
  const sizes = [controlPlane, ...workers.filter(({ image }) => image === undefined)].map((one) => one.volume.sizeGiB);
  const shared: Target = {
    key: "talos.image",
    path: general,
    architecture: talos.architecture,
    volumeGiB: Math.min(...sizes),
    current: readRecord(general),
    isUnknown: isCustom(general) && readValue(stackFile, ["talos", "schematic"]) === undefined,
  };
  if (name === undefined) return shared;
  const poolIndex = workers.findIndex((pool) => pool.name === name);
  const pool = workers[poolIndex];
  if (pool === undefined) return undefined;
  const path = ["workers", poolIndex, "image"] as const;
  return {
    ...shared,
    ...(readValue(stackFile, path) !== undefined && { current: readRecord(path), isUnknown: isCustom(path) }),
    key: `workers[${name}].image`,
    path,
    poolIndex,
    architecture: pool.architecture ?? talos.architecture,
    volumeGiB: pool.volume.sizeGiB,
  };
}

/** Lists the problems that the gate would report if the target nodes used this AMI. */
export function listMisfits(config: StackConfig, { poolIndex }: Target, image: PinnedImage): readonly Finding[] {
  return checkImageContents({
    ...config,
    talos: { ...config.talos, version: image.contents.version, ...(poolIndex === undefined && { image }) },
    workers: config.workers.map((pool, index) => (index === poolIndex ? { ...pool, image } : pool)),
  });
}

/**
 * Returns the stack file's text with the AMI set for the target nodes. Returns undefined if the edit doesn't set the
 * AMI, or if it also changes other node settings, as it would through a YAML alias.
 */
export function editStack(stack: Stack, { path }: Target, image: PinnedImage): Edited | undefined {
  const { name, stackFile } = stack;
  if (isSameValue(readValue(stackFile, path), image)) return { text: stack.text, overridden: [] };
  const project = readProjectFile(PROJECT_FOLDER);
  const edits = Object.entries({ ...image, owner: undefined, name: undefined }).map(
    ([field, value]): Edit => ({ path: [...path, field], value }),
  );
  const edited = applyEdits(stack.text, edits, stackFile, project.name);
  const listOthers = (file: StackFile): unknown =>
    [["talos"] as const, ...stack.config.workers.map((_, index) => ["workers", index] as const)].map((part) => ({
      ...(readValue(file, part) as object),
      ...(isSameValue([...part, "image"], path) && { image: undefined }),
    }));
  try {
    const result = parseStackFile(name, stackFile.environment, edited.text, project);
    const isRight =
      isSameValue(readValue(result, path), image) && isSameValue(listOthers(result), listOthers(stackFile));
    return isRight ? edited : undefined;
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}
