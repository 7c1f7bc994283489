/** Derives a standby's settings for AMIs and container registries, because both are regional. */
import { AMAZON_LINUX_OWNER, TALOS_IMAGE_OWNER, TALOS_IMAGE_SCHEMATIC } from "../../../config/schema/contracts";
import { listEcrSources } from "../../../config/schema/ecr";
import { readContents } from "../../../config/schema/image-contents";
import { architectureOf } from "../../../config/schema/instance-type";
import { arnPartition } from "../../../config/schema/regions";
import { spellCommand } from "../../../policy/spelling";
import { type ImageUse, listImageUses } from "../upgrade/images";
import { BASTION_IMAGE, chooseBastionOwner, chooseInstanceType } from "./defaults";
import { replaceName, type StandbyDraft } from "./standby-draft";

/** Derives the AMIs of the standby's nodes from the primary's, and marks their names for `bootstrap` to look up. */
export function deriveNodeImages(draft: StandbyDraft): void {
  const { primary, target } = draft;
  for (const use of listImageUses(primary)) {
    const key = use.pool === undefined ? "talos.image" : `workers[${use.path[1]}].image`;
    const { image, architecture } = use;
    const isOwn = readContents(image) !== undefined;
    if (draft.isGiven(key)) {
      draft.remove(key);
      continue;
    }
    if (!draft.isElsewhere && !isOwn) continue;
    const name = `talos-${primary.talos.version}-${target.region}-${architecture}`;
    if (!("id" in image)) {
      draft.rewrite(key, (text) => replaceName(text, primary.account.region, target.region));
    } else if (isOwn || !mayBeOfficial(draft, use)) {
      // No AMI has this placeholder name, so `bootstrap` fails until the `ami` command has replaced it.
      draft.set(key, { owner: target.account, name: `${name}-${target.environment}-${use.pool ?? "nodes"}` });
      draft.notes.push(`${use.key} is a custom AMI. Before bootstrap, run ${spellAmiCommand(draft, use)}`);
    } else {
      draft.set(key, { owner: TALOS_IMAGE_OWNER, name });
      draft.notes.push(
        `${use.key} is the official AMI of Talos ${primary.talos.version}. If ${image.id} is a custom one, run ${spellAmiCommand(draft, use)}`,
      );
    }
    draft.marks.push(`${key}.name`);
  }
}

/**
 * Returns whether an AMI that the primary names by ID may be the official Talos AMI. The ID doesn't show that, and the
 * AMI's region may be down, so this checks whether the stack file has settings that need a custom AMI.
 */
function mayBeOfficial({ primary, target }: StandbyDraft, { pool, architecture }: ImageUse): boolean {
  if (arnPartition(target.region) !== "aws" || primary.encryption.diskKey === "tpm") return false;
  return pool === undefined
    ? primary.talos.schematic === TALOS_IMAGE_SCHEMATIC
    : architecture !== primary.talos.architecture;
}

/** Returns the `ami` command line that builds the standby's version of a custom AMI. */
function spellAmiCommand({ primary, target }: StandbyDraft, { pool, image }: ImageUse): string {
  const contents = readContents(image);
  const stated = pool === undefined && contents === undefined ? primary.talos.schematic : undefined;
  const schematic = contents?.schematic ?? (stated === TALOS_IMAGE_SCHEMATIC ? undefined : stated);
  const secureBootOptions = contents?.secureBoot === true ? ["--secure-boot"] : [];
  return spellCommand(
    "ami",
    target.environment,
    ...(pool === undefined ? [] : ["--pool", pool]),
    ...(schematic === undefined ? ["--file", "FILE"] : ["--schematic", schematic]),
    ...(contents?.tpm === true ? ["--tpm"] : secureBootOptions),
    "--pin",
  );
}

/** Derives the AMI of the standby's bastion. It also adds a bastion to a standby that has no other access method. */
export function deriveBastion(draft: StandbyDraft): void {
  const { bastion } = draft.primary.access;
  const { region } = draft.target;
  const isNeeded = bastion === undefined && draft.get("access.clientVpn") === undefined;
  const isMoved = bastion !== undefined && draft.isElsewhere;
  if (!isNeeded && !isMoved) return;
  if (draft.isGiven("access.bastion.image")) {
    draft.remove("access.bastion.image");
    return;
  }
  const image = bastion?.image;
  const isAmazonLinux = image !== undefined && "name" in image && image.name.startsWith("al2023-ami-2023.");
  const isAmd64 = bastion === undefined || architectureOf(bastion.instanceType) === "amd64";
  if (image === undefined || "id" in image || (isAmazonLinux && isAmd64)) {
    // The default AMI name makes `bootstrap` look up the region's newest Amazon Linux AMI.
    draft.set("access.bastion.image", { owner: chooseBastionOwner(region), name: BASTION_IMAGE });
    if (bastion === undefined || !isAmd64)
      draft.set("access.bastion.instanceType", chooseInstanceType("bastion", region));
    if (image !== undefined && "id" in image) {
      draft.notes.push(`access.bastion.image is Amazon Linux 2023 instead of ${image.id}.`);
    }
  } else if (isAmazonLinux || image.owner === AMAZON_LINUX_OWNER) {
    draft.set("access.bastion.image.owner", chooseBastionOwner(region));
  }
  draft.marks.push("access.bastion.image.owner", "access.bastion.image.name");
}

/**
 * Changes references to the primary's ECR registry so that they name the replicas in the standby's registry. The
 * allowed image sources and the signature rules also keep the primary's registry, because manifests in Git and in
 * backups still name it.
 */
export function deriveRegistries(draft: StandbyDraft): void {
  const { primary, target } = draft;
  if (!draft.isElsewhere) return;
  const move = (text: string): string =>
    text.replace(/\d{12}\.dkr[.-]ecr[a-z0-9.-]+/g, (host) => {
      const [source] = listEcrSources([`${host}/`], primary.registryMirrors);
      if (source?.account !== primary.account.id || source.region !== primary.account.region) return host;
      return host.replace(source.account, target.account).replace(source.region, target.region);
    });
  for (const key of Object.keys(draft.settings)) draft.rewrite(key, move);
  const { images } = primary.applications;
  // An isolated standby doesn't keep the primary's registry as a source, because it has no route to another region's
  // ECR.
  if (images.length > 0 && primary.network.mode !== "isolated") {
    draft.set("applications.images", [...new Set([...images, ...images.map(move)])]);
  }
  const moved = draft.get("talos.imageVerification");
  if (!Array.isArray(moved)) return;
  const patterns = primary.talos.imageVerification.map(({ image }) => image);
  const rules = moved.flatMap((rule: { readonly image: string }, index) => {
    const image = patterns[index];
    if (image === rule.image) return [rule];
    const primaryRule = { ...rule, image };
    return patterns.includes(rule.image) ? [primaryRule] : [primaryRule, rule];
  });
  draft.set("talos.imageVerification", rules);
}
