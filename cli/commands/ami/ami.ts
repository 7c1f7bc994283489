/** The `ami` command reuses or creates a custom Talos AMI, prints it, and with `--pin` writes it to the stack file. */
import { createHash } from "node:crypto";
import { closeSync } from "node:fs";
import { EC2 } from "@aws-sdk/client-ec2";
import { KMS } from "@aws-sdk/client-kms";
import { stringify } from "yaml";
import { ConfigError, formatProblem } from "../../../config/error";
import { PROJECT_FILE } from "../../../config/read/project-file";
import { render } from "../../../config/read/secret-text";
import { baseTags, physicalName } from "../../../model/names";
import { tagOf } from "../../../operations/aws-call";
import { ignoreMissing } from "../../../operations/aws-error";
import { requireCaller } from "../../../operations/aws-identity";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { connect } from "../../lib/aws/client";
import { loadStackText } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { cleanUpOnSignal } from "../../lib/run-command";
import { formatJson, heading, progressDone, tell } from "../../lib/terminal";
import { renderList } from "../upgrade/render";
import { save } from "../upgrade/upgrade";
import { buildAmiPolicy, DEFAULT_KEY } from "./policy";
import { type Prepared, prepareDisk, type Resolved, resolveRequest } from "./prepare";
import { findOwnImage, Publication } from "./publication";
import { type AmiOptions, readRequest } from "./request";
import { editStack, listMisfits, loadStack, type PinnedImage, PLACEHOLDER_ID, type Stack, type Target } from "./stack";
import { encodeContents, SHA256_TAG } from "./tags";
import { createUefiData } from "./uefi-data";

/** The maximum number of tags on an EC2 resource. */
const MAX_TAGS = 50;

/** Runs the `ami` command for an environment, and returns the exit code. */
export async function createAmi(environment: string, options: AmiOptions): Promise<number> {
  const stack = loadStack(environment, options.config);
  const key = options.kmsKey ?? DEFAULT_KEY;
  if (options.printPolicy) {
    process.stdout.write(formatJson(buildAmiPolicy(stack.config, key)));
    return ExitCode.passed;
  }
  const given = readRequest(options, stack);
  await requireCaller(stack.config.account);
  const keyArn = await findKey(stack, key);
  const request = await resolveRequest(given);
  const { target, contents } = request;
  checkFit(stack, target, { id: PLACEHOLDER_ID, contents }, options.pin === true);

  const image = { id: await findOrPublish(stack, request, keyArn).finally(progressDone), contents };
  process.stdout.write(options.json ? formatJson(image) : stringify({ image }, { lineWidth: 0 }));
  const warnings = options.pin ? [...(await pin(stack, target, image))] : [];
  if (key !== DEFAULT_KEY) {
    const guide = spellDocs("docs/guides/nodes.md#custom-amis");
    warnings.push(`The key's policy must let the deploy role and Auto Scaling use it (${guide}).`);
  }
  const next = listNextSteps(stack, request, options, image.id).map((line) => `  ${line}`);
  process.stderr.write(`${[...renderList("Warnings", warnings), heading("Next"), ...next].join("\n")}\n`);
  return ExitCode.passed;
}

/**
 * Returns the ARN of the KMS key that encrypts the snapshot, and throws unless it is an enabled symmetric key. Looking
 * up an AWS managed key by its alias creates the key if the account has none yet.
 */
async function findKey({ plan }: Stack, key: string): Promise<string> {
  const found = await connect(KMS, plan.account).describeKey({ KeyId: key }).catch(ignoreMissing);
  const { Arn, KeyState, KeySpec } = found?.KeyMetadata ?? {};
  if (Arn !== undefined && KeyState === "Enabled" && KeySpec === "SYMMETRIC_DEFAULT") return Arn;
  throw new ExpectedError(
    `--kms-key: must be an enabled symmetric key in ${plan.account.region}, got ${render(key)}; name one by its ARN or alias`,
  );
}

/** Throws if the new AMI lacks an extension that its nodes need, or if `--pin` could not write it to the stack file. */
function checkFit(stack: Stack, target: Target, image: PinnedImage, willPin: boolean): void {
  const problems = listMisfits(stack.config, target, image).map(
    ({ wrong }) => `${target.key}: the new AMI ${wrong}; add that extension`,
  );
  if (willPin && editStack(stack, target, image) === undefined) {
    problems.push(
      `--pin: cannot edit ${target.key} alone, as with a YAML alias or JSON in a string; omit --pin, and copy the result`,
    );
  }
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
}

