/** Compares the effects that the change model predicts with the steps that the engine took. */
import {
  formatRegionalKmsKeyDisplayName,
  GENERATED_SECRETS_DISPLAY_NAME,
  SIGNING_KMS_KEY_DISPLAY_NAME,
} from "../../../model/change/config-snapshot";
import type { DeployedResource } from "../../../model/change/deployed";
import type { ChangeEffect } from "../../../model/change/effect";
import { isAwaitingFailover } from "../../../model/standby";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { netChanges } from "../../rigs/engine/operations";
import { isHeldBack } from "./engine-run";

/** What the model has steps for. */
const WITH_STEPS =
  /(?:instance:Instance|group:Group|loadBalancer:LoadBalancer|logGroup:LogGroup|s3\/bucket:Bucket|kms\/key:Key)::|talos:Secrets\$/;

const REPOSITORY_NAMESPACE = /v1:Namespace::add-ons-repository-/;
const NAT = /(?:natGateway:NatGateway|eip:Eip)::/;

/** By the end of a URN: what an effect must say if the engine deletes or replaces the resource. */
const ANNOUNCED: readonly (readonly [urn: RegExp, text: RegExp])[] = [
  [REPOSITORY_NAMESPACE, /deletes the namespace/],
  [/v1:Namespace::add-ons-gateway-/, /gateway's namespace/],
  [/detector:Detector::/, /GuardDuty's findings/],
  [NAT, /NAT gateway|off the internet/],
  [/ec2clientvpn\/endpoint:Endpoint::/, /replaces the Client VPN endpoint|ends access through the Client VPN/],
  [/vpcAttachment:VpcAttachment::/, /ends the connections through the (?:old )?transit gateway/],
  [/vpcEndpoint:VpcEndpoint::/, /no longer limits calls/],
  [/trail:Trail::/, /another trail/],
  [
    /record:Record::/,
    /DNS record|old domain|closes all applications|reach the gateway's applications|second gateway's names/,
  ],
  [/zone:Zone::/, /private hosted zone/],
  [/subnet:Subnet::.*database/, /database subnet/],
  [/StorageClass::/, /stops attaching volumes/],
  [/Release::.*(?:falco|metrics-server)/, /threat detection|HorizontalPodAutoscalers/],
];

/** Types that hold no data and serve nothing by themselves: rules, wiring, and what is written again from the plan. */
const HARMLESS = new RegExp(
  [
    "^palisade:",
    "^aws:(?:iam|lambda|ssm|sns|vpc|dlm)/",
    "^aws:cloudwatch/(?:dashboard|event|metricAlarm|logMetricFilter|logStream)",
    "^aws:ec2/(?:networkAcl|networkInterface|route|securityGroup|subnet|launchTemplate|internetGateway)",
    "^aws:ec2clientvpn/(?:authorizationRule|networkAssociation)",
    "^aws:lb/(?:listener|targetGroup)",
    "^aws:s3/bucket[A-Z](?!bject(?:v2)?:)",
    "^aws:(?:autoscaling/lifecycleHook|kms/alias|secretsmanager/secret(?:Policy|Version))",
    "^kubernetes:(?!.*:(?:PersistentVolume|Secret$|CustomResourceDefinition|StorageClass))",
  ].join("|"),
);
/** The stored configuration of a control plane node that is removed. */
const MACHINE_CONFIG = /secret:Secret::node-secrets-machine-config-/;

function readName(urn: string): string {
  return urn.slice(urn.lastIndexOf("::") + 2);
}

function nameResource(urn: string, inputs: Readonly<Record<string, string>>): string {
  if (urn.includes("talos:Secrets$")) return GENERATED_SECRETS_DISPLAY_NAME;
  if (urn.includes("TalosAccess$aws:kms")) return SIGNING_KMS_KEY_DISPLAY_NAME;
  if (/:(?:Instance|Group)::/.test(urn)) return readName(urn);
  const copies = urn.includes("BackupReplica") ? "backups" : "volume snapshots";
  return inputs["bucket"] ?? inputs["name"] ?? formatRegionalKmsKeyDisplayName(copies, String(inputs["region"]));
}

/** In the model's words, such as "replaced control-plane-a". */
function listEngineSteps({ log, printed }: EngineRun, state: readonly DeployedResource[]): readonly string[] {
  const lost = netChanges(log.steps).flatMap(({ urn, change }) => {
    if (!WITH_STEPS.test(urn) || change === "create" || change === "update") return [];
    const inputs = state.find((one) => one.urn === urn)?.inputs as Readonly<Record<string, string>>;
    const name = nameResource(urn, inputs);
    // The model goes by the names in AWS.
    const asked = log.asked.find((one) => one.urn === urn);
    const isGone = change === "delete" || asked?.inputs["name"] !== inputs["name"];
    return [`${isGone ? "removed" : /:Group::/.test(urn) ? "recreated" : "replaced"} ${name}`];
  });
  const updated = log.steps.flatMap(({ kind, type, urn, diffs = [] }) => {
    if (kind !== "update") return [];
    if (type.endsWith(":Instance") && diffs.includes("instanceType")) return [`restarted ${readName(urn)}`];
    // A new version of its launch template starts a group's instance refresh.
    const isNewVersion = type.endsWith(":LaunchTemplate") && diffs.some((input) => input !== "tags");
    return isNewVersion ? [`replaced ${readName(urn)}`] : [];
  });
  const rebooted = printed.includes("applying the machine configuration") ? ["restarted control-plane-a"] : [];
  return [...lost, ...updated, ...rebooted];
}

function compareSteps(effects: readonly ChangeEffect[], run: EngineRun, state: readonly DeployedResource[]): string[] {
  // A failed run deletes nothing.
  const skipped = run.succeeded ? ["deferred"] : ["deferred", "removed"];
  const steps = effects.flatMap(({ steps = [] }) => steps).filter(({ action }) => !skipped.includes(action));
  const predicted = new Set(steps.map(({ action, name }) => `${action} ${name}`));
  const taken = new Set(listEngineSteps(run, state));
  // The model sees only the ciphertext of a secret, and says on what the replacement depends.
  const mayRefresh = effects.some(({ text }) => /^replaces the workers(?:, unless| if) /.test(text));
  const unexpected = [...taken].filter(
    (step) => !predicted.has(step) && !(mayRefresh && /^replaced workers/.test(step)),
  );
  return [
    ...[...predicted].filter((step) => !taken.has(step)).map((step) => `only predicted: ${step}`),
    ...unexpected.map((step) => `not predicted: ${step}`),
  ];
}

function listUnannounced(effects: readonly ChangeEffect[], { log }: EngineRun): readonly string[] {
  const changes = netChanges(log.steps);
  // A zone's own NAT gateway goes with the zone. One that moves changes the address of the other zones too.
  const losesZonalNat =
    effects.some(({ text }) => text.includes("what the environment has in a zone")) &&
    changes.every(({ urn, change }) => !NAT.test(urn) || change === "delete" || change === "update");
  return changes.flatMap(({ urn, change }) => {
    if (change === "create" || change === "update" || WITH_STEPS.test(urn) || MACHINE_CONFIG.test(urn)) return [];
    if (losesZonalNat && NAT.test(urn)) return [];
    const type = log.steps.find((step) => step.urn === urn)?.type ?? "";
    const [, sentence] = ANNOUNCED.find(([pattern]) => pattern.test(urn)) ?? [];
    const isFine = sentence === undefined ? HARMLESS.test(type) : effects.some(({ text }) => sentence.test(text));
    return isFine ? [] : [`not predicted: ${change} ${type} ${readName(urn)}`];
  });
}

/** A namespace's deletion has no step in the model. */
function listKeptNamespaces(effects: readonly ChangeEffect[], { log }: EngineRun): readonly string[] {
  const predicted = effects.filter(({ text }) => text.startsWith("deletes the namespace")).length;
  const deleted = log.changes.filter(({ kind, urn }) => kind === "delete" && REPOSITORY_NAMESPACE.test(urn)).length;
  return predicted > deleted ? ["only predicted: the deletion of a namespace"] : [];
}

function compareRejections(keys: readonly string[], run: EngineRun, isUpdate: boolean): readonly string[] {
  if (run.succeeded) return [`only predicted: the rejection of ${keys.join(", ")}`];
  // `up` checks in stages, and ends at the first one that finds something.
  const named = [...run.log.errors.join("\n").matchAll(/palisade:([\w.]+): /g)].map(([, key = ""]) => key);
  // The two keys of `keys` are one stage for the cluster, and are rejected together.
  const isPredicted = (key: string): boolean =>
    // The program sees only the empty state, and not which key has led to it.
    (key === "account.backend" && keys.includes("account.stateBucket")) ||
    keys.some((one) => one === key || (key === "keys" && one.startsWith("keys.")));
  const changes = isUpdate ? run.log.changes.filter(({ type }) => !type.startsWith("pulumi:")) : [];
  return [
    ...(named.length === 0 ? [`failed without a rejection: ${run.log.errors.join("\n")}`] : []),
    ...named.filter((key) => !isPredicted(key)).map((key) => `not predicted: the rejection of ${key}`),
    ...changes.map(({ kind, urn }) => `before the rejection: ${kind} ${readName(urn)}`),
  ];
}

export function listRejectedKeys(effects: readonly ChangeEffect[]): readonly string[] {
  return effects.flatMap(({ kind, key = "" }) => (kind === "rejected" ? [key] : []));
}

/** `state`: before the run. */
export function listDisagreements(
  effects: readonly ChangeEffect[],
  run: EngineRun,
  state: readonly DeployedResource[],
  isUpdate: boolean,
): readonly string[] {
  const rejected = listRejectedKeys(effects);
  if (rejected.length > 0) return compareRejections(rejected, run, isUpdate);
  const isDeferred = effects.some(({ steps = [] }) => steps.some(({ action }) => action === "deferred"));
  if (!run.succeeded && !(isDeferred && isHeldBack(run)) && !isAwaitingFailover("prod", run.log.errors))
    return [`not predicted: a failure: ${run.log.errors.join("\n") || run.printed}`];
  return [
    ...(run.printed.includes("is not compared with what is deployed") ? ["the program could not read the state"] : []),
    ...compareSteps(effects, run, state),
    ...listUnannounced(effects, run),
    ...listKeptNamespaces(effects, run),
    ...effects.filter(({ causes }) => causes.length === 0).map(({ text }) => `no changed key declares: ${text}`),
  ];
}
