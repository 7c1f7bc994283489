/**
 * Checks that workers don't share the IAM role of control plane nodes, and cannot read the secret with the CA's key.
 */
import { authoritySecrets } from "../keys/authority";
import { type Check, fail, inconclusive, type Judgement, judged, PASS, stackRule } from "../rule";
import { INSTANCE, LAUNCH_TEMPLATE, ROLE } from "../stack/aws-types";
import { type NodeRole, rolesByConfig } from "../stack/cluster";
import { type ResourceView, type StackView, tagOf } from "../stack/stack";
import { at } from "../stack/value";
import { matchesWildcard } from "../stack/wildcard";
import { covers, refuses, type Statement } from "./iam";
import { statementsOfRole } from "./role-permissions";

const PROFILE = "aws:iam/instanceProfile:InstanceProfile";
const READ = "secretsmanager:GetSecretValue";
/** The AWS managed policies that allow reading every secret. */
const READ_ALL = ["AdministratorAccess", "PowerUserAccess", "SecretsManagerReadWrite"];
const SHARED = "has the IAM role of control plane nodes; give it one of its own";

export const nodeRoles = stackRule({
  id: "ACC-06",
  name: "workers-must-not-have-the-rights-of-control-planes",
  since: "0.2.0",
  statement: "Workers have an IAM role of their own, which cannot read the secret with the CA's key",
  severity: "high",
  remediation: "Give workers a role of their own, and deny it secretsmanager:GetSecretValue on every resource.",
  judge: (stack) => {
    const nodes = stack
      .ofType(INSTANCE, LAUNCH_TEMPLATE)
      .map((node) => ({ node, kind: kindOf(stack, node), role: roleOf(stack, node) }));
    const controlPlanes = new Set(nodes.filter(({ kind }) => kind === "control-plane").map(({ role }) => role));
    return nodes.flatMap(({ node: { urn }, kind, role }): readonly Judgement[] => {
      if (kind === "worker") return judged(urn, checkWorker(stack, role, controlPlanes));
      // An instance that is not a node may have any IAM role except that of the control plane nodes.
      if (kind === "control-plane" || typeof role === "string" || !controlPlanes.has(role)) return [];
      const unclear =
        "has the IAM role of control plane nodes, but neither its machine configuration nor a tag says that it is one";
      return judged(urn, [kind === "other" ? fail(SHARED) : inconclusive(unclear)]);
    });
  },
});

/** The IAM role of an instance or launch template. "unknown" also stands for a role that is not in the stack. */
type Role = ResourceView | "none" | "unknown";

function checkWorker(stack: StackView, role: Role, controlPlanes: ReadonlySet<Role>): readonly Check[] {
  if (role === "none") return [PASS];
  if (role === "unknown") return [inconclusive("its role is not known or not in the stack")];
  return [checkRoleNotShared(role, controlPlanes), reading(stack, role)];
}

function checkRoleNotShared(role: ResourceView, controlPlanes: ReadonlySet<Role>): Check {
  if (controlPlanes.has(role)) return fail(SHARED);
  if (controlPlanes.has("unknown"))
    return inconclusive("the role of a control plane is not known, and may be the same");
  return PASS;
}

/**
 * Returns whether an instance or launch template is a control plane node, a worker or something else. Its machine
 * configuration decides, and the `palisade:role` tag is used if the configuration is not known.
 */
function kindOf(stack: StackView, node: ResourceView): NodeRole | "other" | "unknown" {
  const tag = tagOf(node, "palisade:role");
  const kind = rolesByConfig(stack).get(node.urn) ?? tag;
  if (kind === "control-plane" || kind === "worker") return kind;
  return typeof tag === "string" ? "other" : "unknown";
}

/** Returns the IAM role in the instance profile of an instance or launch template. */
function roleOf(stack: StackView, node: ResourceView): Role {
  const profile = at(node.props, "iamInstanceProfile");
  if (profile === undefined || profile === "") return "none";
  const paths = typeof profile === "object" ? [["name"], ["arn"]] : [[]];
  const [found] = paths.flatMap((path) => stack.refer(node, ["iamInstanceProfile", ...path], PROFILE).resources);
  if (found === undefined) return "unknown";
  return at(found.props, "role") === undefined
    ? "none"
    : (stack.refer(found, ["role"], ROLE).resources[0] ?? "unknown");
}

/** Checks that a worker's IAM role cannot read any secret that holds the CA's key. */
function reading(stack: StackView, role: ResourceView): Check {
  const { statements, ofAws, isPartial } = statementsOfRole(stack, role);
  const secrets = authoritySecrets(stack);
  if (secrets.length === 0 || statements.some((statement) => refuses(statement, READ))) return PASS;
  const reads = secrets.some((secret) => statements.some((statement) => mayRead(statement, secret)));
  if (reads || ofAws.some((name) => READ_ALL.includes(name)))
    return fail(`its role ${role.name} may read a secret with the CA's key`);
  return isPartial ? inconclusive(`not all permissions of its role ${role.name} are known`) : PASS;
}

/**
 * Returns whether an IAM statement may allow reading a secret. Its conditions are ignored, because this policy does not
 * check which requests meet them.
 */
function mayRead(statement: Statement, secret: ResourceView): boolean {
  const { effect, resources, allResourcesBut } = statement;
  const isMeant = allResourcesBut || resources.some((pattern) => mayName(pattern, secret));
  return effect === "Allow" && covers(statement, READ) && isMeant;
}

/**
 * Returns whether a resource pattern may match the ARN of a secret. AWS adds random characters to the secret's name, so
 * it is enough that either the name or the pattern's text before its first wildcard is a prefix of the other.
 */
function mayName(pattern: string, { props }: ResourceView): boolean {
  const [, , service = "*", , , kind = "*", ...rest] = pattern.split(":");
  if (!matchesWildcard(service, "secretsmanager") || !matchesWildcard(kind, "secret")) return false;
  const [start = ""] = rest.join(":").split(/[*?]/);
  const name = at(props, "name") ?? at(props, "namePrefix");
  return typeof name !== "string" || start.startsWith(name) || name.startsWith(start);
}
