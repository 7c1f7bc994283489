/**
 * Reports the protections that are on by default, and that the stack file turns off. Each finding belongs to the
 * checklist item that depends on the protection, so that the compliance report doesn't attest that item.
 */
import { fail, type PolicyMetadataArgs, type StackScopedPolicy } from "../definition";
import { formatDocsPath } from "../spelling";
import { defineEnvironmentSettingsPolicy } from "./node-images";

/** @param losses What is lost without each protection, by its stack file key. */
function defineProtectionPolicy(
  metadata: Pick<PolicyMetadataArgs, "id" | "name" | "statement">,
  losses: Readonly<Record<string, string>>,
): StackScopedPolicy {
  const advise = (what: string): string =>
    `Turn on ${what}, in a change of its own (${formatDocsPath("docs/guides/protections.md")}). If it must stay off, suppress the finding.`;
  return defineEnvironmentSettingsPolicy({
    ...metadata,
    severity: "medium",
    level: "advisory",
    remediation: advise("the protection"),
    check: ({ disabledProtections }) =>
      disabledProtections
        ?.filter((key) => key in losses)
        .map((key) => fail(`${key} is turned off, so ${losses[key]}`, { stackFile: advise(key), keys: [key] })),
  });
}

export const defaultDenyEnabledPolicy = defineProtectionPolicy(
  {
    id: "INF-20",
    name: "default-deny-must-be-turned-on",
    statement: "The stack file leaves on the default deny for namespaces that are created outside the stack",
  },
  { "network.defaultDeny": "a namespace without network policies allows all traffic" },
);

export const keyReadersProtectedPolicy = defineProtectionPolicy(
  {
    id: "CRT-05",
    name: "key-protections-must-be-turned-on",
    statement: "The stack file leaves on the protections of the state and of the roles that read the CA keys",
  },
  {
    "protection.namedWriters": "other roles can change the state, the functions and the OIDC issuer unnoticed",
    "protection.functionBoundRoles": "whoever may pass a function's role to Lambda gets the CA keys unnoticed",
  },
);

export const boundariesEnabledPolicy = defineProtectionPolicy(
  {
    id: "ACC-15",
    name: "boundaries-must-be-turned-on",
    statement: "The stack file leaves on the permissions boundaries of the environment's roles and of pods' roles",
  },
  {
    "account.permissionsBoundaryArn": "the deploy role can give its roles any permission",
    "account.podBoundaryArn": "account.podPermissions doesn't limit the roles of pods",
  },
);

export const auditWritesEnabledPolicy = defineProtectionPolicy(
  {
    id: "K8S-05",
    name: "audit-of-writes-must-be-turned-on",
    statement: "The stack file leaves on the logging of what people write to Kubernetes",
  },
  { "logs.auditWrites": "the audit log has the content of writes only for RBAC objects" },
);

export const securityAlarmsEnabledPolicy = defineProtectionPolicy(
  {
    id: "MON-07",
    name: "security-alarms-must-be-turned-on",
    statement: "The stack file leaves on the alarms for admission, privileges, foreign certificates and sign-ins",
  },
  {
    "logs.admissionAlarm": "a changed admission policy or webhook raises no alarm",
    "logs.privilegeAlarms": "a new talosconfig, ClusterRoleBinding or exec in kube-system raises no alarm",
    "logs.talosHandshakes": "a foreign certificate at the Talos API raises no alarm",
    "logs.trail.signInAlarms": "sign-ins outside account.region and us-east-1 raise no alarm",
  },
);

/** Returns whether each finding of a policy is one protection that is turned off. */
export function isProtectionPolicy(name: string): boolean {
  return [
    defaultDenyEnabledPolicy,
    keyReadersProtectedPolicy,
    boundariesEnabledPolicy,
    auditWritesEnabledPolicy,
    securityAlarmsEnabledPolicy,
  ].some((policy) => policy.name === name);
}
