/**
 * Validates the resource IDs that the user copied from AWS CLI output into `--found`. If the ID format of the
 * resource's type is known, a value in another format is rejected.
 */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { AWS_RESOURCE_TYPES } from "../../../model/aws/services";
import { ExpectedError } from "../../lib/exit";
import { RESOURCE_LOOKUPS_BY_TYPE } from "./lookups";
import type { PendingOperation } from "./pending";
import { RESOURCE_ID_PLACEHOLDER } from "./steps";

/** The words that the AWS CLI prints for a missing value. */
const MISSING_VALUE_WORDS: ReadonlySet<string> = new Set(["None", "null"]);

/**
 * Returns the resource ID in the text that a lookup command printed. Throws `ExpectedError` if the pending resource
 * can't have this ID.
 */
export function parseResourceIdFromLookupOutput(
  { type, label, id: expected }: PendingOperation,
  printed: string,
): string {
  const where = escapeControlCharacters(label);
  if (printed === RESOURCE_ID_PLACEHOLDER || MISSING_VALUE_WORDS.has(printed)) {
    throw new ExpectedError(`${where}: needs the resource's real id in --found, got ${printed}`, {
      next: "use its id in AWS, or --absent if the resource doesn't exist. Run recover without -o to see how to look it up",
    });
  }
  const id = RESOURCE_LOOKUPS_BY_TYPE[type]?.idOf?.(printed) ?? printed;
  if (expected !== undefined && id !== expected) {
    throw new ExpectedError(
      `${where}: this resource can only have the id ${escapeControlCharacters(expected)}, but --found gives ${escapeControlCharacters(id)}`,
      {
        next: "correct --found, or use --absent if the resource doesn't exist",
      },
    );
  }
  const known = AWS_RESOURCE_TYPES[type]?.form;
  if (known !== undefined && !known.form.test(id)) {
    throw new ExpectedError(
      `${where}: --found must give an id of this resource type, got ${escapeControlCharacters(id)}`,
      {
        next: `use an id such as ${known.example}. Run recover without -o to see how to look it up`,
      },
    );
  }
  // The ID format isn't known for every resource type. So as a last check, an ID of any type is rejected if it is
  // empty, or contains spaces or control characters.
  if (/[\s\p{Cc}\p{Cf}]/u.test(id) || id === "") {
    throw new ExpectedError(
      `${where}: --found must give a valid id, got ${JSON.stringify(escapeControlCharacters(id))}`,
      {
        next: "use one id without spaces",
      },
    );
  }
  return id;
}
