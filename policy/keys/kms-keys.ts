/** Policies for KMS keys, and the check that a resource is encrypted with a customer-managed key. */
import { admitsEverybody, policyOn } from "../identity/iam";
import {
  type Change,
  type Check,
  eachRule,
  fail,
  inconclusive,
  isNotTrue,
  isTrue,
  must,
  PASS,
  property,
  resourceRule,
} from "../rule";
import { KEY, KEY_ALIAS, KEY_TYPES } from "../stack/aws-types";
import { type Reference, type ResourceView, type StackView, type ValuePlace, valueAt } from "../stack/stack";
import { at, isHidden, type Properties, type Value } from "../stack/value";

/** Returns the stack's KMS keys that a value refers to, directly or through an alias. */
export function keysAt(stack: StackView, { on, path }: ValuePlace): Reference {
  const found = stack.refer(on, path, ...KEY_TYPES, KEY_ALIAS);
  const keys = found.resources.flatMap((resource): readonly ResourceView[] =>
    resource.type === KEY_ALIAS ? stack.refer(resource, ["targetKeyId"], ...KEY_TYPES).resources : [resource],
  );
  return { ...found, resources: [...new Set(keys)] };
}

/**
 * Returns whether a key setting selects an AWS managed key, because it is empty or an `alias/aws/` alias. Everybody who
 * may use the service may use that key.
 */
export function isAwsKey(value: Value | undefined): boolean {
  return value === undefined || value === "" || (typeof value === "string" && /(^|:)alias\/aws\//.test(value));
}

/**
 * Checks that a value names a customer-managed key of the stack. A key outside the stack is undecided. `label` is the
 * beginning of the message.
 */
export function customerKey(stack: StackView, place: ValuePlace, label: string): Check {
  const value = valueAt(place);
  if (isAwsKey(value))
    return fail(
      value === undefined || value === ""
        ? `${label} must be a customer-managed key: without it AWS's own key is used`
        : `${label} must be a customer-managed key, not AWS's own`,
    );
  return stack.refer(place.on, place.path, ...KEY_TYPES, KEY_ALIAS).resources.length > 0
    ? PASS
    : inconclusive(`${label} names a key outside the stack, whose owner is not known`);
}

/** The required waiting period before a key is deleted. It is the longest that KMS accepts, and the default. */
const DELETION_DAYS = 30;
/** The longest allowed rotation period, which is also the default of KMS. */
const ROTATION_DAYS = 365;

export const keyRotation = resourceRule({
  id: "INF-18",
  name: "keys-must-rotate-and-be-slow-to-delete",
  since: "0.2.0",
  statement: "KMS keys rotate every year where AWS can rotate them, and deletion can be cancelled for 30 days",
  severity: "medium",
  references: ["AWS FSBP KMS.3"],
  remediation: "Set enableKeyRotation: true on symmetric keys, and leave deletionWindowInDays at its default of 30.",
  types: KEY_TYPES,
  check: (key) => [
    // The rotation of a replica key isn't checked, because it rotates with its primary key.
    ...(key.type === KEY ? rotation(key) : []),
    property(
      key,
      "deletionWindowInDays",
      (days) => days === undefined || Number(days) >= DELETION_DAYS,
      `be ${DELETION_DAYS}`,
    ),
  ],
  remediate: ({ type, props }) => {
    const rotates = type === KEY && canRotate(props);
    const period = at(props, "rotationPeriodInDays");
    const deletionWindow = at(props, "deletionWindowInDays");
    const changes: Change[] = [];
    if (rotates) changes.push({ path: ["enableKeyRotation"], value: true });
    if (rotates && Number(period ?? 0) > ROTATION_DAYS)
      changes.push({ path: ["rotationPeriodInDays"], value: ROTATION_DAYS });
    if (Number(deletionWindow ?? DELETION_DAYS) < DELETION_DAYS)
      changes.push({ path: ["deletionWindowInDays"], value: DELETION_DAYS });
    return changes;
  },
});

function rotation(key: ResourceView): readonly Check[] {
  if (!canRotate(key.props))
    return [property(key, "enableKeyRotation", isNotTrue, "be left out: KMS cannot rotate such a key")];
  const isYearly = (days: Value | undefined) => days === undefined || Number(days) <= ROTATION_DAYS;
  return [
    property(key, "enableKeyRotation", isTrue, "be true"),
    property(key, "rotationPeriodInDays", isYearly, `be ${ROTATION_DAYS} or less`),
  ];
}

/**
 * Returns whether KMS can rotate a key automatically. It cannot rotate asymmetric keys, HMAC keys, or keys whose
 * material is outside KMS.
 */
function canRotate(props: Properties): boolean {
  const spec = at(props, "customerMasterKeySpec") ?? "SYMMETRIC_DEFAULT";
  return (spec === "SYMMETRIC_DEFAULT" || isHidden(spec)) && at(props, "customKeyStoreId") === undefined;
}

export const keyPrincipals = eachRule({
  id: "INF-18",
  name: "key-policies-must-name-who-is-let-in",
  since: "0.2.0",
  statement: "Each KMS key is enabled, and has a policy that names who may use it",
  severity: "high",
  references: ["AWS FSBP KMS.5"],
  remediation:
    "Give the key a policy that lets the account root administer it and named roles and services use it. A principal * needs a condition on the caller.",
  types: [...KEY_TYPES],
  check: (key, stack) => {
    const isOn = (enabled: Value | undefined) => enabled !== false;
    return [
      checkPolicy(stack, key),
      property(
        key,
        "isEnabled",
        isOn,
        "not be false: nothing encrypted with the key could be read, and no backup written",
      ),
    ];
  },
});

function checkPolicy(stack: StackView, key: ResourceView): Check {
  const statements = policyOn(stack, key);
  if (statements === "unknown") return inconclusive("its policy is not known or not a policy document");
  if (statements === "absent")
    return fail("must have a policy: with the default one, IAM policies can let anybody in the account use the key");
  return must(
    !statements.some(admitsEverybody),
    "its policy allows every principal (*) without a condition on the caller",
  );
}
