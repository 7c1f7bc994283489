/** Alarms that are raised no longer. */
import { SECURITY_EVENTS } from "../../../policy/monitoring/security-events";
import type { FixtureProperties } from "../../support/policy/fixture";
import type { EditableState } from "../../support/policy/recorded-states";
import { getLogicalResourceName } from "../../support/stack/recorded-environment";
import type { Mutation } from "./mutation";

const RULE = "aws:cloudwatch/eventRule:EventRule";
const TARGET = "aws:cloudwatch/eventTarget:EventTarget";
const FILTER = "aws:cloudwatch/logMetricFilter:LogMetricFilter";
const SUBSCRIPTION = "aws:sns/topicSubscription:TopicSubscription";
const ALARMS = "security-events-must-raise-an-alarm";
const READS = "reads-of-the-authority-by-others-must-raise-an-alarm";
const ENABLED = "alarms-and-triggers-must-be-enabled";
const ALARM = "aws:cloudwatch/metricAlarm:MetricAlarm";
const RECORDS = "reads-of-the-authority-must-be-recorded";

const all = (draft: EditableState, type: string) => draft.state.deployment.resources.filter((one) => one.type === type);

const silent = (when: RegExp, why = "") => {
  const kinds = SECURITY_EVENTS.map((event) => event.when).filter((kind) => when.test(kind));
  return `${ALARMS} environment: ${why && `${why}, so `}no alarm is raised when ${kinds.join(", or ")}`;
};

const NOT_FORWARDED = "AWS sends the event in us-east-1 only, and no rule there forwards it to event rule alarms";

/** The findings if the alarms on the trail's log group miss the sign-ins of other regions. */
export const LOST_SIGN_INS: readonly string[] = [
  silent(/root user/, `${NOT_FORWARDED}-root-use`),
  silent(/signs in .*MFA/, `${NOT_FORWARDED}-console-sign-in-without-mfa`),
];

/** Every secret of the environment holds a part of an authority. */
const unread = (draft: EditableState, why = "") => {
  const secrets = all(draft, "aws:secretsmanager/secret:Secret").map(getLogicalResourceName);
  return [
    `${READS} environment: ${why && `${why}, so `}no alarm is raised when an unlisted principal reads the secret ${secrets.join(", or ")}`,
  ];
};

function disable(type: string, name: string, inputs: FixtureProperties, message: string): Mutation {
  return {
    rule: ENABLED,
    change: `${name} with ${JSON.stringify(inputs)}`,
    apply: (draft) => {
      draft.change(draft.named(type, name), inputs);
      return [`${ENABLED} ${name}: ${message}`];
    },
  };
}

export const EVENT_MUTATIONS: readonly Mutation[] = [
  disable(ALARM, "health-alarms-alert-voters", { actionsEnabled: false }, "actionsEnabled must be true"),
  disable(ALARM, "backups-etcd", { alarmActions: [] }, "alarmActions must not be empty"),
  disable(RULE, "reconcile-schedule", { state: "DISABLED" }, "the rule must be enabled"),
  disable(RULE, "alarms-refresh-failed", { state: "DISABLED" }, "the rule must be enabled"),
  {
    rule: RECORDS,
    change: "a trail of what changes alone",
    apply: (draft) => {
      const writes = [
        { field: "eventCategory", equals: ["Management"] },
        { field: "readOnly", equals: ["false"] },
      ];
      const trail = draft.first("aws:cloudtrail/trail:Trail");
      const [, ...objects] = trail.inputs["advancedEventSelectors"] as readonly FixtureProperties[];
      draft.change(trail, { advancedEventSelectors: [{ fieldSelectors: writes }, ...objects] });
      const management = "must record all management events: both reads and writes, including KMS events";
      return [
        `${RECORDS} environment: a CloudTrail trail must record all management events, to show who reads the private keys of the cluster's CAs`,
        `trail-must-record-the-account trail: ${management}`,
        ...LOST_SIGN_INS,
      ];
    },
  },
  {
    rule: READS,
    change: "no rule for reads of the authority's secrets",
    apply: (draft) => {
      draft.remove(draft.named(RULE, "alarms-secret-read"));
      return unread(draft);
    },
  },
  {
    rule: READS,
    change: "the state in which EventBridge leaves out calls that only read",
    apply: (draft) => {
      draft.change(draft.named(RULE, "alarms-secret-read"), { state: "ENABLED" });
      return unread(draft, "event rule alarms-secret-read does not receive read-only API calls");
    },
  },
  {
    rule: ALARMS,
    change: "the rule for the root user switched off, and no filter for it",
    apply: (draft) => {
      draft.remove(draft.named(FILTER, "sign-in-alarms-alert-root-use"));
      draft.change(draft.named(RULE, "alarms-root-use"), { state: "DISABLED" });
      return [silent(/root user/, "event rule alarms-root-use is off")];
    },
  },
  {
    rule: ALARMS,
    change: "sign-ins that nothing reports from the region where they are sent",
    apply: (draft) => {
      for (const name of ["root-use", "sign-in-without-mfa"])
        draft.remove(draft.named(FILTER, `sign-in-alarms-alert-${name}`));
      return LOST_SIGN_INS;
    },
  },
  {
    rule: ALARMS,
    change: "a pattern without the deletion of keys",
    apply: (draft) => {
      const target = draft.named(RULE, "alarms-key-change");
      const pattern = String(target.inputs["eventPattern"]).replace('"ScheduleKeyDeletion"', '"EnableKey"');
      draft.change(target, { eventPattern: pattern });
      return [silent(/deletion/)];
    },
  },
  {
    rule: ALARMS,
    change: "a rule for security groups that sends to nothing",
    apply: (draft) => {
      draft.remove(draft.named(TARGET, "alarms-security-group-change"));
      return [silent(/security group/, "event rule alarms-security-group-change has no target")];
    },
  },
  {
    rule: ALARMS,
    change: "alarms that nobody has subscribed to",
    apply: (draft) => {
      for (const subscription of all(draft, SUBSCRIPTION)) draft.remove(subscription);
      const why = "nobody subscribes to topic alarms";
      return [
        ...unread(draft, why),
        silent(/./, why),
        `certificates-must-be-watched-daily talos-access-monitor: ${why}`,
        `restores-must-be-tested-on-a-schedule backups-test: ${why}`,
      ];
    },
  },
];
