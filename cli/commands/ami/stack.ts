/** Loads the stack file for the `ami` command, and writes a new AMI into its text. */
import { basename, join } from "node:path";
import { ConfigError } from "../../../config/error";
import { readFileText } from "../../../config/read/file-text";
import { CONFIG_NAMESPACE } from "../../../config/read/namespace";
import { readProjectFile } from "../../../config/read/project-file";
import { formatRedactedValue } from "../../../config/read/redacted-text";
import { getOwnProperty, isObject } from "../../../config/read/schema-walk";
import { parseStackFile, readStackFile, type StackFile } from "../../../config/read/stack-file";
import { checkAmiContentsMatchNodeNeeds } from "../../../config/rules/images";
import type { RuleViolation } from "../../../config/rules/validation-rule";
import { TALOS_AMI_OWNER_ACCOUNT_ID } from "../../../config/schema/contracts";
import type { CustomAmiContents } from "../../../config/schema/image-contents";
import type { StackConfig } from "../../../config/schema/schema";
import { customAmiContentsSchema } from "../../../config/schema/value-schema";
import { tryOrUndefined } from "../../../pki/attempt";
import { validateAndPlanEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { readTextFile } from "../../lib/input-text";
import { PROJECT_FOLDER, toAbsolutePathFromUserCwd } from "../../lib/root";
import {
  applyStackFileEdits,
  type EditedStackText,
  isSameJsonValue,
  readStackFileValue,
  type StackFileEdit,
} from "../../stack-file/stack-edits";
import type { StackFileWithText } from "../../stack-file/step";

/** A loaded stack file with its text and its path, so that the `ami` command can edit it. */
export interface EditableStackFile extends StackFileWithText {
  readonly file: string;
}

/** The nodes that a new AMI is for: those that use `talos.image`, or one worker pool. */
export interface AmiTargetNodes {
  /** The stack file key of the nodes' AMI, such as "talos.image" or "workers[gpu].image". */
  readonly key: string;
  readonly path: StackFileEdit["path"];
  readonly poolIndex?: number;
  readonly architecture: CustomAmiContents["architecture"];
  /** The size of the smallest root volume of these nodes, which the disk image must fit into. */
  readonly volumeGiB: number;
  /**
   * The stack file's `image.contents` for the nodes' current AMI, such as its Talos release and extensions, if it is
   * set.
   */
  readonly current: CustomAmiContents | undefined;
  /**
   * Whether the nodes use a custom AMI whose Image Factory schematic is not given by `talos.schematic`. That is the
   * case if `talos.schematic` is unset, or if the custom AMI is a worker pool's own.
   */
  readonly isUnknown: boolean;
}

/** An AMI's ID and the description of its contents, in the form in which `ami --pin` writes them to the stack file. */
export interface AmiIdAndContents {
  readonly id: string;
  readonly contents: CustomAmiContents;
}

/** The AMI ID that is used for validation while the real AMI doesn't exist yet. */
export const PLACEHOLDER_AMI_ID = "ami-00000000";

/**
 * Loads a stack file without rejecting missing or unsuitable AMIs, because the `ami` command exists to fix those.
 * Throws `ConfigError` for other problems in the file.
 *
 * The returned `config` has the images of `relaxImage`. The returned `stackFile` keeps the values as written.
 */
export function loadStackIgnoringAmis(environment: string, config: string | undefined): EditableStackFile {
  const file =
    config === undefined ? join(PROJECT_FOLDER, `Pulumi.${environment}.yaml`) : toAbsolutePathFromUserCwd(config);
  const name = basename(file);
  const read = readFileText(file);
  if ("fault" in read && config !== undefined) {
    throw new ExpectedError(`--config: the file ${read.fault.wrong}, got ${formatRedactedValue(config)}`, {
      next: read.fault.fix,
    });
  }
  const stackFile =
    "fault" in read
      ? readStackFile(PROJECT_FOLDER, environment)
      : parseStackFile(name, environment, read.text, readProjectFile(PROJECT_FOLDER));
  const architecture = getOwnProperty(readSection(stackFile, "talos"), "architecture") ?? "amd64";
  const relax = (part: unknown): unknown => relaxImage(part, architecture);
  const values = { ...stackFile.values };
  for (const section of ["talos", "workers"]) {
    const value = readSection(stackFile, section);
    if (value === undefined) continue;
    values[`${CONFIG_NAMESPACE}:${section}`] = JSON.stringify(Array.isArray(value) ? value.map(relax) : relax(value));
  }
  return {
    ...validateAndPlanEnvironment({ ...stackFile, values }),
    stackFile,
    file,
    name,
    text: readTextFile(file),
  };
}

/**
 * Returns the `talos` section or a worker pool with an image that can't contradict its other settings:
 * - The `contents` of a custom AMI are removed.
 * - An official AMI is replaced with a placeholder, because its name includes the Talos release.
 * - A pool without an image gets the placeholder if its architecture differs from the default.
 */
function relaxImage(part: unknown, defaultArchitecture: unknown): unknown {
  if (!isObject(part)) return part;
  const { image, architecture = defaultArchitecture } = part;
  if (!isObject(image))
    return architecture === defaultArchitecture ? part : { image: { id: PLACEHOLDER_AMI_ID }, ...part };
  const { contents: _, ...rest } = image;
  return { ...part, image: rest["owner"] === TALOS_AMI_OWNER_ACCOUNT_ID ? { id: PLACEHOLDER_AMI_ID } : rest };
}

/**
 * Returns a top-level section of the stack file, or undefined if it is missing or is not JSON. Those cases throw no
 * error here, because the later validation of the configuration reports them.
 */
function readSection(stackFile: StackFile, section: string): unknown {
  return tryOrUndefined(() => readStackFileValue(stackFile, [section])) ?? undefined;
}

/**
 * Describes the nodes of the named worker pool, or without a name the nodes that use `talos.image`. Returns undefined
 * if no pool has that name.
 */
export function findAmiTargetNodes(
  { config, stackFile }: EditableStackFile,
  name: string | undefined,
): AmiTargetNodes | undefined {
  const { talos, workers, controlPlane } = config;
  const readRecord = (path: StackFileEdit["path"]): CustomAmiContents | undefined =>
    customAmiContentsSchema.safeParse(readStackFileValue(stackFile, [...path, "contents"])).data;
  const isCustom = (path: StackFileEdit["path"]): boolean =>
    readStackFileValue(stackFile, path) !== undefined &&
    readStackFileValue(stackFile, [...path, "owner"]) !== TALOS_AMI_OWNER_ACCOUNT_ID;
  const talosImagePath = ["talos", "image"] as const;
  const sizes = [controlPlane, ...workers.filter(({ image }) => image === undefined)].map(
    (nodes) => nodes.volume.sizeGiB,
  );
  const shared: AmiTargetNodes = {
    key: "talos.image",
    path: talosImagePath,
    architecture: talos.architecture,
    volumeGiB: Math.min(...sizes),
    current: readRecord(talosImagePath),
    isUnknown: isCustom(talosImagePath) && readStackFileValue(stackFile, ["talos", "schematic"]) === undefined,
  };
  if (name === undefined) return shared;
  const poolIndex = workers.findIndex((pool) => pool.name === name);
  const pool = workers[poolIndex];
  if (pool === undefined) return undefined;
  const path = ["workers", poolIndex, "image"] as const;
  return {
    ...shared,
    ...(readStackFileValue(stackFile, path) !== undefined && { current: readRecord(path), isUnknown: isCustom(path) }),
    key: `workers[${name}].image`,
    path,
    poolIndex,
    architecture: pool.architecture ?? talos.architecture,
    volumeGiB: pool.volume.sizeGiB,
  };
}

/**
 * Validates the AMI's contents, such as its extensions, as if the stack file gave this AMI to the target nodes and set
 * `talos.version` to the AMI's release. Returns the problems with the contents that the `gate` command would then
 * report.
 */
export function listAmiContentProblems(
  config: StackConfig,
  { poolIndex }: AmiTargetNodes,
  image: AmiIdAndContents,
): readonly RuleViolation[] {
  return checkAmiContentsMatchNodeNeeds({
    ...config,
    talos: { ...config.talos, version: image.contents.version, ...(poolIndex === undefined && { image }) },
    workers: config.workers.map((pool, index) => (index === poolIndex ? { ...pool, image } : pool)),
  });
}

/**
 * Returns the stack file's text with the AMI set for the target nodes. Returns undefined if the edit doesn't set the
 * AMI, or if it also changes other node settings, as it would through a YAML alias.
 */
export function setAmiInStackText(
  stack: EditableStackFile,
  { path }: AmiTargetNodes,
  image: AmiIdAndContents,
): EditedStackText | undefined {
  const { name, stackFile } = stack;
  if (isSameJsonValue(readStackFileValue(stackFile, path), image)) return { text: stack.text, overridden: [] };
  const project = readProjectFile(PROJECT_FOLDER);
  const edits = Object.entries({ ...image, owner: undefined, name: undefined }).map(
    ([field, value]): StackFileEdit => ({ path: [...path, field], value }),
  );
  const edited = applyStackFileEdits(stack.text, edits, stackFile, project.name);
  const listOtherNodeSettings = (file: StackFile): unknown =>
    [["talos"] as const, ...stack.config.workers.map((_, index) => ["workers", index] as const)].map((part) => ({
      ...(readStackFileValue(file, part) as object),
      ...(isSameJsonValue([...part, "image"], path) && { image: undefined }),
    }));
  try {
    const result = parseStackFile(name, stackFile.environment, edited.text, project);
    const isExactEdit =
      isSameJsonValue(readStackFileValue(result, path), image) &&
      isSameJsonValue(listOtherNodeSettings(result), listOtherNodeSettings(stackFile));
    return isExactEdit ? edited : undefined;
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}
