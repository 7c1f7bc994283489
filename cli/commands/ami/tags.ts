/** Writes and reads the tags that record an AMI's contents. Only the account that owns an AMI can read its tags. */
import type { Image as Ami } from "@aws-sdk/client-ec2";
import type { ImageContents } from "../../../config/schema/image-contents";
import { imageContentsSchema } from "../../../config/schema/text-schema";
import { tagOf } from "../../../operations/aws-call";

export const VERSION_TAG = "palisade:talos-version";
/** The tag with the SHA-256 of the file or download that an AMI was created from. */
export const SHA256_TAG = "palisade:source-sha256";
const ARCHITECTURE = "palisade:architecture";
const SCHEMATIC = "palisade:schematic";
const EXTENSIONS = "palisade:extensions";
const FEATURES = "palisade:features";
const NONE = "none";

/** Converts an AMI's contents, such as its Talos release and extensions, to tags. */
export function encodeContents(contents: ImageContents): Readonly<Record<string, string>> {
  const { version, architecture, schematic, extensions, secureBoot, tpm } = contents;
  // A long list of extensions is split over several tags, because the EBS direct API allows only 255 characters in a
  // tag's value.
  const lists = extensions && (extensions.join(" ").match(/\S.{0,254}(?= |$)/g) ?? [NONE]);
  return {
    [VERSION_TAG]: version,
    [ARCHITECTURE]: architecture,
    [FEATURES]: [secureBoot && "secure-boot", tpm && "tpm"].filter(Boolean).join(" ") || NONE,
    ...(schematic && { [SCHEMATIC]: schematic }),
    ...Object.fromEntries((lists ?? []).map((list, index) => [`${EXTENSIONS}-${index + 1}`, list])),
  };
}

/** Reads an AMI's contents from its tags. Returns undefined for an AMI that the `ami` command has not created. */
export function decodeContents(ami: Ami): ImageContents | undefined {
  const lists = (ami.Tags ?? []).filter(({ Key }) => Key?.startsWith(`${EXTENSIONS}-`));
  const names = lists.flatMap(({ Value = NONE }) => (Value === NONE ? [] : Value.split(" ")));
  const schematic = tagOf(ami, SCHEMATIC);
  const features = tagOf(ami, FEATURES) ?? "";
  return imageContentsSchema.safeParse({
    version: tagOf(ami, VERSION_TAG),
    architecture: tagOf(ami, ARCHITECTURE),
    ...(schematic && { schematic }),
    ...(lists.length > 0 && { extensions: names.sort() }),
    ...(features.includes("secure-boot") && { secureBoot: true }),
    ...(features.includes("tpm") && { tpm: true }),
  }).data;
}

/**
 * Lists the fields in which the contents recorded in a stack file differ from those of the actual AMI. A schematic or
 * list of extensions that either side omits is unknown, and doesn't count as a difference.
 */
export function listDifferences(pinned: ImageContents, actual: ImageContents): readonly (keyof ImageContents)[] {
  const flatten = ({ extensions, secureBoot = false, tpm = false, ...rest }: ImageContents) => ({
    ...rest,
    extensions: extensions?.toSorted().join(),
    secureBoot,
    tpm,
  });
  const one = flatten(pinned);
  const other = flatten(actual);
  const fields = Object.keys(one) as (keyof ImageContents)[];
  return fields.filter(
    (field) => one[field] !== undefined && other[field] !== undefined && one[field] !== other[field],
  );
}
