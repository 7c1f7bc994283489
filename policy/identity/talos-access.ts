/** Checks that the Talos API enforces roles, and that each talosconfig in the stack has exactly one role. */

import { parseCertificate } from "../keys/certificates";
import { mustBe, truth } from "../machine-config/machine-config";
import { machineRule } from "../machine-config/machine-config-judgement";
import { type Check, fail, inconclusive, type Judgement, judged, must, stackRule } from "../rule";
import { clusterOf } from "../stack/cluster";
import type { ResourceView } from "../stack/stack";
import { at, isObject, listStrings } from "../stack/value";
import { yamlDocuments } from "../stack/yaml-documents";

const ADMIN = "os:admin";

/**
 * Requires that no machine configuration turns off RBAC in the Talos API. Talos 1.13 ignores the field and always
 * enforces roles, but older releases obey it, and setting it to false shows the intent to turn them off.
 */
export const talosRoles = machineRule({
  id: "ACC-01",
  name: "talos-roles-must-be-enforced",
  since: "0.2.0",
  statement: "The Talos API enforces roles",
  severity: "high",
  remediation: "Remove machine.features.rbac, or set it to true.",
  check: (config) => [
    mustBe(config.main("machine", "features", "rbac"), "true", (value) => (truth(value) ?? true) === true),
  ],
});

/**
 * Requires each talosconfig in the stack to have one role, which is not os:admin. Users' own talosconfigs are never in
 * a stack: a command issues them, and they last a day.
 */
export const talosconfigs = stackRule({
  id: "ACC-02",
  name: "talosconfigs-must-have-one-role",
  since: "0.2.0",
  statement: `Each talosconfig of the stack has one role, and no shared one has ${ADMIN}`,
  severity: "high",
  remediation: "Let users create their own talosconfig; give a program one whose certificate has one role.",
  judge: (stack) => stack.resources.flatMap((resource) => judgeTexts(resource, resource === clusterOf(stack))),
});

/** Checks that a talosconfig has exactly one role, and that this is not the administrator role. */
function checkRoles(roles: readonly string[] | undefined, what: string, isAdmin: string): Check {
  if (roles === undefined) return inconclusive(`the roles of ${what} are not known`);
  if (roles.length !== 1) return fail(`${what} must have one role`);
  return must(roles[0] !== ADMIN, isAdmin);
}

/**
 * Evaluates the talosconfigs and Talos client certificates in a resource's properties. A resource without any gets no
 * result, except the cluster (`isCluster`), which passes because a stack needs no talosconfig.
 */
function judgeTexts({ urn, type, props }: ResourceView, isCluster: boolean): readonly Judgement[] {
  const checks = Object.entries(props).flatMap(([name, value]) => {
    const shared = `${name} holds a talosconfig with the role ${ADMIN}, which everybody who reads it shares`;
    const found = listStrings(value).flatMap(talosconfigRoles);
    const certificate = type.startsWith("talos:") ? at(value, "clientCertificate") : undefined;
    return [
      ...found.map((roles) => checkRoles(roles, `the talosconfig in ${name}`, shared)),
      // The Talos provider's own certificate may have the administrator role, which it needs to configure nodes.
      ...(typeof certificate === "string" && rolesOf(certificate)?.length !== 1
        ? [fail(`the certificate in ${name} must have one role`)]
        : []),
    ];
  });
  return checks.length === 0 && !isCluster ? [] : judged(urn, checks);
}

/**
 * Returns the roles of each context in a talosconfig, or an empty list for any other text. A kubeconfig is not mistaken
 * for one, because its contexts are a list and have no `crt`.
 */
function talosconfigRoles(text: string): readonly (readonly string[] | undefined)[] {
  if (!/^[ {"]*contexts"?:/m.test(text) || !text.includes("crt")) return [];
  const read = yamlDocuments(text);
  const [document] = "documents" in read ? read.documents : [];
  const contexts = isObject(document) ? document["contexts"] : undefined;
  return (isObject(contexts) ? Object.values(contexts) : []).flatMap((context) => {
    const crt = at(context, "crt");
    return typeof crt === "string" && crt !== "" ? [rolesOf(crt)] : [];
  });
}

/**
 * Returns the Talos roles of a client certificate, which are the organizations in its subject. The certificate is PEM
 * or base64-encoded PEM. Returns undefined if it cannot be parsed.
 */
function rolesOf(certificate: string): readonly string[] | undefined {
  const isClear = certificate.includes("-----BEGIN");
  const subject = parseCertificate(isClear ? certificate : Buffer.from(certificate, "base64"))?.subject;
  // The subject is also split at " + ", because Go writes several organizations as one part of the name, which OpenSSL
  // prints on one line.
  return subject?.split(/\n| \+ /).flatMap((line) => (line.startsWith("O=") ? [line.slice(2)] : []));
}
