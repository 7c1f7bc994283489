import { parseYamlDocuments } from "../../../policy/stack/yaml-documents";

describe("yaml-documents", () => {
  test("reads documents as plain data, numbers as they are written", () => {
    const text =
      'a: 010\nb: 0x1F\nc: 1.50\nd: true\ne: no\nf: null\ng: "8"\nh: [1, {i: ~}]\n---\n- x\n---\n---\nJust text\n';
    expect(parseYamlDocuments(text)).toEqual({
      documents: [
        { a: "010", b: "0x1F", c: "1.50", d: true, e: "no", f: null, g: "8", h: ["1", { i: null }] },
        ["x"],
        null,
        "Just text",
      ],
    });
    expect(parseYamlDocuments("")).toEqual({ documents: [] });
    expect(parseYamlDocuments('{"a": {"b": [false]}}')).toEqual({ documents: [{ a: { b: [false] } }] });
  });

  test("follows anchors and merge keys, and texts on several lines", () => {
    expect(parseYamlDocuments("a: &x {b: 1}\nc: *x\nd:\n  <<: *x\n  e: one\n    two\n")).toEqual({
      documents: [{ a: { b: "1" }, c: { b: "1" }, d: { b: "1", e: "one two" } }],
    });
  });

  test.each([
    ["a: 1\n---\nb: [", "cannot be read as YAML in line 3"],
    [`a: ${"[".repeat(100_000)}`, "cannot be read as YAML in line 1"],
    [
      `a: &a [x]\n${Array.from({ length: 9 }, (_, i) => `b${i}: &b${i} [${`*${i === 0 ? "a" : `b${i - 1}`}, `.repeat(9)}]`).join("\n")}`,
      "cannot be read as YAML in line 4",
    ],
    [`a: ${"x".repeat(1024 * 1024)}`, "is longer than is read"],
  ])("rejects %.40j: %s", (text, problem) => {
    expect(parseYamlDocuments(text)).toEqual({ problem });
  });

  test("ends a document where YAML does, in a block of text too, and not at what only looks like it", () => {
    const text = "# before\na: |\n  ---\n  x\nb: ---x\n--- {c: 1}\n---\r\nd: 1\r\n...\n--- |\n ---\n";
    expect(parseYamlDocuments(text)).toEqual({
      documents: [{ a: "---\nx\n", b: "---x" }, { c: "1" }, { d: "1" }, "---\n"],
    });
    expect(parseYamlDocuments("%YAML 1.2\n---\na: 1\n...\n%YAML 1.2\n---\nb: 1\n")).toEqual({
      documents: [{ a: "1" }, { b: "1" }],
    });
  });

  test("keeps names such as __proto__", () => {
    const read = parseYamlDocuments("__proto__: {polluted: true}\nconstructor: x\n");
    expect(JSON.stringify(read)).toBe('{"documents":[{"__proto__":{"polluted":true},"constructor":"x"}]}');
    expect(({} as Record<string, unknown>)["polluted"]).toBeUndefined();
  });
});
