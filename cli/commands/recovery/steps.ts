/** Lists the steps that repair a stack after an interrupted run, with their commands. */
import { spellCommand } from "../../../policy/spelling";
import type { PendingOperation } from "./pending";

/** One step of the repair of a state, with the commands that the user runs for it. */
export interface Step {
  /** The purpose of the commands. */
  readonly why: string;
  readonly commands: readonly (readonly string[])[];
}

/** The word in a printed command that the user replaces with a resource's ID. */
export const ID_PLACEHOLDER = "ID";

const BEFORE = "../before.json";
const REPAIRED = "../repaired.json";

/**
 * Lists the steps that resolve the pending operations. A refresh is enough if no operation can have left a resource
 * behind.
 */
export function recoverySteps(environment: string, pending: readonly PendingOperation[]): readonly Step[] {
  if (pending.length === 0) return [];
  const stack = ["-s", environment];
  const cancel: Step = {
    why: "remove the lock, once no other run is active",
    commands: [["pulumi", "cancel", ...stack]],
  };
  const up: Step = {
    why: "continue, but first read what it will replace or delete",
    commands: [spellCommand("up", environment).split(" ")],
  };
  if (pending.every(({ meaning }) => meaning === "again" || meaning === "cleared")) {
    return [
      cancel,
      {
        why: "read the current resources from the cloud, and forget the pending operations",
        commands: [["pulumi", "refresh", ...stack, "--clear-pending-creates"]],
      },
      up,
    ];
  }
  const lookups = pending.flatMap(({ command }) => (command === undefined ? [] : [["aws", ...command]]));
  const accounts = [...new Set(pending.flatMap(({ account }) => account ?? []))];
  const where = accounts.length === 0 ? "the environment's account" : `account ${accounts.join(", ")}`;
  return [
    cancel,
    { why: "save the state as it is", commands: [["pulumi", "stack", "export", ...stack, "--file", BEFORE]] },
    {
      why: `look for the resources in ${where}, and note each id`,
      commands: [["aws", "sts", "get-caller-identity", "--query", "Account", "--output", "text"], ...lookups],
    },
    {
      why: "write the repaired state with the ids, or --absent NAME where there is none",
      commands: [
        [
          ...spellCommand("recover", environment, "--state", BEFORE, "-o", REPAIRED).split(" "),
          ...pending
            .filter(({ meaning }) => meaning === "unknown")
            .flatMap(({ label, id }) => ["--found", `${label}=${id ?? ID_PLACEHOLDER}`]),
        ],
      ],
    },
    {
      why: "import it, and read the current resources from the cloud",
      commands: [
        ["pulumi", "stack", "import", ...stack, "--file", REPAIRED],
        ["pulumi", "refresh", ...stack],
      ],
    },
    up,
  ];
}
