import * as pulumi from "@pulumi/pulumi";
import { createWithoutStackTraces } from "../../components/run/stack-traces";
import { ProgramRecording } from "../support/components/recording";

afterEach(() => delete process.env["PALISADE_DEBUG"]);

/** Returns the frame limit in a team's transformation and after the resource, for Palisade's and then for a team's. */
async function listFrameLimits(): Promise<readonly number[]> {
  const limits: number[] = [];
  const note = (): undefined => void limits.push(Error.stackTraceLimit);
  await ProgramRecording.of(() => {
    const before = Error.stackTraceLimit;
    Error.stackTraceLimit = 7;
    pulumi.runtime.registerStackTransformation(note);
    const parent = createWithoutStackTraces((opts) => {
      const top = new pulumi.ComponentResource("test:index:Part", "top", {}, opts);
      note();
      new pulumi.ComponentResource("test:index:Part", "child", {}, { parent: top });
      note();
      return top;
    }, {});
    new pulumi.ComponentResource("test:index:Part", "team", {}, { parent });
    note();
    Error.stackTraceLimit = before;
  });
  return limits;
}

test("only Palisade's own resources are created without stack frames", async () => {
  expect(await listFrameLimits()).toEqual([7, 0, 7, 0, 7, 7]);
});

test("PALISADE_DEBUG keeps all stack frames", async () => {
  process.env["PALISADE_DEBUG"] = "1";
  expect(await listFrameLimits()).toEqual([7, 7, 7, 7, 7, 7]);
});
