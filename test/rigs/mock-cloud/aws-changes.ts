/** How the AWS provider reacts to changed inputs, for the simulated provider's Diff: the measured tables, and the cases that depend on values. */

import { getInstanceArchitecture } from "../../../config/schema/instance-type";
import type { PropertyMap, PropertyValue } from "../../../model/state";
import { CHANGES_FILE, MEASURE_CHANGES, REPLACED_BY, UPDATED_BY } from "./aws-change-tables";

export { REPLACED_BY, UPDATED_BY };

/** Inputs of the last run and of this one, with secrets in plain text. */
export interface Change {
  readonly olds: PropertyMap;
  readonly news: PropertyMap;
}

/** Takes the old value, the new value, and all new inputs. */
type Condition = (old: PropertyValue | undefined, now: PropertyValue | undefined, news: PropertyMap) => boolean;

/** EC2 can change the value of a rule's peer, but not its kind (address, prefix list or group). */
const appearsOrGoes: Condition = (old, now) => (old === undefined) !== (now === undefined);

/** The provider updates a network load balancer only if it gets more subnets. An unknown list may have fewer. */
const doesNotGrow: Condition = (old, now) => !Array.isArray(old) || !Array.isArray(now) || now.length <= old.length;

const changesArchitecture: Condition = (old, now) =>
  getInstanceArchitecture(String(old)) !== getInstanceArchitecture(String(now));

/** A network load balancer has to be replaced to get its first security group or to lose its last one. */
const emptyOrNot: Condition = (old, now) =>
  !Array.isArray(old) || !Array.isArray(now) || (old.length === 0) !== (now.length === 0);

const RULE_PEERS = {
  cidrIpv4: appearsOrGoes,
  prefixListId: appearsOrGoes,
  referencedSecurityGroupId: appearsOrGoes,
};

/** Inputs that replace the resource for some changes, and update it in place for others. */
export const SOMETIMES: Readonly<Record<string, Readonly<Record<string, Condition>>>> = {
  "aws:ec2/instance:Instance": {
    instanceType: changesArchitecture,
    userDataBase64: (_old, _now, news) => news["userDataReplaceOnChange"] === true,
  },
  "aws:ec2/vpcEndpoint:VpcEndpoint": {
    privateDnsEnabled: (_old, _now, news) => news["vpcEndpointType"] !== "Interface",
  },
  "aws:lambda/invocation:Invocation": {
    input: (_old, _now, news) => (news["lifecycleScope"] ?? "CREATE_ONLY") === "CREATE_ONLY",
  },
  "aws:lb/loadBalancer:LoadBalancer": { subnets: doesNotGrow, securityGroups: emptyOrNot },
  "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule": RULE_PEERS,
  "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule": RULE_PEERS,
};

/**
 * Returns the changed inputs that replace the resource. Paths are written as the engine writes them: "tags.Name", "rules[0].id", 'tags["a:b"]'. If an
 * object changed as a whole, all its inputs count as changed. Without `change`, an input that only sometimes replaces counts as replacing.
 *
 * If an input is removed that AWS fills in by itself (the provider's "optional and computed", such as a subnet's zone), a real plan shows no change.
 * Here it counts like any other change.
 *
 * @throws Error for a type or an input that was not measured.
 */
export function replacingInputs(type: string, changed: readonly string[], change?: Change): readonly string[] {
  const [replaced, updated] = [REPLACED_BY[type], UPDATED_BY[type]];
  if (replaced === undefined || updated === undefined) {
    throw new Error(`${CHANGES_FILE}: it is not known which inputs replace ${type}; run ${MEASURE_CHANGES}`);
  }
  const sometimes = SOMETIMES[type] ?? {};
  return changed.filter((spelled) => {
    const path = plain(spelled);
    if (path === "region") return true;
    const input = top(path);
    const condition = sometimes[input];
    if (condition !== undefined) {
      return change === undefined || condition(change.olds[input], change.news[input], change.news);
    }
    if (replaced.some((entry) => within(path, entry) || within(entry, path))) return true;
    if (updated.some((entry) => within(path, entry))) return false;
    throw new Error(
      `${CHANGES_FILE}: it is not known what a change of ${path} does to ${type}; run ${MEASURE_CHANGES}`,
    );
  });
}

/** Outputs that an update changes, so that its preview doesn't know them. */
interface NewOutputs {
  readonly outputs: readonly string[];
  /** Inputs whose change affects the outputs. With `except`: all inputs but these. */
  readonly by: readonly string[] | { readonly except: readonly string[] };
}

/** Measured together with the tables. In the preview of an update all other outputs keep their value. */
export const COMPUTED_ON_CHANGE: Readonly<Record<string, NewOutputs>> = {
  "aws:ec2/instance:Instance": {
    outputs: ["publicDns", "publicIp"],
    by: ["instanceType", "userDataBase64"],
  },
  // Tags too, although they create no new version: the preview shows a change that doesn't happen.
  "aws:ec2/launchTemplate:LaunchTemplate": {
    outputs: ["defaultVersion", "latestVersion"],
    by: { except: ["description", "updateDefaultVersion"] },
  },
  "aws:lb/loadBalancer:LoadBalancer": { outputs: ["subnetMappings"], by: ["subnets"] },
  "aws:ssm/document:Document": {
    outputs: ["defaultVersion", "documentVersion", "hash", "latestVersion", "parameters"],
    by: ["content"],
  },
};

/** Outputs that are unknown in the preview of an update of these inputs. */
export function outputsSetAnew(type: string, changed: readonly string[]): readonly string[] {
  const rule = COMPUTED_ON_CHANGE[type];
  if (rule === undefined) return [];
  const { by } = rule;
  const sets = (input: string) => ("except" in by ? !by.except.includes(input) : by.includes(input));
  return changed.some((path) => sets(top(plain(path)))) ? rule.outputs : [];
}

/**
 * The input that holds the resource's name, which Pulumi chooses if the program doesn't. `undefined`: the type has none. For all other types it is `name`.
 * From pulumi-aws's resources.go, as far as it is public: version 6.
 */
const AUTONAMED: Readonly<Record<string, string | undefined>> = {
  "aws:cloudwatch/eventTarget:EventTarget": "targetId",
  "aws:route53/record:Record": undefined,
  "aws:s3/bucket:Bucket": "bucket",
};

/** Types that the same file marks like this, whatever their inputs are. */
const DELETED_FIRST: ReadonlySet<string> = new Set(["aws:ec2transitgateway/vpcAttachment:VpcAttachment"]);

/**
 * Whether the provider asks for a replacement that deletes the old resource first. It does if the program, and not Pulumi, chose the name, even if the
 * change is that of the name itself (pulumi-terraform-bridge 3.120.0, nameRequiresDeleteBeforeReplace). The resource option `deleteBeforeReplace` is
 * handled by the engine.
 */
export function deletesBeforeReplace(type: string, news: PropertyMap): boolean {
  if (DELETED_FIRST.has(type)) return true;
  const input = type in AUTONAMED ? AUTONAMED[type] : "name";
  if (input === undefined || news[input] === undefined) return false;
  const defaults = news["__defaults"];
  return !(Array.isArray(defaults) && defaults.includes(input));
}

/** Removes the indices of lists, and writes quoted keys with dots. */
function plain(path: string): string {
  return path.replace(/\[\d+\]/g, "").replace(/\["([^"]*)"\]/g, ".$1");
}

function top(path: string): string {
  return path.split(".")[0] ?? path;
}

function within(path: string, entry: string): boolean {
  return path === entry || path.startsWith(`${entry}.`);
}
