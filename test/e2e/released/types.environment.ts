import { PALISADE_ROOT } from "../../../cli/lib/root";
import { compileReleasedPrograms } from "../../../dev/release/types";

test("the programs of 0.9.0 and later compile", () => {
  expect(compileReleasedPrograms(PALISADE_ROOT)).toEqual([]);
});
