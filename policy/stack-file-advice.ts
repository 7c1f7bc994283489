/**
 * Advice on how to fix a finding in the stack file. A policy's own remediation text describes how to change a resource,
 * but users can't edit the resources that Palisade creates. So each policy that a valid stack file can fail has a
 * second text here, which names the key to change.
 */
import { POLICIES } from "./catalogue";
import { formatCliCommand, formatDocsPath } from "./spelling";
import { isFromStackFile } from "./stack/origin";

const ALARM_RECIPIENT_ADVICE =
  "Set logs.alarmEmails or the secret palisade:alarmWebhook, and leave alarms out of palisade:disabledParts.";
const BACKUP_ADVICE = `Set backups.recipients and backups.secretsRecipients (${formatDocsPath("docs/guides/backups.md")}).`;
const VPN_ADVICE = "Set access.clientVpn.samlProviderArn and access.clientVpn.accessGroupId.";
const NEW_CA_ADVICE = `Replace that CA in palisade:secretsBundle (${formatDocsPath("docs/guides/nodes.md")}).`;

const PATCH_ADVICE = `Correct the patch in talos.patches, talos.workerPatches, controlPlane.patches or workers[].patches (${formatDocsPath("docs/guides/nodes.md")}).`;

/** The policies that Palisade's machine configurations fail only because of a user's patch. */
const PATCHABLE_POLICIES = [
  "admission-must-keep-its-guards",
  "anonymous-requests-must-be-refused",
  "audit-log-must-be-kept",
  "audit-policy-must-cover-every-request",
  "authorization-must-be-by-node-and-role",
  "component-arguments-must-be-accepted",
  "control-plane-components-must-be-closed",
  "kernel-parameters-must-not-be-weakened",
  "kubelet-settings-must-be-hardened",
  "kubernetes-api-must-speak-current-tls",
  "pod-security-must-have-a-cluster-default",
  "pods-must-not-administer-the-host",
  "system-volumes-must-be-encrypted",
  "talos-roles-must-be-enforced",
  "unused-features-must-be-off",
  "workloads-must-be-isolated-from-the-host",
];

/** The advice that names the stack file key to change, by policy name. */
export const STACK_FILE_ADVICE: Readonly<Record<string, string>> = {
  ...Object.fromEntries(PATCHABLE_POLICIES.map((name) => [name, PATCH_ADVICE])),
  "authority-must-have-an-end": NEW_CA_ADVICE,
  "backups-must-be-copied-to-another-region": "Set account.backupRegions.",
  "certificate-authority-must-have-a-strong-key": NEW_CA_ADVICE,
  "certificates-must-be-watched-daily": ALARM_RECIPIENT_ADVICE,
  "credentials-must-not-be-in-plain-text": `Keep passwords out of palisade:addOns and patches. For palisade:registryLogins, use a token that can only pull, and add a suppression (${formatDocsPath("docs/guides/images.md")}).`,
  "destinations-must-be-opened-only-by-their-allow": "Give the destinations different ports in network.destinations.",
  "etcd-must-be-saved-on-a-schedule": BACKUP_ADVICE,
  "host-firewall-must-not-be-passed-by-an-overlay":
    "Set encryption.wireGuard instead of encryption.kubeSpan, with which a worker reaches etcd, kubelets and the Talos API.",
  "images-must-be-signed-by-somebody-known": "Name signers in talos.imageVerification; without internet by public key.",
  "load-balancer-must-be-protected": "List two or more zones in account.zones.",
  "log-groups-must-be-kept-long-enough": "Set logs.retentionDays to 365 or more.",
  "reads-of-the-authority-by-others-must-raise-an-alarm": ALARM_RECIPIENT_ADVICE,
  "releases-must-be-supported": `Raise kubernetes.version by one minor release at a time, and talos.version first if it needs that (${formatDocsPath("docs/guides/upgrades.md")}).`,
  "resources-must-have-required-tags": "Set the tag in palisade:tags.",
  "restores-must-be-tested-on-a-schedule": "Set both palisade:backups and logs.alarmEmails.",
  "runtime-sensor-must-be-on-every-node": "Remove addOns.falco.enabled, or install Falco or Tetragon yourself.",
  "secrets-bundle-must-be-copied-to-another-region": "Set both palisade:backups and account.backupRegions.",
  "security-events-must-raise-an-alarm": ALARM_RECIPIENT_ADVICE,
  "stateful-resources-must-be-protected-from-deletion": "Remove protection.disposable, which production may not have.",
  "volume-keys-must-not-follow-from-the-node": `Set encryption.diskKey to tpm, and run ${formatCliCommand("ami")} with --pin.`,
  "way-in-must-ask-who-comes": VPN_ADVICE,
  "way-in-must-be-narrow": VPN_ADVICE,
};

/** The stack file keys that configure a component's resources, by the component's name. */
export const STACK_FILE_KEYS_BY_PULUMI_COMPONENT: Readonly<Record<string, string>> = {
  AddOns: "palisade:addOns, palisade:applications and palisade:gitOps",
  Alarms: "palisade:logs",
  ApiLoadBalancer: "palisade:access",
  BackupAlarms: "palisade:backups",
  Backups: "palisade:backups",
  Bastion: "access.bastion",
  ClientVpn: "access.clientVpn",
  ControlPlane: "palisade:controlPlane",
  Dns: "palisade:network",
  HealthAlarms: "palisade:logs",
  InterfaceEndpoints: "network.endpoints",
  Keys: "palisade:account and palisade:protection",
  LogAlarms: "palisade:logs",
  LogGroups: "palisade:logs",
  Machines: "palisade:talos, palisade:controlPlane and palisade:workers",
  Network: "palisade:network",
  NetworkAcls: "palisade:network and palisade:access",
  Roles: "palisade:account",
  SecurityGroups: "palisade:network and palisade:access",
  Storage: "palisade:backups and palisade:protection",
  TalosAccess: "palisade:access",
  ThreatDetection: "palisade:logs",
  Trail: "palisade:logs",
  WebLoadBalancer: "palisade:applications",
  Workers: "palisade:workers and palisade:talos",
};

/**
 * Returns advice on how to fix a policy's finding by editing the stack file. The result is:
 * - undefined, if the team's own code created the resource
 * - else the policy's entry in `STACK_FILE_ADVICE`, if it has one
 * - else the policy's general remediation text, followed by the stack file keys that configure the resource's component
 * - undefined, if `STACK_FILE_KEYS_BY_PULUMI_COMPONENT` lists no keys for that component
 */
export function findStackFileAdvice(policy: string, urn: string): string | undefined {
  if (!isFromStackFile(urn)) return undefined;
  const component = /:Environment\$palisade:\w+:(\w+)/.exec(urn)?.[1] ?? "";
  const keys = STACK_FILE_KEYS_BY_PULUMI_COMPONENT[component];
  const general = POLICIES.find(({ name }) => name === policy)?.remediation;
  if (policy in STACK_FILE_ADVICE || keys === undefined || general === undefined) return STACK_FILE_ADVICE[policy];
  return `${general} The stack file configures this resource in ${keys}.`;
}
