/**
 * Finds the changes of a workload whose effect depends on its application, which the gate doesn't know. New images,
 * resources and most variables change every day, so they don't count.
 */
import type { SettingChange } from "../../config/schema/change-conditions";
import { getResourceTypeFromUrn } from "../../model/state";
import type { ChangeEffectOnResource } from "./effect-on-resource";
import type { GateReportResourceData } from "./replacements";
import { listAtPath } from "./values";

/** Matches what a container runs. The report hides these values, which can hold secrets. */
const COMMAND_FIELDS = /\.containers\[[^\]]*\]\.(?:args|command)$/;
/** Matches the fields that must agree with the application or the nodes, and so may break it when they change. */
const COUPLED_FIELDS =
  /Probe\.(?:httpGet|tcpSocket|exec|grpc)|KeyRef\.key$|\.(?:runAsUser|fsGroup)$|\.(?:nodeSelector|tolerations)\b/;
/** Captures the name of a variable, or of a ConfigMap's key. */
const SETTING_FIELD = /\.env\[([^\]]*)\]\.value$|^data\.(.*)/s;
/** Matches the names of the settings that decide about data or access. */
const GUARDING_NAMES = /retention|retain|expir|purge|prune|delet|auth(?!or\b)|allow|whitelist|cors|admin|trust|secure/i;
/** Matches those of them that override a default when they are first set. Most new variables are for a new feature. */
const OVERRIDING_NAMES = /retention|purge|prune|insecure|(?:disable|skip|no)_?auth|auth_?(?:dis|en)abled/i;

/** Marks the plain change of a workload or a ConfigMap if it is of such a kind. It keeps a more exact risk. */
export function markWorkloadChange(
  before: GateReportResourceData,
  effect: ChangeEffectOnResource,
): ChangeEffectOnResource {
  const { urn, kind, causes, risks } = effect;
  const type = getResourceTypeFromUrn(urn);
  const isWorkload = /^kubernetes:(?:apps\/|.*:(?:CronJob|ConfigMap)$)/.test(type);
  if (!isWorkload || kind !== "in-place" || risks !== undefined || effect.verb === "added" || effect.verb === "removed")
    return effect;
  const servesRequests = listAtPath(before.lifecycles?.[urn]?.fields, "spec.template.spec.containers.ports").length > 0;
  // The fields of a new container are all first set.
  const addsContainer = causes.some(({ key, before: old }) => key.endsWith("].image") && old === null);
  const isUnjudged = ({ key, before: old }: SettingChange): boolean => {
    if (COMMAND_FIELDS.test(key))
      return (servesRequests || type.endsWith(":CronJob")) && !(old === null && addsContainer);
    const [, variable, name = variable ?? ""] = SETTING_FIELD.exec(key) ?? [];
    if (old === null) return !addsContainer && OVERRIDING_NAMES.test(name);
    return GUARDING_NAMES.test(name) || (servesRequests && COUPLED_FIELDS.test(key));
  };
  if (!causes.some(isUnjudged)) return effect;
  return { ...effect, risks: ["changes-workload"], notes: ["its effect on the application is unknown"] };
}
