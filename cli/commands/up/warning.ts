/** Warnings of `up` that somebody must see although the run succeeds. */
import { visible } from "../../../config/read/visible-text";
import { tell } from "../../lib/terminal";

export function warn(text: string): void {
  // Shows in the summary of the workflow run.
  if (process.env["GITHUB_ACTIONS"] === "true") process.stderr.write(`::warning::${visible(text)}\n`);
  tell(text, "Warning: ");
}
