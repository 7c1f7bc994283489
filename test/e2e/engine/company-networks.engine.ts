/** In an existing VPC and with central egress, the engine with the compiled pack says what the offline gate says. */
import { CENTRAL_EGRESS, EXISTING_VPC, OPENINGS, record, VPC_CHANGES } from "../../support/policy/company-networks";
import { asInFirstPreview, Draft, IDS } from "../../support/policy/recorded";
import { engineOfGroup } from "./engine-evaluator";
import { withOrigins } from "./exported-state";
import { compare } from "./parity";

const engine = engineOfGroup();

test.each(IDS)("central egress passes with ids %s", async (ids) => {
  const { engine: said, offline } = await compare(engine(), await record(CENTRAL_EGRESS, ids));
  expect(said).toEqual({ ...offline, stops: false });
});

test.each(IDS)("an existing VPC with ids %s passes, and fails after changes", async (ids) => {
  const recorded = await record(EXISTING_VPC, ids);
  const state = ids === "unknown" ? asInFirstPreview(recorded) : recorded;
  const before = await compare(engine(), state);
  expect(before.engine).toEqual({ ...before.offline, stops: false });
  const draft = new Draft(state);
  const changes = [...OPENINGS.filter(({ change }) => /hosts|bastion/.test(change)), ...VPC_CHANGES.slice(0, 1)];
  for (const { apply } of changes) apply(draft);
  const after = await compare(engine(), withOrigins(draft.state));
  expect(after.engine).toEqual({ ...after.offline, stops: true });
});
