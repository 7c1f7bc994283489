/** Tells whether a text, such as the resource of a grant, refers to something that only one of two reports has. */
import { getAtDottedPath } from "../../config/read/schema-walk";
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import { listTexts } from "./access-lines";
import type { GateReportResourceData } from "./replacements";
import { GRANTEE_TYPES, toEffectKind } from "./resource-types";

/** Matches the types that only carry permissions or settings. To bind a new role to somebody widens their access. */
const PERMISSION_AND_SETTING_TYPES = /^aws:iam\/policy:|^kubernetes:rbac\.|:(?:ConfigMap|Secret)$/;
const NAMING_PATHS = ["name", "bucket", "identifier", "metadata.name", "spec.selector.matchLabels"];
/** The modules of the AWS provider whose services have another name in an ARN. */
const MODULES_BY_SERVICE: Readonly<Record<string, string>> = {
  elasticfilesystem: "efs",
  es: "opensearch",
  events: "cloudwatch",
  kafka: "msk",
  logs: "cloudwatch",
  states: "sfn",
};

/** Returns a function that checks whether some texts name something that `side` has, and `other` lacks. */
export function createNoveltyTest(
  other: GateReportResourceData,
  side: GateReportResourceData,
): (texts: readonly string[]) => boolean {
  const listAllNames = (report: GateReportResourceData): readonly string[] =>
    Object.keys(report.resources).flatMap((urn) => listNames(report, urn));
  const shared = new Set(listAllNames(other));
  const names = new Set(listAllNames(side).filter((name) => !shared.has(name)));
  return (texts) => texts.flatMap(listReferences).some((reference) => names.has(reference));
}

/** Returns the names of a resource and the labels of its pods, each by itself and as "MODULE NAME". */
function listNames({ lifecycles }: GateReportResourceData, urn: string): readonly string[] {
  const type = getResourceTypeFromUrn(urn);
  const isGrant = toEffectKind(type) === "access" && !GRANTEE_TYPES.test(type);
  if (isGrant || PERMISSION_AND_SETTING_TYPES.test(type)) return [];
  const values = NAMING_PATHS.flatMap((path) => listTexts(getAtDottedPath(lifecycles?.[urn]?.fields, path)));
  const module = type.replace(/^aws:|\/.*/gs, "");
  return [getResourceNameFromUrn(urn), ...values].flatMap((name) => [name, `${module} ${name}`]);
}

/** Returns the names that a text may refer to. A name may be a part of a selector or a URL, and may have slashes. */
function listReferences(text: string): readonly string[] {
  const split = (part: string): readonly string[] => [...part.split(/[\s:,=]/), ...part.split(/[\s:,=/]/)];
  const [, service, resource = ""] = /^arn:[\w-]+:([\w-]+):[^:]*:[^:]*:(.*)$/s.exec(text) ?? [];
  // People exist outside the stack, so of their binding only the namespace can be new.
  if (service === undefined) return split(text.replace(/^(?:Group|User) .* in /s, ""));
  const names = service === "s3" ? resource.split("/", 1) : split(resource);
  return names.map((name) => `${MODULES_BY_SERVICE[service] ?? service} ${name}`);
}
