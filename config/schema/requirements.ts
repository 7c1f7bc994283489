/** Declares `requirements`. The values of `version`, and its effects, come from `policy/requirements.ts`. */
import { z } from "zod";
import {
  DEFAULT_REQUIREMENTS_PIN,
  describeRequirementEffects,
  isEnforcedUnderRequirementsPin,
  NEWEST_REQUIREMENTS_PIN,
  REQUIREMENTS,
  REQUIREMENTS_VERSIONS,
  type Requirement,
  type RequirementSubject,
  type RequirementsVersion,
} from "../../policy/requirements";
import {
  type ChangeCondition,
  IF_LIST_ELEMENT_ADDED,
  isSettingEmpty,
  type SettingsByKeyPath,
  type SettingValue,
} from "./change-conditions";
import {
  defineProtectionLossEffect,
  defineStackFileKeyChangeEffect,
  MAY_REPLACE_WORKERS,
  type StackFileKeyChangeEffect,
} from "./effects";
import { defineStackFileKey, withCustomValidation } from "./key-declaration";

/**
 * The schema of `requirements.version`. It is not an enum, because an enum's error would suggest the most similar
 * value, which may be an older version with weaker requirements.
 */
const pinSchema = withCustomValidation(z.string(), (value) =>
  REQUIREMENTS_VERSIONS.some((known) => known === value)
    ? undefined
    : {
        wrong: `must be one of ${REQUIREMENTS_VERSIONS.join(", ")}`,
        fix: `use ${NEWEST_REQUIREMENTS_PIN} for the newest requirements of this release, or upgrade Palisade`,
      },
) as z.ZodType<RequirementsVersion>;

const HAS_SUBJECT: Readonly<Record<RequirementSubject, (settings: SettingsByKeyPath) => boolean>> = {
  gateway: (settings) => !isSettingEmpty(settings["applications.pool"] ?? null),
  flux: (settings) => Object.keys(settings).some((key) => /^gitOps\.repositories\[.+\]$/.test(key)),
  falco: (settings) => settings["addOns.falco.enabled"] !== false,
  ebs: (settings) => settings["addOns.aws-ebs-csi-driver.enabled"] !== false,
};

/** Creates the effect of each requirement for a pin that passes the requirement's version in one direction. */
function defineRequirementEffects(direction: "raised" | "lowered"): readonly StackFileKeyChangeEffect[] {
  const isRaised = direction === "raised";
  return Object.values<Requirement>(REQUIREMENTS).map((requirement) => {
    const { since, needs } = requirement;
    const { kind, text } = describeRequirementEffects(requirement)[direction];
    const isEnforced = (pin: SettingValue): boolean => isEnforcedUnderRequirementsPin(since, String(pin));
    return defineStackFileKeyChangeEffect(kind, text, {
      label: isRaised ? "if higher" : "if lower",
      isMet: ({ before, after }, settings) =>
        isEnforced(before) !== isRaised &&
        isEnforced(after) === isRaised &&
        (needs === undefined || HAS_SUBJECT[needs](settings)),
    });
  });
}

const IF_PIN_LOWERED: ChangeCondition = {
  label: "if lower",
  isMet: ({ before, after }) => !isEnforcedUnderRequirementsPin(String(before), String(after)),
};

/** The values of `requirements.advice`. Each is the `adviceName` of a policy. */
export const ADVICE_NAMES = ["secret-variables", "short-log-retention"] as const;

export const requirementsSchema = z.strictObject({
  version: defineStackFileKey(pinSchema.default(DEFAULT_REQUIREMENTS_PIN), {
    meaning:
      "The release whose policies and [requirements](requirements.md) are enforced. Newer policies only warn. The pins 0.4.0 and 0.5.0 also change the stack.",
    limits: REQUIREMENTS_VERSIONS.map((known) => `\`${known}\``).join(", "),
    example: NEWEST_REQUIREMENTS_PIN,
    onChange: [
      ...defineRequirementEffects("raised"),
      defineProtectionLossEffect("only warns of the newer policies", IF_PIN_LOWERED),
      ...defineRequirementEffects("lowered"),
      MAY_REPLACE_WORKERS,
    ],
  }),
  advice: defineStackFileKey(z.array(z.enum(ADVICE_NAMES)).optional(), {
    meaning:
      "Findings that are [only advice](../guides/policies.md#advice) for your own resources: Secrets in environment variables, and log groups that are kept for less than a year.",
    limits: ADVICE_NAMES.map((name) => `\`${name}\``).join(", "),
    absent: "they fail",
    example: [...ADVICE_NAMES],
    onChange: [
      defineProtectionLossEffect("makes more findings about your own resources advice", IF_LIST_ELEMENT_ADDED),
    ],
  }),
});
