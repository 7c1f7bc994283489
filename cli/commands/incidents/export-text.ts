/**
 * Renders a namespace that was exported from an etcd snapshot, as YAML and as a summary. Text from the snapshot is
 * untrusted, so it must not be able to add or hide a line in the output.
 */
import { Document, Scalar, visit } from "yaml";
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { groupByKey } from "../../../model/grouping";
import type { NamespaceExport } from "../../../operations/incidents/export-namespace";
import type { ExportedObject } from "../../../operations/incidents/export-rules";
import type { SavedPvc } from "../../../operations/volumes/pvcs";

/**
 * The maximum number of names that the summary lists for each reason why objects were left out of the export. The YAML
 * file lists all of them.
 */
const MAX_NAMES_IN_SUMMARY = 8;
/**
 * Matches strings that must be quoted in YAML, because kubectl would otherwise read a different value:
 *
 * - Strings that start like a number. kubectl accepts more forms of numbers than YAML defines, such as 0O1.
 * - Strings that start with white space. kubectl drops the spaces of a block scalar that has only white space.
 * - The string "<<", which is YAML's merge key.
 */
const AMBIGUOUS_STRING = /^(?:[-+._]*\d|\s|<<$)/;

/** Renders an exported namespace as YAML documents, after comments that list the omitted objects and the volumes. */
export function renderNamespaceYaml(result: NamespaceExport): string {
  const head = [
    `The namespace ${result.namespace}, from another cluster. Read every object before you apply it.`,
    ...describeOmitted(result, (names) => names),
    ...describeVolumes(result),
  ];
  return [renderComments(head), ...result.objects.map(renderObject)].join("---\n");
}

/**
 * Returns the paragraphs that summarize an exported namespace. Paragraphs that belong to a heading are indented by two
 * spaces.
 */
export function summarizeNamespaceExport(result: NamespaceExport): readonly string[] {
  const { namespace, objects } = result;
  const kinds = [...groupByKey(objects, ({ manifest }) => manifest.kind)].map(([kind, all]) => `${all.length} ${kind}`);
  const notes = objects.flatMap(({ manifest: { kind, metadata }, notes }) =>
    notes.map((note) => `  ${kind}/${metadata.name}: ${note}`),
  );
  const shorten = (names: readonly string[]): readonly string[] => {
    const more = names.length - MAX_NAMES_IN_SUMMARY;
    return [
      names.slice(0, MAX_NAMES_IN_SUMMARY).join(", ") + (more > 0 ? `, and ${more} more that the file lists` : ""),
    ];
  };
  return [
    `Exported from ${namespace}: ${kinds.join(", ") || "nothing"}.`,
    ...(namespace.startsWith("kube-") ? ["The new cluster has its own add-ons: apply only your own objects."] : []),
    ...(notes.length > 0 ? ["", "To review:", ...notes] : []),
    ...describeOmitted(result, shorten),
    ...describeVolumes(result),
  ];
}

function describeOmitted(
  { omitted }: NamespaceExport,
  formatNames: (names: readonly string[]) => readonly string[],
): readonly string[] {
  return [...groupByKey(omitted, ({ reason }) => reason)].flatMap(([reason, all]) => [
    "",
    `Left out (${all.length}). ${reason}:`,
    ...formatNames(all.map(({ name }) => name)).map((line) => `  ${line}`),
  ]);
}

function describeVolumes({ claims: pvcs }: NamespaceExport): readonly string[] {
  const describe = ({ manifest: { metadata, spec }, volumeId, fsType = "ext4" }: SavedPvc): string =>
    volumeId === undefined
      ? `  PVC ${metadata.name}: had no EBS volume; copy any data yourself`
      : `  PVC ${metadata.name}: ${volumeId}, StorageClass ${spec.storageClassName}, ${spec.volumeMode === "Block" ? "block device" : fsType}`;
  const heading = "Volumes. The failover command restores them, and must run before you apply the file:";
  return pvcs.length === 0 ? [] : ["", heading, ...pvcs.map(describe)];
}

function renderObject({ manifest, notes }: ExportedObject): string {
  // The output is compatible with YAML 1.1, because kubectl reads that version. In YAML 1.1, "no" is a boolean, "<<" is
  // the merge key, and U+2028 ends a line.
  const document = new Document(manifest, { compat: "yaml-1.1", aliasDuplicateObjects: false });
  visit(document, {
    Scalar(_, node) {
      const { value } = node;
      if (typeof value === "string" && (AMBIGUOUS_STRING.test(value) || escapeHidden(value) !== value))
        node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  const text = document.toString({ lineWidth: 0, directives: false, doubleQuotedAsJSON: true });
  return renderComments(notes.map((note) => `REVIEW: ${note}`)) + escapeHidden(text);
}

/**
 * Replaces invisible characters by YAML escapes, which are valid only inside double quotes. The escapes have eight
 * digits, because YAML has no surrogate pairs.
 */
function escapeHidden(text: string): string {
  return text.replaceAll(/[^\n -~]/gu, (character) =>
    escapeControlCharacters(character) === character && !/[\ufffe\uffff]/.test(character)
      ? character
      : `\\U${character.codePointAt(0)?.toString(16).padStart(8, "0")}`,
  );
}

function renderComments(lines: readonly string[]): string {
  return lines.map((line) => `${escapeHidden(escapeControlCharacters(`# ${line}`)).trimEnd()}\n`).join("");
}
