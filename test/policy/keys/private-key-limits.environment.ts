import { base64, findPrivateKey, KEY, packed } from "../../support/policy/private-keys";

describe("findPrivateKey survives", () => {
  /** Milliseconds in which any of these must be answered, with room for a slow machine. */
  const SOON = 10_000;
  const timed = (text: string) => {
    const start = performance.now();
    const found = findPrivateKey(text);
    expect(performance.now() - start).toBeLessThan(SOON);
    return found;
  };

  test.each<[string, string]>([
    ["zeros", "\0"],
    ["letters of base64", "A"],
    ["short lines of base64", `${"A".repeat(30)}\n`],
  ])("a gzip bomb of %s, and says that it wasn't searched", (_, unit) => {
    const bomb = packed(unit.repeat(Math.ceil((64 * 1024 * 1024) / unit.length)));
    expect(timed(bomb)).toBe("unread");
    expect(timed(`${bomb}\n${base64(KEY)}`)).toBe("found");
  });

  test("many bombs in one value, which share the limit", () => {
    const bombs = Array.from({ length: 40 }, (_, index) => packed(`${index}${" ".repeat(4 * 1024 * 1024)}`));
    expect(timed(bombs.join("\n--\n"))).toBe("unread");
  });

  test("bombs within a bomb", () => {
    const layer = (inner: string) => packed(`${Array.from({ length: 50 }, (_, i) => `${i}: ${inner}`).join("\n")}`);
    const bomb = layer(layer(packed("A".repeat(4 * 1024 * 1024))));
    expect(["none", "unread"]).toContain(timed(bomb));
  });

  test("a value of megabytes", () => {
    expect(timed("A".repeat(4 * 1024 * 1024))).toBe("none");
    expect(timed(`${"A".repeat(75)}\n`.repeat(50_000))).toBe("none");
    expect(timed(`${"-".repeat(5)}BEGIN `.repeat(300_000))).toBe("none");
  });
});
