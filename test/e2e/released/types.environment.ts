import { PALISADE_ROOT } from "../../../cli/lib/root";
import { compileReleasedPrograms } from "../../../dev/release/types";

test("the programs of all released projects compile", () => {
  expect(compileReleasedPrograms(PALISADE_ROOT)).toEqual([]);
});
