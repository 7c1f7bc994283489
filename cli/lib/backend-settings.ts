/** Palisade's commands use only the state bucket. Following another backend could point a deployed stack at an empty state. */
import { PROJECT_FILE, readProjectFile } from "../../config/read/project-file";
import type { StackConfig } from "../../config/schema/schema";
import { nameStateBucket } from "../../model/names";
import { isEnforced } from "../../policy/requirements";
import { spellDocs } from "../../policy/spelling";
import { ExpectedError } from "./exit";
import { PROJECT_FOLDER } from "./root";
import { tell } from "./terminal";

/** Names the settings with which plain `pulumi` would use another state. Undefined if there is none. */
export function describeOtherBackend(config: StackConfig): string | undefined {
  const own = `s3://${nameStateBucket(config)}`;
  const others = [
    [`backend.url in ${PROJECT_FILE}`, readProjectFile(PROJECT_FOLDER).backendUrl],
    ["PULUMI_BACKEND_URL", process.env["PULUMI_BACKEND_URL"]],
  ].flatMap(([name, url]) => {
    if (!url || url.replace(/[?&](?:region|awssdk|profile)=[^&]*/g, "").replace(/\/$/, "") === own) return [];
    // The URL of a database may hold a password.
    const shown = url.replace(/\/\/.*@/s, "//").replace(/\?.*/s, "?...");
    return `${name} selects ${/^https?:/.test(url) ? "Pulumi Cloud" : "another backend"} (${shown})`;
  });
  if (others.length === 0) return undefined;
  return `${others.join(" and ")}, but Palisade's commands use only ${own}; remove the setting, or see ${spellDocs("docs/guides/pulumi.md")}`;
}

export function warnOfOtherBackend(config: StackConfig): void {
  const problem = describeOtherBackend(config);
  if (problem !== undefined) tell(`Warning: ${problem}`);
}

/** Throws ExpectedError. Only warns below the pin 0.4.0, because earlier releases ignored the settings. */
export function rejectOtherBackend(config: StackConfig): void {
  const problem = describeOtherBackend(config);
  if (problem !== undefined && isEnforced("0.4.0", config.requirements.version)) throw new ExpectedError(problem);
  warnOfOtherBackend(config);
}
