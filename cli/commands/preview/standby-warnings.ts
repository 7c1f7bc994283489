/** What a failover to a standby would lack. The warnings name places and never quote an input, which may be a secret. */
import { readText } from "../../../config/read/json-text";
import { NAMESPACE } from "../../../config/read/namespace";
import { renderBelow } from "../../../config/read/secret-text";
import type { StackFile } from "../../../config/read/stack-file";
import { listMissingSecrets, readPrimaryFile } from "../../../config/read/standby-secrets";
import { visible } from "../../../config/read/visible-text";
import { type EcrSource, listEcrSources } from "../../../config/schema/ecr";
import type { StackConfig } from "../../../config/schema/schema";
import { hasMutations } from "../../../model/kubernetes/admission";
import { planRedirections } from "../../../model/standby";
import { attempt } from "../../../pki/attempt";
import {
  HELM_RELEASE,
  type KubernetesObject,
  kubernetesObjects,
  podOf,
} from "../../../policy/kubernetes/kubernetes-objects";
import { isFromStackFile } from "../../../policy/stack/origin";
import type { ResourceView } from "../../../policy/stack/stack";
import { at, isSet } from "../../../policy/stack/value";
import { type State, stackOf } from "../../evaluate/judge";
import { inputsView } from "../../evaluate/state-view";
import type { Verdict } from "../../evaluate/verdict";
import { STANDBY_PREFIX } from "../../evaluate/warnings";
import { checkedEnvironment, type LoadedEnvironment } from "../../lib/environment";
import { PROJECT_FOLDER } from "../../lib/root";
import { describeMissingCopies } from "../../lib/standby-copies";
import { isStore, shortenType } from "../gate/resource-types";

interface Standby {
  readonly config: StackConfig;
  readonly stackFile: StackFile;
  /** Undefined if its stack file is missing or invalid. */
  readonly primary: LoadedEnvironment | undefined;
  /** The primary's region. Undefined if it is the standby's own. */
  readonly oldRegion: string | undefined;
  /** The program's own resources, with their inputs. */
  readonly resources: readonly ResourceView[];
  /** Its Kubernetes objects, including those of rendered charts. */
  readonly objects: readonly KubernetesObject[];
  /** The images of its pods that are in ECR, and the ECR sources of `applications.images`. */
  readonly images: readonly EcrSource[];
  readonly sources: readonly EcrSource[];
  /** The prefixes of the images that admission redirects. */
  readonly redirected: readonly string[];
}

type Check = (standby: Standby) => readonly string[];

/** These checks hold after a failover too. */
const DEPENDENCIES: readonly Check[] = [checkImageRegions, checkRegionNames];
const PREPARATIONS: readonly Check[] = [
  checkPrimary,
  checkReplicatedImages,
  checkGlobalNames,
  checkEmptyStores,
  checkGeneratedValues,
  checkGeneratedNames,
  checkJobs,
  checkClusterComponents,
  describeUnseen,
];

