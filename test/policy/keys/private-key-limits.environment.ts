import {
  ED25519_PRIVATE_KEY_PEM,
  encodeTextAsBase64,
  gzipToBase64,
  scanForPrivateKey,
} from "../../support/policy/private-keys";

describe("scanForPrivateKey survives", () => {
  test.each<[string, string]>([
    ["zeros", "\0"],
    ["letters of base64", "A"],
    ["short lines of base64", `${"A".repeat(30)}\n`],
  ])("a gzip bomb of %s, and says that it wasn't searched", (_, unit) => {
    const bomb = gzipToBase64(unit.repeat(Math.ceil((64 * 1024 * 1024) / unit.length)));
    expect(scanForPrivateKey(bomb)).toBe("unread");
    expect(scanForPrivateKey(`${bomb}\n${encodeTextAsBase64(ED25519_PRIVATE_KEY_PEM)}`)).toBe("found");
  });

  test("many bombs in one value, which share the limit", () => {
    const bombs = Array.from({ length: 40 }, (_, index) => gzipToBase64(`${index}${" ".repeat(4 * 1024 * 1024)}`));
    expect(scanForPrivateKey(bombs.join("\n--\n"))).toBe("unread");
  });

  test("bombs within a bomb", () => {
    const layer = (inner: string) =>
      gzipToBase64(`${Array.from({ length: 50 }, (_, i) => `${i}: ${inner}`).join("\n")}`);
    const bomb = layer(layer(gzipToBase64("A".repeat(4 * 1024 * 1024))));
    expect(["none", "unread"]).toContain(scanForPrivateKey(bomb));
  });

  test("a value of megabytes", () => {
    expect(scanForPrivateKey("A".repeat(4 * 1024 * 1024))).toBe("none");
    expect(scanForPrivateKey(`${"A".repeat(75)}\n`.repeat(50_000))).toBe("none");
    expect(scanForPrivateKey(`${"-".repeat(5)}BEGIN `.repeat(300_000))).toBe("none");
  });
});
