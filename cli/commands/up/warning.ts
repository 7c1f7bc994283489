/** Prints the warnings of `up` that someone must see even if the run succeeds. */
import { visible } from "../../../config/read/visible-text";
import { tell } from "../../lib/terminal";

/** Prints a warning. In GitHub Actions, it also adds the warning to the workflow run as an annotation. */
export function warn(text: string): void {
  // This workflow command shows the warning in the summary of the GitHub Actions run.
  if (process.env["GITHUB_ACTIONS"] === "true") process.stderr.write(`::warning::${visible(text)}\n`);
  tell(text, "Warning: ");
}
