/** An environment before and after each edit of a rehearsal, without an engine. */
import { checkedEnvironment, type LoadedEnvironment } from "../../../../cli/lib/environment";
import { changed } from "../../../support/stack/changed-settings";
import { ownStackFile } from "../../../support/stack/own-environments";
import type { EnvironmentName } from "../../../support/stack/recorded-environment";
import { EDITS, type Edit, liftProtection, type Situation } from "../../lifecycle/edits";

export interface Edited {
  readonly edit: Edit;
  readonly before: Situation;
  readonly prepared: ReturnType<Edit["prepare"]>;
  /** Unchanged if the environment can't have the edit. */
  readonly after: LoadedEnvironment;
}

/** The edits in the order of a rehearsal, each on top of the one before. `settings` replace those of the stack file, by section. */
export function editsOf(
  environment: EnvironmentName,
  settings: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {},
): readonly Edited[] {
  const stackFile = Object.entries(settings).reduce(
    (file, [section, given]) => changed(file, section, given),
    ownStackFile(environment),
  );
  const start = checkedEnvironment(stackFile);
  let before: Situation = { ...start, first: start };
  return [...EDITS, liftProtection].map((edit) => {
    const prepared = edit.prepare(before);
    const after = "notHere" in prepared ? before : checkedEnvironment(prepared.stackFile);
    const edited = { edit, before, prepared, after };
    before = { ...before, ...after };
    return edited;
  });
}
