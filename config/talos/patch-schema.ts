/**
 * Defines the schema of the stack file keys that list Talos configuration patches. config/talos/patches.ts validates
 * the patches' contents.
 */
import { z } from "zod";
import type { KeyEffect } from "../schema/effects";
import { checked, key } from "../schema/key";

const MOST_PATCHES = 50;

/** Creates the schema of an optional list of Talos patches, with its documentation and the effects of changing it. */
export function createPatchesKey(
  meaning: string,
  onChange: readonly KeyEffect[],
): z.ZodOptional<z.ZodArray<z.ZodType<string | object>>> {
  const list = checked(z.array<z.ZodType<string | object>>(z.any()), (patches) =>
    patches.length > MOST_PATCHES
      ? { wrong: `must have at most ${MOST_PATCHES} patches`, fix: "put several documents into one file" }
      : undefined,
  );
  return key(list.optional(), {
    meaning: `${meaning} See [Patches](../guides/nodes.md#patches).`,
    limits: `at most ${MOST_PATCHES} strategic merge patches, each a map, YAML text or \`"@file"\`; no secrets`,
    example: ["@patches/sysctls.yaml"],
    onChange,
  });
}
