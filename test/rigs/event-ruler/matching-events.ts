/** Builds events that an event pattern must match, by the rules in the EventBridge User Guide. */

type Pattern = Readonly<Record<string, unknown>>;

/** A field of an event, and the values or operators of which it must meet one. */
interface Condition {
  readonly path: readonly string[];
  readonly matchers: readonly unknown[];
}

/** Returns one event for each value of each field, in each alternative of the pattern's `$or` lists. */
export function listMatchingEvents(pattern: Pattern): readonly object[] {
  const events = listAlternatives(pattern, []).flatMap((conditions) =>
    conditions.flatMap((varied) =>
      varied.matchers.map((matcher) => {
        const event = {};
        for (const one of conditions)
          setField(event, one.path, createValue(one === varied ? matcher : one.matchers[0]));
        return event;
      }),
    ),
  );
  return [...new Map(events.map((event) => [JSON.stringify(event), event])).values()];
}

/** Resolves the pattern's `$or` lists. An event matches if it meets all conditions of one alternative. */
function listAlternatives(pattern: Pattern, parent: readonly string[]): readonly (readonly Condition[])[] {
  let alternatives: readonly (readonly Condition[])[] = [[]];
  for (const [key, value] of Object.entries(pattern)) {
    const choices = listChoices(key, value, parent);
    alternatives = alternatives.flatMap((conditions) => choices.map((choice) => [...conditions, ...choice]));
  }
  return alternatives;
}

function listChoices(key: string, value: unknown, parent: readonly string[]): readonly (readonly Condition[])[] {
  if (key === "$or") return (value as readonly Pattern[]).flatMap((member) => listAlternatives(member, parent));
  const path = [...parent, key];
  return Array.isArray(value) ? [[{ path, matchers: value }]] : listAlternatives(value as Pattern, path);
}

/** Returns a value that meets the matcher, or undefined if the field must be absent. */
function createValue(matcher: unknown): unknown {
  if (typeof matcher !== "object" || matcher === null) return matcher;
  const [[operator, operand] = []] = Object.entries(matcher);
  switch (operator) {
    case "exists":
      return operand === true ? "present" : undefined;
    case "prefix":
      return `${createValue(operand)}-end`;
    case "suffix":
      return `start-${createValue(operand)}`;
    case "wildcard":
      return String(operand).replaceAll("*", "any");
    case "equals-ignore-case":
      return String(operand).toUpperCase();
    case "anything-but":
      return "unlisted";
    case "numeric":
      if (operand[0] === ">=") return operand[1];
  }
  throw new Error(`no value is known for ${JSON.stringify(matcher)}; add its operator to createValue`);
}

function setField(parent: Record<string, unknown>, [key = "", ...rest]: readonly string[], value: unknown): void {
  if (value === undefined) return;
  parent[key] ??= rest.length === 0 ? value : {};
  if (rest.length > 0) setField(parent[key] as Record<string, unknown>, rest, value);
}
