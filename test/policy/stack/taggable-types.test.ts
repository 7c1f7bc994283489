/** Compares the pack's taggable types with the provider's declarations. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { isTaggableType } from "../../../policy/stack/every-resource";
import { TAGGABLE_TYPES } from "../../../policy/stack/taggable-types";

const SDK = dirname(require.resolve("@pulumi/aws/package.json"));

/** A list of blocks in place of a map, and nothing like `tagsAll`. */
const WITH_A_LIST = "autoscaling/group";

function hasTags(path: string): boolean {
  const file = join(SDK, `${path}.d.ts`);
  const isResource = existsSync(file) && !path.includes("/get");
  return path === WITH_A_LIST || (isResource && /readonly tagsAll: /.test(readFileSync(file, "utf8")));
}

test("have tags by the provider's type definitions", () => {
  expect([...TAGGABLE_TYPES].filter((path) => !hasTags(path))).toEqual([]);
});

test("don't grow unnoticed, because one more can fail teams' existing resources", () => {
  expect(TAGGABLE_TYPES.size).toBe(80);
});

test("are no types of others", () => {
  expect(["aws:nothing/here:Here", "kubernetes:core/v1:Pod", "aws", ""].filter(isTaggableType)).toEqual([]);
});
