/** In an existing VPC and with central egress, the engine with the pack says what the offline gate says. */
import {
  CENTRAL_EGRESS_STACK_FILE,
  EXISTING_VPC_STACK_FILE,
  recordStackFileState,
  VIOLATING_ACCESS_CHANGES,
  VIOLATING_VPC_CHANGES,
} from "../../support/policy/company-networks";
import { EditableState, ID_RECORDING_MODES, toFirstPreviewState } from "../../support/policy/recorded-states";
import { engineOfGroup } from "./engine-evaluator";
import { withOrigins } from "./exported-state";
import { compare } from "./parity";

const engine = engineOfGroup();

test.each(ID_RECORDING_MODES)("central egress passes with ids %s", async (ids) => {
  const { engine: said, offline } = await compare(engine(), await recordStackFileState(CENTRAL_EGRESS_STACK_FILE, ids));
  expect(said).toEqual({ ...offline, stops: false });
});

test.each(ID_RECORDING_MODES)("an existing VPC with ids %s passes, and fails after changes", async (ids) => {
  const recorded = await recordStackFileState(EXISTING_VPC_STACK_FILE, ids);
  const state = ids === "unknown" ? toFirstPreviewState(recorded) : recorded;
  const before = await compare(engine(), state);
  expect(before.engine).toEqual({ ...before.offline, stops: false });
  const draft = new EditableState(state);
  const changes = [
    ...VIOLATING_ACCESS_CHANGES.filter(({ change }) => /hosts|bastion/.test(change)),
    ...VIOLATING_VPC_CHANGES.slice(0, 1),
  ];
  for (const { apply } of changes) apply(draft);
  const after = await compare(engine(), withOrigins(draft.state));
  expect(after.engine).toEqual({ ...after.offline, stops: true });
});
