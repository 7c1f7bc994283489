/**
 * The `upgrade` command shows the running and available versions, and writes the next upgrade step into the stack file,
 * either completely or not at all.
 */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { PROJECT_FILE } from "../../../config/read/project-file";
import type { Product } from "../../../config/schema/releases";
import {
  type Available,
  chooseStep,
  findNewest,
  listAvailable,
  listPointsOfNoReturn,
  listUnfinished,
  type Versions,
} from "../../../model/change/next-step";
import { minorOf } from "../../../model/control-plane/cluster-target";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { connect } from "../../lib/aws/client";
import { loadEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { selectionOf } from "../../lib/options";
import { writeOutputFile } from "../../lib/output-files";
import { callersPath, PROJECT_FOLDER } from "../../lib/root";
import { waitingSignals } from "../../lib/run-command";
import { heading, print, withProgress } from "../../lib/terminal";
import { NO_CLUSTER, type Observation, OFFLINE, observeCluster } from "./cluster";
import { chooseImage, findFamily, listCommonReleases, listImageUses } from "./images";
import { type Request, readRequest, type UpgradeOptions } from "./options";
import { describeChange, renderList, renderParagraph, renderVersions } from "./render";
import type { Edit } from "./stack-edits";
import { checkVersions, prepareStep, type StackSource, type Step } from "./step";

/**
 * The states of an instance refresh that ended without success. In any other state except "Successful", the refresh is
 * still running.
 */
const STOPPED = ["Failed", "Cancelled", "RollbackFailed", "RollbackSuccessful"];

/** Runs the `upgrade` command for an environment, and returns the exit code. */
export async function upgrade(environment: string, options: UpgradeOptions): Promise<number> {
  const loaded = loadEnvironment(selectionOf(environment, options));
  const file = options.config ? callersPath(options.config) : join(PROJECT_FOLDER, `Pulumi.${environment}.yaml`);
  const source: StackSource = { ...loaded, name: basename(file), text: readFileSync(file, "utf8") };
  const { config, plan } = source;
  const current: Versions = { talos: config.talos.version, kubernetes: config.kubernetes.version };
  const uses = listImageUses(config);
  const request = readRequest(options, uses);

  const seen = options.offline ? OFFLINE : await withProgress(observeCluster(plan));
  const ec2 = seen.isSignedIn ? connect(EC2, plan.account) : undefined;
  const families = await withProgress(Promise.all(uses.map((use) => findFamily(ec2, use, current.talos))));
  const available = listAvailable(listCommonReleases(families.filter(({ key }) => !request.images.has(key))));
  print(renderVersions(current, available, seen.status), ...describeObservation(seen).map(renderParagraph));

  const unfinished = listWaits(seen, current, environment);
  if (unfinished.length > 0) return fail(source, unfinished);

  const isNew = seen === NO_CLUSTER;
  const isSingle = config.controlPlane.count === 1 && !isNew;
  const target = chooseTarget(current, available, request, isSingle);
  const hasNewTalos = target.talos !== current.talos;
  if (!hasNewTalos && request.images.size > 0) {
    throw new ExpectedError(`--image: is for a new Talos release, but the step keeps ${current.talos}; add --talos`);
  }
  const newestTalos = available.talos.at(-1) ?? current.talos;
  const isTalosHeldBack =
    isSingle && !hasNewTalos && chooseStep(current, { ...available, kubernetes: [] }).talos !== current.talos;
  if (isTalosHeldBack) {
    print(
      renderParagraph(
        `A single control plane node cannot change Talos in place. For a newer one, up to ${newestTalos}, set controlPlane.count to 3 and deploy that, upgrade, and set it to 1 again.`,
      ),
    );
  }
  if (!hasNewTalos && target.kubernetes === current.kubernetes) {
    print(
      renderParagraph(
        `Nothing to write. Palisade may not know the latest patch releases: name one with --talos or --kubernetes.`,
      ),
    );
    return ExitCode.passed;
  }
  const rejections = checkVersions(source, target);
  if (rejections.length > 0 && !isNew) return fail(source, rejections);

  const lookups = (hasNewTalos ? families : []).map((family) =>
    chooseImage(ec2, family, target.talos, config, request.images.get(family.key)),
  );
  const images = await withProgress(Promise.all(lookups));
  const missing = images.filter((image) => typeof image === "string");
  if (missing.length > 0) return fail(source, missing);
  const versionEdits = (["talos", "kubernetes"] as const)
    .filter((product) => target[product] !== current[product])
    .map((product): Edit => ({ path: [product, "version"], value: target[product] }));
  const imageEdits = images.flatMap((edits) => (typeof edits === "string" ? [] : edits));
  const step = prepareStep({ ...source, isNew }, [...versionEdits, ...imageEdits]);
  if ("problems" in step) return fail(source, step.problems);

  if (!options.dryRun) await save(file, source, step.text);
  const points = listPointsOfNoReturn(current, target, isSingle);
  const pointsOrNone = points.length > 0 ? points : ["None: up accepts a revert of a patch release."];
  const deploymentEffects = isNew ? ["creates the cluster with these versions"] : step.effects.map(({ text }) => text);
  const warnings = [
    ...(hasNewTalos && ec2 === undefined
      ? [`The AMIs were not looked up: run ${spellCommand("doctor", environment)}.`]
      : []),
    ...step.overridden.map(
      (key) => `${key} now overrides ${PROJECT_FILE}, so that other environments stay as they are.`,
    ),
    ...(rejections.length > 0 ? ["In a pull request, the gate needs an entry in protection.acceptedChanges."] : []),
    ...step.warnings,
  ];
  const nextCommands = options.dryRun ? ["the same command without --dry-run"] : listNextCommands(source, step);
  print(
    ...renderList(`${options.dryRun ? "Would write" : "Written"} to ${source.name}`, step.changes.map(describeChange)),
    ...renderList("The deployment", deploymentEffects),
    ...(isNew ? [] : renderList("Point of no return", pointsOrNone)),
    ...renderList("Warnings", warnings),
    heading("Next"),
    ...nextCommands.map((line) => `  ${line}`),
  );
  return ExitCode.passed;
}

/** Returns the versions that the options ask for, or without options those of the next upgrade step. */
function chooseTarget(current: Versions, available: Available, { versions }: Request, isSingle: boolean): Versions {
  if (Object.keys(versions).length === 0)
    return chooseStep(current, isSingle ? { ...available, talos: [] } : available);
  const resolve = (product: Product): string => {
    const given = versions[product];
    if (given === undefined) return current[product];
    if (given.split(".").length === 3) return product === "talos" ? `v${given}` : given;
    return findNewest(available[product], minorOf(given), current[product]) ?? current[product];
  };
  return { talos: resolve("talos"), kubernetes: resolve("kubernetes") };
}

function describeObservation({ reason, refreshes }: Observation): readonly string[] {
  if (reason !== undefined) {
    return [
      `The running versions are unknown (${reason}). This starts from the stack file: deploy each step before the next.`,
    ];
  }
  // A stopped instance refresh is reported but doesn't block the upgrade, because the next step may be the fix, and the
  // workers may have been replaced in another way.
  const stopped = refreshes.filter(({ status }) => STOPPED.includes(status)).map(({ group }) => group);
  if (stopped.length === 0) return [];
  return [
    `The last instance refresh of ${stopped.join(", ")} did not finish, so workers may run older versions (${spellDocs("docs/guides/troubleshooting.md#a-failed-instance-refresh")}).`,
  ];
}

/** Lists the rollouts that must finish before the next upgrade step can be written. */
function listWaits({ status, refreshes }: Observation, current: Versions, environment: string): readonly string[] {
  if (status === undefined) return [];
  const running = refreshes.filter((one) => ![...STOPPED, "Successful"].includes(one.status)).map(({ group }) => group);
  return [
    ...listUnfinished(status, current, environment),
    ...(running.length === 0
      ? []
      : [
          `the workers of ${running.join(", ")} are being replaced; wait until ${spellCommand("status", environment)} shows no rollout`,
        ]),
  ];
}

function listNextCommands({ config }: StackSource, { effects }: Step): readonly string[] {
  const run = (command: string): string => spellCommand(command, config.environment);
  const bootstrap = (when: RegExp): readonly string[] =>
    effects.some(({ kind, text }) => kind === "bootstrap" && when.test(text))
      ? [`${run("bootstrap")}    # as an administrator`]
      : [];
  return [
    `${run("preview")} --against HEAD`,
    ...(Object.keys(config.registryMirrors ?? {}).length > 0 ? [`${run("images")}    # what your mirrors need`] : []),
    ...bootstrap(/first$/),
    run("up"),
    ...bootstrap(/after up$/),
    run("status"),
  ];
}

/** Writes new text to the stack file. Throws `ExpectedError` if the file has changed since it was read. */
export async function save(file: string, { name, text: original }: StackSource, text: string): Promise<void> {
  await waitingSignals();
  if (readFileSync(file, "utf8") !== original) {
    throw new ExpectedError(`${name}: has changed meanwhile, and was left as it is; run the command again`);
  }
  writeOutputFile("stack file", file, text);
}

/** Prints the problems that prevented an edit of the stack file, and returns the exit code for a failure. */
export function fail({ name }: StackSource, problems: readonly string[]): number {
  process.stderr.write(`${renderList(`Nothing was written to ${name}`, problems).join("\n")}\n`);
  return ExitCode.failed;
}
