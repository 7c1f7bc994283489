import { generateKeyPairSync } from "node:crypto";
import { stringify } from "yaml";
import { certificateOf } from "../../support/policy/certificates";
import { base64 } from "../../support/policy/private-keys";
import { nameOf } from "../../support/stack/recorded-environment";
import type { Mutation } from "./mutation";

export const TALOSCONFIG_MUTATIONS: readonly Mutation[] = [
  {
    rule: "talosconfigs-must-have-one-role",
    change: "an administrator's talosconfig among the outputs of the environment",
    apply: (draft) => {
      const target = draft.first("palisade:index:Environment");
      const crt = base64(certificateOf(generateKeyPairSync("ed25519").publicKey, ["os:admin"]));
      draft.changeOutputs(target, { talosconfig: stringify({ context: "a", contexts: { a: { crt } } }) });
      return [
        `talosconfigs-must-have-one-role ${nameOf(target)}: talosconfig holds a talosconfig with the role os:admin, which everybody who reads it shares`,
      ];
    },
  },
];
