/** Who may do what in the Talos API: roles are enforced, and each client configuration of the stack has one. */

import { parseCertificate } from "../keys/certificates";
import { mustBe, truth } from "../machine-config/machine-config";
import { machineRule } from "../machine-config/machine-config-judgement";
import { type Check, fail, inconclusive, type Judgement, judged, must, stackRule } from "../rule";
import { clusterOf } from "../stack/cluster";
import type { ResourceView } from "../stack/stack";
import { at, isObject, listStrings } from "../stack/value";
import { yamlDocuments } from "../stack/yaml-documents";

const ADMIN = "os:admin";

/** Talos 1.13 ignores the field and always enforces roles. Older releases obey it, and somebody who switches it off means it. */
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

/** People's own talosconfigs come from a command and last a day. No stack has them. */
export const talosconfigs = stackRule({
  id: "ACC-02",
  name: "talosconfigs-must-have-one-role",
  since: "0.2.0",
  statement: `Each talosconfig of the stack has one role, and no shared one has ${ADMIN}`,
  severity: "high",
  remediation: "Let users create their own talosconfig; give a program one whose certificate has one role.",
  judge: (stack) => stack.resources.flatMap((resource) => judgeTexts(resource, resource === clusterOf(stack))),
});

function checkRoles(roles: readonly string[] | undefined, what: string, isAdmin: string): Check {
  if (roles === undefined) return inconclusive(`the roles of ${what} are not known`);
  if (roles.length !== 1) return fail(`${what} must have one role`);
  return must(roles[0] !== ADMIN, isAdmin);
}

/** `isCluster`: a cluster whose stack holds no talosconfig is as it should be. */
function judgeTexts({ urn, type, props }: ResourceView, isCluster: boolean): readonly Judgement[] {
  const checks = Object.entries(props).flatMap(([name, value]) => {
    const shared = `${name} holds a talosconfig with the role ${ADMIN}, which everybody who reads it shares`;
    const found = listStrings(value).flatMap(talosconfigRoles);
    const certificate = type.startsWith("talos:") ? at(value, "clientCertificate") : undefined;
    return [
      ...found.map((roles) => checkRoles(roles, `the talosconfig in ${name}`, shared)),
      // The Talos provider configures nodes, and only an administrator can.
      ...(typeof certificate === "string" && rolesOf(certificate)?.length !== 1
        ? [fail(`the certificate in ${name} must have one role`)]
        : []),
    ];
  });
  return checks.length === 0 && !isCluster ? [] : judged(urn, checks);
}

/** Roles of each context of a talosconfig; nothing for any other text. A kubeconfig has a list of contexts, and no `crt`. */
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

/** Organizations of a certificate, in PEM or in base64 of it; undefined where it cannot be read. */
function rolesOf(certificate: string): readonly string[] | undefined {
  const isClear = certificate.includes("-----BEGIN");
  const subject = parseCertificate(isClear ? certificate : Buffer.from(certificate, "base64"))?.subject;
  // Go writes several as one part of the name, which OpenSSL prints on one line.
  return subject?.split(/\n| \+ /).flatMap((line) => (line.startsWith("O=") ? [line.slice(2)] : []));
}
