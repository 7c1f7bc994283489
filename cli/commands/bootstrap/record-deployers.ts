/** Writes `account.deployers` into the text of a stack file. */
import { isDeepStrictEqual } from "node:util";
import { tryOrUndefined } from "../../../pki/attempt";
import { type LoadedEnvironment, loadEnvironmentFromText } from "../../lib/environment";
import { readProjectName } from "../../lib/project";
import { applyStackFileEdits } from "../../stack-file/stack-edits";

export interface RecordedDeployers {
  readonly text: string;
  /** The lines that describe the edit in the plan. There are none if the text stays the same. */
  readonly details: readonly string[];
  readonly warnings: readonly string[];
}

/** Returns the text with the list. A file that can't be edited only gets a warning, so that IAM is still set up. */
export function recordDeployers(
  name: string,
  { stackFile, config }: LoadedEnvironment,
  text: string,
  deployers: readonly string[] | undefined,
): RecordedDeployers {
  if (deployers === undefined || isDeepStrictEqual(deployers, config.account.deployers))
    return { text, details: [], warnings: [] };
  const edit = { path: ["account", "deployers"], value: deployers } as const;
  const edited = applyStackFileEdits(text, [edit], stackFile, readProjectName()).text;
  const written = tryOrUndefined(() => loadEnvironmentFromText(name, stackFile.environment, edited).config);
  if (isDeepStrictEqual(written?.account.deployers, deployers))
    return { text: edited, details: ["account.deployers:", ...deployers], warnings: [] };
  const warning = `${name}: account.deployers cannot be edited; set it to ${JSON.stringify(deployers)} yourself`;
  return { text, details: [], warnings: [warning] };
}
