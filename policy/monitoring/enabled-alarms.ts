/** Checks that an environment's own alarms and triggers are enabled. A team may disable those that it has added. */
import { must, property, resourceRule } from "../rule";
import { spellCommand } from "../spelling";
import { ENVIRONMENT } from "../stack/environment";
import { at, flag, UNKNOWN } from "../stack/value";
import { EVENT_RULE, isOn } from "./security-alarms";

/**
 * Matches the names of the EventBridge rules that this policy requires to be enabled. Other policies report a disabled
 * rule of a job or of a security event.
 */
const TRIGGERS = /^(?:reconcile-.+|alarms-refresh-failed|alarms-snapshots-stopped)$/;
const DETECTOR = "aws:guardduty/detector:Detector";

export const enabledAlarms = resourceRule({
  id: "MON-07",
  name: "alarms-and-triggers-must-be-enabled",
  since: "0.2.0",
  statement: "The environment's alarms, the triggers of the reconcile function, and GuardDuty detectors are enabled",
  severity: "high",
  remediation: `Remove the setting or transformation that disables it. After a change by hand, run ${spellCommand("up --refresh")}.`,
  types: ["aws:cloudwatch/metricAlarm:MetricAlarm", EVENT_RULE, DETECTOR],
  check: (resource) => {
    const { urn, type, name, props } = resource;
    // A GuardDuty detector is checked whoever creates it, because a region has only one.
    if (type === DETECTOR) return [property(resource, "enable", (on) => flag(on) !== false, "not be false")];
    if (!urn.includes(`${ENVIRONMENT}$palisade:`)) return undefined;
    if (type === EVENT_RULE)
      return TRIGGERS.test(name) ? [must(isOn(resource), "the rule must be enabled")] : undefined;
    const actions = at(props, "alarmActions") ?? [];
    const enabled = flag(at(props, "actionsEnabled")) ?? true;
    return [
      must(typeof enabled === "boolean" ? enabled : UNKNOWN, "actionsEnabled must be true"),
      // An unknown `alarmActions` passes, because the topic's ARN is not known in a first preview.
      must(!Array.isArray(actions) || actions.length > 0, "alarmActions must not be empty"),
    ];
  },
});
