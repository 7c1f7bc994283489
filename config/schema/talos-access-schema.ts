/** Defines `access.talos`, which lists the IAM principals that get a talosconfig for each Talos role. */
import { z } from "zod";
import { access } from "./effects";
import { checked, key } from "./key";
import { arn, flag } from "./text-schema";

/**
 * The most IAM principals for one Talos role. They must fit into an IAM trust policy, which has at most 2,048
 * characters.
 */
const MOST = 6;

const TALOS_ROLE = [access("changes who gets a talosconfig")];

/** Creates a key that lists the IAM roles and users for one Talos role. */
function principals(meaning: string, example: string) {
  const list = z.array(arn("iam:", "\\d{12}:(?:role|user)/[\\w+=,.@/*-]{1,160}", "an IAM role or user"));
  return key(
    checked(list.default([]), ({ length }) =>
      length > MOST ? { wrong: `must name at most ${MOST} principals`, fix: "use * in a name" } : undefined,
    ),
    {
      meaning,
      limits: `at most ${MOST} roles or users of \`account.id\`, with their paths; names may have \`*\``,
      example: [`arn:aws:iam::111122223333:role/${example}`],
      onChange: TALOS_ROLE,
    },
  );
}

export const talosAccessSchema = z.strictObject({
  admin: principals("Who gets `os:admin`, with MFA, besides the deploy role.", "platform"),
  operator: principals("Who gets `os:operator`, with MFA, besides the deploy role.", "sre"),
  reader: principals("Who gets `os:reader`, besides the deploy role.", "developers"),
  kubectl: flag(false, {
    meaning:
      "Also gives `operator` and `reader` [kubectl](../guides/access.md#kubectl) and `status`. `admin` always has them.",
    example: true,
    onChange: [access("changes who gets a kubectl certificate")],
  }),
  identityCenterRequiresMfa: flag(false, {
    meaning:
      "Set it only if IAM Identity Center asks for a second factor at every sign-in. IAM cannot see that, so without it roles of Identity Center only get `os:reader`.",
    example: true,
    onChange: TALOS_ROLE,
  }),
});
