/**
 * Defines which lines in the nodes' logs raise an alarm. The log forwarder copies those lines into a separate log group
 * for each alarm.
 */
import { isEnabled } from "../../config/schema/add-ons-schema";
import type { StackConfig } from "../../config/schema/schema";
import { ALERTS, type Alert, logGroupName } from "../arns";
import { physicalName } from "../names";

interface AlertRule {
  /** A regular expression for the forwarder's tag of the log file. Neither it nor `line` may contain a space. */
  readonly source: RegExp;
  readonly line: RegExp;
  readonly text: string;
}

/** The log lines that raise each alarm, and the alarm's description. */
export const ALERT_RULES: Readonly<Record<Alert, AlertRule>> = {
  "alert-talos-api": {
    source: /^node\.talos\.apid$/,
    line: /\b(?:PermissionDenied|Unauthenticated)\s\[/,
    text: "The Talos API denied a request",
  },
  "alert-kernel": {
    source: /^node\.talos\.(?:kernel|auditd)$/,
    // An SELinux denial matches only if it was enforced. Talos runs SELinux in permissive mode by default, and the
    // denials that it only logs would raise the alarm all day.
    line: /avc:\s+denied.*permissive=0|apparmor=.DENIED|Lockdown:\s|module\sverification\sfailed|Loading\sof\s.*module.*\srejected|type=SECCOMP|\bBUG:\s/,
    text: "A node's kernel reported a security event",
  },
  "alert-falco": {
    source: /^node\.falco$/,
    line: /.priority.:.(?:Emergency|Alert|Critical|Error|Warning)/,
    text: "Falco saw something that should not happen on a node",
  },
  "alert-kube-bench": {
    source: /^node\.kube-bench$/,
    line: /^differs:/,
    text: "kube-bench has another result than expected",
  },
};

export interface LogAlarmPlan {
  readonly key: Alert | "alert-silence";
  readonly name: string;
  readonly logGroup: string;
  readonly text: string;
}

/** Plans the alarms on log lines, and the alarm that fires when the Kubernetes audit log stops arriving. */
export function planLogAlarms(config: StackConfig): readonly LogAlarmPlan[] {
  if (!isEnabled(config, "logs")) return [];
  const alarm = (key: LogAlarmPlan["key"], logGroup: string, text: string) => ({
    key,
    name: physicalName(config, key),
    logGroup,
    text: `${text}: see the log group ${logGroup}.`,
  });
  return [
    // An add-on that is turned off has no alarm, but its log group stays, with what it has recorded.
    ...ALERTS.filter((key) => isEnabled(config, key.slice("alert-".length))).map((key) =>
      alarm(key, logGroupName(config, key), ALERT_RULES[key].text),
    ),
    alarm(
      "alert-silence",
      logGroupName(config, "kubernetes-audit"),
      "No line of Kubernetes' audit log has arrived for an hour",
    ),
  ];
}
