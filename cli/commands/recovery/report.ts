/**
 * Renders the output of the `recover` command: a stack's pending operations and the steps of the repair. The text is
 * written for a tired reader in the middle of an incident.
 */
import { visible } from "../../../config/read/visible-text";
import { broken, heading, paint, shellLine, table } from "../../lib/terminal";
import type { Meaning, PendingOperation } from "./pending";
import type { Step } from "./steps";

const MEANINGS: Readonly<Record<Meaning, string>> = {
  unknown: "may exist: look for it",
  made: "exists, and will be adopted",
  cleared: "left nothing behind",
  again: "the next run repeats it",
};

const NAME_WIDTH = 38;

const LOCK = [
  "A lock is a file in the state's backend. A run creates it and removes it at its",
  "end, but a killed run leaves it behind. Then every command says whose it is:",
  '  "the stack is currently locked ...: created by USER@HOST (pid N) at TIME"',
  "Find out whether that run has ended: ask the user, or run ps -p N on HOST. Only",
  "then run pulumi cancel. It stops no run, and two at once would damage the state.",
];

/** Renders the pending operations, their lookup commands, and the numbered steps of the repair. */
export function renderReport(
  environment: string,
  pending: readonly PendingOperation[],
  steps: readonly Step[],
): string {
  if (pending.length === 0) {
    return [
      `${visible(environment)}: nothing is pending.`,
      heading("If the state is still locked"),
      ...LOCK,
      `  ${visible(shellLine(["pulumi", "cancel", "-s", environment]))}`,
      "",
    ].join("\n");
  }
  return [
    `${visible(environment)}: a run was interrupted; pending operations: ${pending.length}.`,
    "",
    table(
      [
        { title: "RESOURCE", width: NAME_WIDTH + 2 },
        { title: "WHILE", width: 10 },
        { title: "MEANS", width: 30 },
      ],
      pending.map(({ label, operation, meaning }) => [
        broken(visible(label), NAME_WIDTH),
        visible(operation),
        MEANINGS[meaning],
      ]),
    ),
    ...lookupLines(pending),
    heading("The lock"),
    ...LOCK,
    heading("What to do, in order"),
    ...steps.flatMap(({ why, commands }, index) => [
      `${index + 1}. ${why}`,
      ...commands.map((command) => paint.bold(`   ${visible(shellLine(command))}`)),
    ]),
    "",
    "Don't use pulumi refresh --import-pending-creates: the CLI (3.259) drops these",
    "resources, and the next run creates them a second time.",
    "",
  ].join("\n");
}

function lookupLines(pending: readonly PendingOperation[]): readonly string[] {
  const unknown = pending.filter(({ meaning }) => meaning === "unknown");
  if (unknown.length === 0) return [];
  return [
    heading("What to look for"),
    "A command prints the id if the resource exists. Otherwise it prints nothing, or",
    "an error that says so.",
    ...unknown.flatMap(({ label, command, note, known }) => [
      "",
      paint.bold(visible(label)),
      ...(command === undefined ? [] : [`  ${visible(shellLine(["aws", ...command]))}`]),
      ...(note === undefined ? [] : [broken(`(${note})`, 78).replace(/^/gm, "  ")]),
      ...known.map((id) => `  not ${visible(id)}, which is already in the state`),
    ]),
  ];
}