/** Returns the verdict unchanged for an environment that is no standby. */
export function addStandbyWarnings(verdict: Verdict, { config, stackFile }: LoadedEnvironment, state: State): Verdict {
  if (config.standby === undefined) return verdict;
  const { region, stage } = config.standby;
  const primaryFile = readPrimaryFile(stackFile, PROJECT_FOLDER);
  const primary = primaryFile && attempt(() => checkedEnvironment(primaryFile));
  const objects = kubernetesObjects(stackOf(state)).objects.filter(({ resource }) => !isFromStackFile(resource.urn));
  // Until the failover, manifests in Git and in backups name the primary's sources, which the standby may not allow.
  const ofPrimary = stage === "active" ? [] : (primary?.config.applications.images ?? []);
  const references = objects
    .flatMap((object) => podOf(object)?.containers ?? [])
    .map(({ value }) => at(value, "image"))
    .filter((image) => typeof image === "string");
  const repositories = references.map((image) => image.replace(/(?::[^/@]*)?(?:@.*)?$/, ""));
  const standby: Standby = {
    config,
    stackFile,
    primary,
    objects,
    oldRegion: region === config.account.region ? undefined : region,
    resources: state.deployment.resources
      .filter((resource) => !isFromStackFile(resource.urn) && !("external" in resource && resource.external === true))
      .map(inputsView)
      .filter(({ isComponent, type }) => isComponent !== true || type.startsWith("kubernetes:")),
    images: listEcrSources(repositories, config.registryMirrors),
    sources: listEcrSources([...config.applications.images, ...ofPrimary], config.registryMirrors),
    redirected: hasMutations(config) ? planRedirections(config).images.map(({ from }) => from) : [],
  };
  const checks = stage === "active" ? DEPENDENCIES : [...DEPENDENCIES, ...PREPARATIONS];
  const warnings = checks.flatMap((check) => check(standby)).map((text) => visible(STANDBY_PREFIX + text));
  return { ...verdict, warnings: [...verdict.warnings, ...warnings] };
}

/** Returns no warning without names. */
function warnOf(subject: string, names: readonly string[], advice: string): readonly string[] {
  return names.length === 0 ? [] : [`${subject}: ${[...new Set(names)].sort().join(", ")}. ${advice}`];
}

function nameResource({ type, name }: ResourceView): string {
  return `${name} (${shortenType(type.replace(/^(\w+):index\/\w+/, "$1"))})`;
}

/** Whether the admission policy of a standby replaces the beginning of this image in each pod. */
function isRewritten({ redirected }: Standby, image: string): boolean {
  return redirected.some((prefix) => image.startsWith(prefix));
}

function nameImage({ host, prefix }: EcrSource): string {
  return `${host}/${prefix}`;
}

/** Returns the images of the program's pods, and the allowed sources that none of them stands for. */
function listImages({ images, sources }: Standby): readonly EcrSource[] {
  const isUsed = (source: EcrSource): boolean =>
    images.some(({ account, prefix }) => account === source.account && prefix.startsWith(source.prefix));
  return [...images, ...sources.filter((one) => !isUsed(one)).map((one) => ({ ...one, prefix: `${one.prefix}*` }))];
}

function checkImageRegions(standby: Standby): readonly string[] {
  const { config, oldRegion } = standby;
  const stuck = listImages(standby).filter((one) => one.region === oldRegion && !isRewritten(standby, nameImage(one)));
  const why = hasMutations(config)
    ? "images are redirected only if applications.images has both registries"
    : "images are redirected only from Kubernetes 1.36 on";
  return warnOf(
    `Pulled from ${oldRegion}`,
    stuck.map(nameImage),
    `Name replicas in ${config.account.region}, because ${why}.`,
  );
}

function checkReplicatedImages(standby: Standby): readonly string[] {
  const { config, oldRegion } = standby;
  const { region } = config.account;
  if (oldRegion === undefined) return [];
  const local = listImages(standby).filter(
    (image) => image.region === region || isRewritten(standby, nameImage(image)),
  );
  return warnOf(
    `Must be in the ECR of ${region}`,
    local.map(({ prefix }) => prefix),
    "Check that the primary replicates these repositories. ECR copies only images that are pushed afterwards.",
  );
}

/** These keys name the primary's region on purpose. */
const NAMES_PRIMARY = /^palisade:(?:standby|applications\.images|talos\.imageVerification)\b/;

