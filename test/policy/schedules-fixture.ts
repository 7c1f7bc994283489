/** Functions and what runs them, as small stacks have them. */
import type { UntypedStateResource } from "../../cli/evaluate/state-view";
import { createResource, type FixtureProperties } from "../support/policy/fixture";
import { createTestRoleArn, TEST_ACCOUNT_ID } from "../support/policy/policy-documents";

export const functionArn = (name: string) => `arn:aws:lambda:eu-central-1:${TEST_ACCOUNT_ID}:function:${name}`;
export const topicArn = (name: string) => `arn:aws:sns:eu-central-1:${TEST_ACCOUNT_ID}:${name}`;

/** A function called "backup" with the purpose as its tag. */
export function lambda(
  purpose: string | undefined,
  variables: FixtureProperties = {},
  inputs: FixtureProperties = {},
): UntypedStateResource {
  return createResource(
    "aws:lambda/function:Function",
    "backup",
    {
      name: "backup",
      role: createTestRoleArn("backup"),
      environment: { variables },
      ...(purpose === undefined ? {} : { tags: { "palisade:purpose": purpose } }),
      ...inputs,
    },
    { outputs: { arn: functionArn("backup") } },
  );
}

/** An EventBridge rule called "nightly" and its target, the function. */
export function nightly(inputs: FixtureProperties = {}): readonly [UntypedStateResource, UntypedStateResource] {
  return [
    createResource("aws:cloudwatch/eventRule:EventRule", "nightly", {
      name: "nightly",
      scheduleExpression: "rate(1 day)",
      ...inputs,
    }),
    createResource("aws:cloudwatch/eventTarget:EventTarget", "nightly", {
      rule: "nightly",
      arn: functionArn("backup"),
    }),
  ];
}
