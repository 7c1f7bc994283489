/** What the tests of the guard of deployed keys share. */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { EngineRun, EngineStack, RunOptions } from "../../rigs/engine/engine-stack";

export const STOP = "is deployed, and this run would generate it again";
export const NO_POLICIES = { policies: false };

/** A statement that changes an input of the private keys and of the tokens. */
export const TRANSFORM = `pulumi.runtime.registerResourceTransform(({ props, opts }) => {
  if (props.ecdsaCurve !== undefined) return { props: { ...props, ecdsaCurve: "P384" }, opts };
  return props.upper === false ? { props: { ...props, upper: true }, opts } : undefined;
});`;

export function writeProgram(stack: EngineStack, statements: string): void {
  const text = `const pulumi = require("@pulumi/pulumi");\nmodule.exports = async () => {\n${statements}\n};\n`;
  writeFileSync(join(stack.folder, "project", "index.ts"), text);
}

/** Returns a digest of each key's values, so that a failure prints no secret. */
export async function digestKeys(stack: EngineStack): Promise<readonly string[]> {
  const { resources = [] } = (await stack.exportedInClear()).deployment;
  return resources
    .filter(({ urn }) => urn.includes("palisade:talos:Secrets$"))
    .map(({ urn, outputs, delete: isDeleted }) => {
      const digest = createHash("sha256").update(JSON.stringify(outputs)).digest("hex");
      return `${urn} ${digest}${isDeleted ? " deleted" : ""}`;
    })
    .sort();
}

/** Expects the preview to fail with `message`, and an update without a preview to fail and keep every key. */
export async function expectKeptKeys(stack: EngineStack, message: string, options: RunOptions = {}): Promise<void> {
  const summarize = ({ succeeded, log }: EngineRun) => ({ succeeded, errors: log.errors.join("\n") });
  const before = await digestKeys(stack);
  expect(before).toHaveLength(19);
  expect(summarize(await stack.preview({ ...NO_POLICIES, ...options }))).toEqual({
    succeeded: false,
    errors: expect.stringContaining(message),
  });
  expect((await stack.up({ ...NO_POLICIES, ...options })).succeeded).toBe(false);
  expect(await digestKeys(stack)).toEqual(before);
}