/** Returns the ID of the AMI that was created from the same input, or else publishes a new AMI and returns its ID. */
async function findOrPublish(stack: Stack, request: Resolved, keyArn: string): Promise<string> {
  const ec2 = connect(EC2, stack.plan.account);
  // A local file is unpacked first, because the AMI's name depends on the file's content. A download is identified by
  // its schematic and release, so it can wait until no AMI is found.
  let prepared = "file" in request.source ? await prepareDisk(request) : undefined;
  try {
    const name = nameImage(stack, request, keyArn, prepared?.disk.digest);
    const found = await findOwnImage(ec2, name);
    if (found === undefined) {
      prepared ??= await prepareDisk(request);
      return await publish(stack, request, prepared, { name, keyArn });
    }
    const { ImageId = "", State } = found;
    const remove = `aws ec2 deregister-image --image-id ${ImageId}`;
    if (State !== "available") {
      throw new ExpectedError(`${ImageId}: is the AMI of this input, but ${State}; try again later, or run ${remove}`);
    }
    const sha256 = tagOf(found, SHA256_TAG);
    const expectsOtherDigest = request.sha256 !== undefined && request.sha256 !== sha256;
    if (prepared === undefined && expectsOtherDigest) {
      throw new ExpectedError(
        `--sha256: ${ImageId} was created from this input, and its download had the SHA-256 ${render(sha256)}; correct the digest, or run ${remove}`,
      );
    }
    tell(`Reusing ${ImageId} (${name}), which was created from the same input.`);
    return ImageId;
  } finally {
    if (prepared !== undefined) closeSync(prepared.disk.descriptor);
  }
}

/**
 * Builds the AMI's name, which ends in a digest of the input. The digest leaves out the Talos release, because
 * `upgrade` looks for the AMI whose name differs only in the release.
 */
function nameImage({ config }: Stack, { contents, certificate }: Resolved, keyArn: string, disk = ""): string {
  const { version, architecture, schematic, extensions, tpm = false } = contents;
  const input = [schematic, disk, extensions, tpm, certificate?.fingerprint256, keyArn];
  const digest = createHash("sha256").update(JSON.stringify(input)).digest("hex").slice(0, 24);
  return `${physicalName(config)}-talos-${version}-${architecture}-${digest}`;
}

/** Uploads the prepared disk, registers it as a tagged AMI, and returns the AMI's ID. A signal cancels the upload. */
async function publish(
  { config, plan }: Stack,
  { contents, certificate }: Resolved,
  { disk, sha256, blocks, boot }: Prepared,
  { name, keyArn }: { readonly name: string; readonly keyArn: string },
): Promise<string> {
  // The deploy role may launch only from this account's snapshots that have the environment's tag.
  const tags = {
    ...baseTags(config),
    Name: name,
    ...encodeContents(contents),
    ...(sha256 && { [SHA256_TAG]: sha256 }),
  };
  const excess = Object.keys(tags).length - MAX_TAGS;
  if (excess > 0) throw new ExpectedError(`tags: an AMI can have ${MAX_TAGS} with Palisade's own; remove ${excess}`);
  const publication = new Publication(plan.account, {
    name,
    contents,
    tags,
    keyArn,
    disk,
    blocks,
    bootMode: boot.hasBiosLoader && certificate === undefined ? "uefi-preferred" : "uefi",
    uefiData: certificate && createUefiData(certificate),
  });
  const forget = cleanUpOnSignal(() => publication.cancel());
  const id = await publication.result.finally(forget);
  tell(`Registered ${id} (${name}).`);
  return id;
}

/**
 * Writes the AMI to the stack file. Returns warnings about overridden settings of Pulumi.yaml, and about what is still
 * wrong with the stack file, such as the AMI of another pool.
 */
async function pin(stack: Stack, target: Target, image: PinnedImage): Promise<readonly string[]> {
  const edited = editStack(stack, target, image);
  if (edited === undefined) throw new ExpectedError(`${stack.name}: cannot be edited; set ${target.key} as printed`);
  if (edited.text !== stack.text) await save(stack.file, stack, edited.text);
  tell(`${edited.text === stack.text ? "Already in" : "Written to"} ${stack.name}: ${target.key}`);
  const overrides = edited.overridden.map((key) => `${key} now overrides ${PROJECT_FILE}.`);
  try {
    loadStackText(stack.name, stack.config.environment, edited.text);
    return overrides;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return [...overrides, ...error.problems.map(formatProblem)];
  }
}

/** Lists what the user has to run or set next so that the nodes use the AMI. */
function listNextSteps({ config }: Stack, request: Resolved, options: AmiOptions, id: string): readonly string[] {
  const run = (command: string): string => spellCommand(command, config.environment);
  const { contents, target } = request;
  if (contents.version !== config.talos.version) {
    if (target.current === undefined) return ["set talos.version, and run the same command with --pin"];
    const pool = options.pool === undefined ? "" : `${options.pool}=`;
    return [`${run("upgrade")} --talos ${contents.version} --image ${pool}${id}`];
  }
  if (!options.pin) return [`set ${target.key} as printed, or run the same command with --pin`];
  return [`${run("preview")} --against HEAD`, `${run("bootstrap")}    # as an administrator`, run("up")];
}
