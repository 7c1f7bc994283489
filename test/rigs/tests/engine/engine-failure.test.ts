/** The message of a command whose engine run failed. */

import { ExpectedError } from "../../../../cli/lib/exit";
import { engineFailure } from "../../engine/engine-stack";
import { createErrorEvent, runOf } from "../lifecycle/engine-runs";

const printed = "\n  one\ntwo\n";

it("has the engine's errors, each on lines of its own", () => {
  const failure = engineFailure(
    runOf([], { succeeded: false, printed }, [createErrorEvent("first\nof two lines"), createErrorEvent("second")]),
  );
  expect(failure).toBeInstanceOf(ExpectedError);
  expect(failure.message).toBe("the engine failed:\nfirst\nof two lines\nsecond");
});

it("has the CLI's output if the engine reported no error", () => {
  expect(engineFailure(runOf([], { succeeded: false, printed })).message).toBe("the engine failed:\none\ntwo");
});
