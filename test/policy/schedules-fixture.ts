/** Functions and what runs them, as small stacks have them. */
import type { StateResource } from "../../cli/evaluate/state-view";
import { type Inputs, resource } from "../support/policy/fixture";
import { ACCOUNT, roleArn } from "../support/policy/policy-documents";

export const functionArn = (name: string) => `arn:aws:lambda:eu-central-1:${ACCOUNT}:function:${name}`;
export const topicArn = (name: string) => `arn:aws:sns:eu-central-1:${ACCOUNT}:${name}`;

/** A function called "backup" with the purpose as its tag. */
export function lambda(purpose: string | undefined, variables: Inputs = {}, inputs: Inputs = {}): StateResource {
  return resource(
    "aws:lambda/function:Function",
    "backup",
    {
      name: "backup",
      role: roleArn("backup"),
      environment: { variables },
      ...(purpose === undefined ? {} : { tags: { "palisade:purpose": purpose } }),
      ...inputs,
    },
    { outputs: { arn: functionArn("backup") } },
  );
}

/** An EventBridge rule called "nightly" and its target, the function. */
export function nightly(inputs: Inputs = {}): readonly [StateResource, StateResource] {
  return [
    resource("aws:cloudwatch/eventRule:EventRule", "nightly", {
      name: "nightly",
      scheduleExpression: "rate(1 day)",
      ...inputs,
    }),
    resource("aws:cloudwatch/eventTarget:EventTarget", "nightly", { rule: "nightly", arn: functionArn("backup") }),
  ];
}
