/** Defines `access.talos`, which lists the IAM principals that get a talosconfig for each Talos role. */
import { z } from "zod";
import { defineAccessChangeEffect, describeListChange, type StackFileKeyChangeEffect } from "./effects";
import { defineStackFileKey, withCustomValidation } from "./key-declaration";
import { createArnSchema, defineBooleanStackFileKey } from "./value-schema";

const ROLE_POWERS: Readonly<Record<string, string>> = {
  "os:reader": "read the nodes' logs and state",
  "os:operator": "reboot nodes, capture packets and take an etcd snapshot",
  "os:admin": "control the nodes and read every key of the cluster",
};

/** The most IAM principals in one list. They must fit into an IAM trust policy, which has at most 2,048 characters. */
const MAX_PRINCIPALS = 6;

/** Defines a stack file key that lists the IAM roles and users who may assume one of the environment's IAM roles. */
export function definePrincipalsKey(meaning: string, example: string, onChange: readonly StackFileKeyChangeEffect[]) {
  const list = z.array(createArnSchema("iam:", "\\d{12}:(?:role|user)/[\\w+=,.@/*-]{1,160}", "an IAM role or user"));
  return defineStackFileKey(
    withCustomValidation(list.default([]), ({ length }) =>
      length > MAX_PRINCIPALS
        ? { wrong: `must name at most ${MAX_PRINCIPALS} principals`, fix: "use * in a name" }
        : undefined,
    ),
    {
      meaning,
      limits: `at most ${MAX_PRINCIPALS} roles or users of \`account.id\`, with their paths; names may have \`*\``,
      example: [`arn:aws:iam::111122223333:role/${example}`],
      onChange,
    },
  );
}

function defineTalosRoleKey(role: string, meaning: string, example: string) {
  return definePrincipalsKey(meaning, example, [
    defineAccessChangeEffect(
      describeListChange(
        `gives ${role} to those added, who can ${ROLE_POWERS[role]}`,
        `takes ${role} from those dropped, whose certificates stay valid until they expire`,
      ),
    ),
  ]);
}

export const talosAccessSchema = z.strictObject({
  admin: defineTalosRoleKey("os:admin", "Who gets `os:admin`, with MFA, besides the deploy role.", "platform"),
  operator: defineTalosRoleKey("os:operator", "Who gets `os:operator`, with MFA, besides the deploy role.", "sre"),
  reader: defineTalosRoleKey("os:reader", "Who gets `os:reader`, besides the deploy role.", "developers"),
  kubectl: defineBooleanStackFileKey(false, {
    meaning:
      "Also gives `operator` and `reader` [kubectl](../guides/access.md#kubectl) and `status`. `admin` always has them.",
    example: true,
    onChange: [
      defineAccessChangeEffect(
        ({ after }) => `${after ? "gives kubectl to" : "takes kubectl from"} those in operator and reader`,
      ),
    ],
  }),
  identityCenterRequiresMfa: defineBooleanStackFileKey(false, {
    meaning:
      "Set it only if IAM Identity Center asks for a second factor at every sign-in. IAM cannot see that, so without it roles of Identity Center only get `os:reader`.",
    example: true,
    onChange: [
      defineAccessChangeEffect(({ after }) =>
        after
          ? "lets roles of Identity Center get os:admin and os:operator without a check of MFA"
          : "limits roles of Identity Center to os:reader",
      ),
    ],
  }),
});
