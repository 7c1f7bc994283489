import { base64, findPrivateKey, KEY, packed } from "../../support/policy/private-keys";

describe("findPrivateKey survives", () => {
  test.each<[string, string]>([
    ["zeros", "\0"],
    ["letters of base64", "A"],
    ["short lines of base64", `${"A".repeat(30)}\n`],
  ])("a gzip bomb of %s, and says that it wasn't searched", (_, unit) => {
    const bomb = packed(unit.repeat(Math.ceil((64 * 1024 * 1024) / unit.length)));
    expect(findPrivateKey(bomb)).toBe("unread");
    expect(findPrivateKey(`${bomb}\n${base64(KEY)}`)).toBe("found");
  });

  test("many bombs in one value, which share the limit", () => {
    const bombs = Array.from({ length: 40 }, (_, index) => packed(`${index}${" ".repeat(4 * 1024 * 1024)}`));
    expect(findPrivateKey(bombs.join("\n--\n"))).toBe("unread");
  });

  test("bombs within a bomb", () => {
    const layer = (inner: string) => packed(`${Array.from({ length: 50 }, (_, i) => `${i}: ${inner}`).join("\n")}`);
    const bomb = layer(layer(packed("A".repeat(4 * 1024 * 1024))));
    expect(["none", "unread"]).toContain(findPrivateKey(bomb));
  });

  test("a value of megabytes", () => {
    expect(findPrivateKey("A".repeat(4 * 1024 * 1024))).toBe("none");
    expect(findPrivateKey(`${"A".repeat(75)}\n`.repeat(50_000))).toBe("none");
    expect(findPrivateKey(`${"-".repeat(5)}BEGIN `.repeat(300_000))).toBe("none");
  });
});
