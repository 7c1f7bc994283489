/** Reads which checks a run skips, because the user has set a variable or because its command skips them. */
import { ACCIDENTS } from "../model/change/accidents";
import {
  type CommandSkip,
  describeSkipByVariable,
  MISSING_CHECKS,
  SKIPPABLE_CHECKS,
  type SkippableCheck,
} from "../model/change/skippable-checks";

/**
 * The environment variable that lists stack file keys, separated by commas, whose changes the run accepts although it
 * would normally reject them. It is for cases where the Pulumi state no longer matches AWS, such as after a manual
 * repair. It can also list `STOPS`.
 */
export const FORCE_ACCEPT_CHANGES_ENV_VAR = "PALISADE_ACCEPT_CHANGES";
/**
 * Tells the program what its command skips, as a query string of each skip and the command's name. Commands leave the
 * user's variables alone, so that the log never names a variable that the user didn't set.
 */
const COMMAND_SKIPS_VARIABLE = "PALISADE_COMMAND_SKIPS";

const STOPS: readonly string[] = [...MISSING_CHECKS, ...ACCIDENTS];
const CHECKS = Object.keys(SKIPPABLE_CHECKS) as readonly SkippableCheck[];

export function isCheckSkipped(check: SkippableCheck): boolean {
  return isSkippedByUser(check) || readCommandSkips().has(check);
}

/** Returns the stack file keys and the stops that the user or the command accepts. */
export function readAcceptedKeys(): readonly string[] {
  const commandSkips = readCommandSkips();
  return [...readKeysOfUser(), ...ACCIDENTS.filter((accident) => commandSkips.has(accident))];
}

/** Returns the `variables` for a run of Pulumi, with what `command` skips added to them. */
export function addCommandSkips(
  command: string,
  skips: readonly CommandSkip[],
  variables: NodeJS.ProcessEnv = {},
): NodeJS.ProcessEnv {
  const all = readCommandSkips(variables);
  for (const skip of skips) all.set(skip, command);
  return { ...variables, [COMMAND_SKIPS_VARIABLE]: all.toString() };
}

/**
 * Returns one warning for each variable that is set, and for each command that skips something. A variable gets its
 * warning even if the run doesn't need the check, so that one which stays in a pipeline is noticed.
 */
export function describeSkippedChecks(): readonly string[] {
  return [
    ...CHECKS.filter(isSkippedByUser).map(describeSkipByVariable),
    ...describeKeysOfUser(),
    ...describeCommandSkips(),
  ];
}

function describeKeysOfUser(): readonly string[] {
  const keys = readKeysOfUser();
  const changes = keys.filter((key) => !STOPS.includes(key));
  const stops = keys.filter((key) => STOPS.includes(key));
  const effects = [
    ...(changes.length > 0 ? [`allows destructive changes to ${changes.join(", ")}`] : []),
    ...nameStops(stops).map((text) => `skips ${text}`),
  ];
  return effects.length > 0 ? [`${FORCE_ACCEPT_CHANGES_ENV_VAR} is set: this run ${effects.join(", and ")}`] : [];
}

function describeCommandSkips(): readonly string[] {
  const skips = readCommandSkips();
  return [...new Set(skips.values())].map((command) => {
    const isOwn = (skip: CommandSkip): boolean => skips.get(skip) === command;
    const checks = CHECKS.filter(isOwn).map((check) => SKIPPABLE_CHECKS[check].subject);
    return `${command} skips ${[...checks, ...nameStops(ACCIDENTS.filter(isOwn))].join(", and ")}`;
  });
}

function nameStops(stops: readonly string[]): readonly string[] {
  return stops.length > 0 ? [`the ${stops.length === 1 ? "stop" : "stops"} for ${stops.join(", ")}`] : [];
}

function isSkippedByUser(check: SkippableCheck): boolean {
  return process.env[SKIPPABLE_CHECKS[check].variable] === "true";
}

function readKeysOfUser(): readonly string[] {
  return (process.env[FORCE_ACCEPT_CHANGES_ENV_VAR] ?? "")
    .split(",")
    .map((key) => key.trim().replace(/^palisade:/, ""))
    .filter((key) => key !== "");
}

function readCommandSkips(variables: NodeJS.ProcessEnv = process.env): URLSearchParams {
  return new URLSearchParams(variables[COMMAND_SKIPS_VARIABLE]);
}