function checkRegionNames(standby: Standby): readonly string[] {
  const { oldRegion, resources, stackFile } = standby;
  if (oldRegion === undefined) return [];
  const findPaths = (
    value: unknown,
    mayBeImage: boolean,
    path: readonly PropertyKey[] = [],
  ): (readonly PropertyKey[])[] => {
    if (typeof value === "string") {
      const isImage = mayBeImage && isRewritten(standby, value);
      // checkImageRegions reports the images of containers.
      const isReported = mayBeImage && path.at(-1) === "image" && /[cC]ontainers$/.test(String(path.at(-3)));
      return value.includes(oldRegion) && !isImage && !isReported ? [path] : [];
    }
    if (typeof value !== "object" || value === null) return [];
    const entries = Array.isArray(value) ? [...value.entries()] : Object.entries(value);
    return entries.flatMap(([step, child]) => findPaths(child, mayBeImage, [...path, step]));
  };
  const keys = Object.entries(stackFile.values).flatMap(([key, text]) => {
    const read = readText(text);
    const paths = findPaths("value" in read ? read.value : text, !key.startsWith(`${NAMESPACE}:`));
    return paths.map((path) => renderBelow(key, path)).filter((place) => !NAMES_PRIMARY.test(place));
  });
  const inputs = resources.flatMap((resource) =>
    findPaths(resource.props, resource.type.startsWith("kubernetes:")).map(
      ([input]) => `${String(input)} of ${nameResource(resource)}`,
    ),
  );
  return warnOf(
    `Names ${oldRegion}`,
    [...keys, ...inputs],
    "What it refers to is unavailable while that region is down.",
  );
}

/** A standby that differs in one of these may not run what the primary runs. */
const COMPARED: Readonly<Record<string, (config: StackConfig) => unknown>> = {
  "kubernetes.version": ({ kubernetes }) => kubernetes.version,
  "the pools of workers": ({ workers }) => workers.map(({ name, labels, taints }) => [name, labels, taints]),
  "gitOps.repositories": ({ gitOps }) =>
    gitOps.repositories.map(({ url: _, postBuild: __, ...repository }) => repository),
  "applications.domain": ({ applications }) => applications.domain,
  "the names of network.destinations": ({ network }) => network.destinations?.map(({ name }) => name),
};

function checkPrimary({ config, primary, stackFile }: Standby): readonly string[] {
  const name = config.standby?.of;
  if (name === undefined) return [];
  if (primary === undefined) return [`Pulumi.${name}.yaml is missing or invalid, and a failover reads it. Restore it.`];
  const differences = Object.entries(COMPARED).filter(
    ([, read]) => JSON.stringify(read(config)) !== JSON.stringify(read(primary.config)),
  );
  return [
    ...[describeMissingCopies(primary.config, config.account.region) ?? []].flat(),
    ...warnOf(
      `Differs from ${name}`,
      differences.map(([key]) => key),
      "Change both stack files together.",
    ),
    ...warnOf(
      `Secrets that only ${name} has`,
      listMissingSecrets(stackFile, primary.stackFile),
      "Set them with pulumi config set --secret, after bootstrap.",
    ),
  ];
}

/** The input with a name that is unique across regions, by type. */
const GLOBAL_NAMES: Readonly<Record<string, string>> = {
  "iam:InstanceProfile": "name",
  "iam:Policy": "name",
  "iam:Role": "name",
  "s3:Bucket": "bucket",
  "s3:BucketV2": "bucket",
};

/**
 * A process can run the program only once, so the primary's resources are unknown here. A name is taken to be the same
 * unless it contains something that differs between the two stacks.
 */
function checkGlobalNames({ config, oldRegion, primary, resources, stackFile }: Standby): readonly string[] {
  const { environment, account } = config;
  const isSameAccount = (primary?.config.account.id ?? account.id) === account.id;
  const differing = [
    environment,
    ...(oldRegion === undefined ? [] : [account.region, ...account.backupRegions]),
    ...(isSameAccount ? [] : [account.id]),
    ...Object.entries(stackFile.values).flatMap(([key, value]) =>
      primary === undefined || value === "" || value === primary.stackFile.values[key] ? [] : [value],
    ),
  ];
  const taken = resources.filter(({ type, props }) => {
    const name = props[GLOBAL_NAMES[shortenType(type)] ?? ""];
    const isShared = isSameAccount || type.startsWith("aws:s3/");
    return isShared && typeof name === "string" && !differing.some((part) => name.includes(part));
  });
  return warnOf(
    "Has the primary's global name",
    taken.map(nameResource),
    "It can't be created twice: put the region or the stack into the name.",
  );
}

