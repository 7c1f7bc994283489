/** An environment before and after each edit of a rehearsal, without an engine. */
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../../../cli/lib/environment";
import { changeStackFileSection } from "../../../support/stack/changed-settings";
import type { TestEnvironmentName } from "../../../support/stack/recorded-environment";
import { readTestStackFile } from "../../../support/stack/test-environments";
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
  environment: TestEnvironmentName,
  settings: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {},
): readonly Edited[] {
  const stackFile = Object.entries(settings).reduce(
    (file, [section, given]) => changeStackFileSection(file, section, given),
    readTestStackFile(environment),
  );
  const start = validateAndPlanEnvironment(stackFile);
  let before: Situation = { ...start, first: start };
  return [...EDITS, liftProtection].map((edit) => {
    const prepared = edit.prepare(before);
    const after = "notHere" in prepared ? before : validateAndPlanEnvironment(prepared.stackFile);
    const edited = { edit, before, prepared, after };
    before = { ...before, ...after };
    return edited;
  });
}