/** Inputs with which the AWS provider fills a new store from a backup or from another store. */
const SOURCES = [
  ...["backupId", "globalClusterIdentifier", "globalReplicationGroupId", "importTable", "replicateSourceDb"],
  ...["replicationSourceIdentifier", "restoreBackupArn", "restoreSourceName", "restoreSourceTableArn"],
  ...["restoreToPointInTime", "s3Import", "snapshotArn", "snapshotArns", "snapshotArnsToRestore", "snapshotId"],
  ...["snapshotIdentifier", "snapshotName"],
];
/** Nothing reads old logs, and the program gives a parameter its value. */
const NEEDS_NO_DATA = ["cloudwatch:LogGroup", "ssm:Parameter"];

/** A failover restores what is in Kubernetes, so only AWS resources count. */
function checkEmptyStores({ resources }: Standby): readonly string[] {
  const empty = resources.filter(
    ({ type, urn, props }) =>
      type.startsWith("aws:") &&
      isStore(urn) &&
      !NEEDS_NO_DATA.includes(shortenType(type)) &&
      !SOURCES.some((input) => isSet(props[input])),
  );
  return warnOf(
    "Would be new and empty",
    empty.map(nameResource),
    "Replicate the data from the primary's program, and use the replica here.",
  );
}

function checkGeneratedValues({ resources }: Standby): readonly string[] {
  return warnOf(
    "Would be generated again",
    resources.filter(({ type }) => /^random:|^tls:index\/privateKey:/.test(type)).map(nameResource),
    "Restored data still has the primary's passwords and keys: set such a value as a secret in both stacks.",
  );
}

/** The names of these decide which PVC a pod gets. */
const NAMES_VOLUMES = ["core:Namespace", "core:PersistentVolumeClaim", "apps:StatefulSet"];

function checkGeneratedNames({ resources }: Standby): readonly string[] {
  const unnamed = resources.filter(({ type, props }) =>
    type === HELM_RELEASE
      ? !isSet(props["name"])
      : NAMES_VOLUMES.includes(shortenType(type)) && !isSet(at(props, "metadata", "name")),
  );
  return warnOf(
    "Would get another random suffix",
    unnamed.map(nameResource),
    "Its pods would start on empty volumes: give it the name that it has in the primary.",
  );
}

function checkJobs({ objects }: Standby): readonly string[] {
  const jobs = objects.filter(({ apiVersion, kind }) => apiVersion === "batch/v1" && kind === "Job");
  return warnOf(
    "Would run again",
    jobs.map(({ namespace, name, resource }) =>
      typeof namespace === "string" && typeof name === "string" ? `Job ${namespace}/${name}` : nameResource(resource),
    ),
    "The standby installs everything anew, so check that each is safe on restored data.",
  );
}

/** The Kubernetes provider implements these components itself, and fails without a cluster (provider_construct.go). */
const NEEDS_CLUSTER = /^kubernetes:(?:helm\.sh\/v4|yaml\/v2|kustomize\/v2):/;

function checkClusterComponents({ resources }: Standby): readonly string[] {
  return warnOf(
    "Can't be previewed before the cluster exists",
    resources.filter(({ type }) => NEEDS_CLUSTER.test(type)).map(nameResource),
    "The first up would fail: create it only if palisade:standby.stage is not waiting.",
  );
}

function describeUnseen({ config }: Standby): readonly string[] {
  const repositories = config.gitOps.repositories.map(({ namespace }) => namespace).join(", ");
  const flux = repositories === "" ? "" : `Flux's repositories (${repositories}), `;
  return [`Not checked: ${flux}objects that were deployed by hand, the values of secrets, and whether replicas exist.`];
}
