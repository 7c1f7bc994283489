import * as pulumi from "@pulumi/pulumi";
import {
  getAtPath,
  HIDDEN_SECRET,
  omitComputedOutputs,
  parseBooleanValue,
  type ResourceProperties,
  type ResourceValue,
  toListUnlessUnknownOrSecret,
  toResourceProperties,
  UNKNOWN,
} from "../../../policy/stack/value";

/** Internal to the SDK, and stripped from its types: what it wraps a policy's properties in. */
const proxy = require("@pulumi/policy/proxy") as Readonly<Record<string, string>> & {
  readonly unknownCheckingProxy: (properties: object) => Readonly<Record<string, unknown>>;
};

const KINDS = ["Boolean", "Number", "String", "Array", "Asset", "Archive", "Object"].map(
  (kind) => `unknown${kind}Value`,
);
const STRING = proxy["unknownStringValue"] ?? "";
const MARK = "4dabf18193072939515e22adb298388d";
const secret = (more: object) => ({ [MARK]: "1b47061264138c4ac30d75fd1eb44270", ...more });

describe("properties", () => {
  test("are plain data, undefined as null", () => {
    const source = { a: 1, b: "x", c: [true, null, undefined], d: { e: undefined }, f: () => 1, g: 1n };
    expect(toResourceProperties(source)).toEqual({
      a: 1,
      b: "x",
      c: [true, null, null],
      d: { e: null },
      f: null,
      g: null,
    });
    for (const none of [undefined, null, "text", 1, ["list"], STRING]) expect(toResourceProperties(none)).toEqual({});
  });

  test.each(KINDS)("have a mark for the SDK's %s, plain and behind its proxy", (kind) => {
    const hidden = proxy[kind];
    expect(hidden).toMatch(/^[0-9a-f-]{36}$/);
    const source = { a: hidden, b: [hidden, "known"], c: { d: hidden }, e: "known" };
    const expected = { a: UNKNOWN, b: [UNKNOWN, "known"], c: { d: UNKNOWN }, e: "known" };
    expect(toResourceProperties(source)).toEqual(expected);
    const wrapped = proxy.unknownCheckingProxy(source);
    expect(() => wrapped["a"]).toThrow("can't be known during preview");
    expect(toResourceProperties(wrapped)).toEqual(expected);
  });

  test("have one mark for one hidden element, behind a proxy too", () => {
    const rules = { ingress: [{ cidrBlocks: ["10.0.0.0/8", STRING] }, STRING, { cidrBlocks: STRING }] };
    expect(toResourceProperties(proxy.unknownCheckingProxy(rules))).toEqual({
      ingress: [{ cidrBlocks: ["10.0.0.0/8", UNKNOWN] }, UNKNOWN, { cidrBlocks: UNKNOWN }],
    });
  });

  test.each<[string, object, unknown]>([
    ["with its value, as on the wire", { value: { a: ["x"] } }, { a: ["x"] }],
    ["with its value as JSON, as in an exported state", { plaintext: '{"a":["x"]}' }, { a: ["x"] }],
    ["with a ciphertext", { ciphertext: "AAAA" }, HIDDEN_SECRET],
    ["with nothing", {}, HIDDEN_SECRET],
    ["that the CLI could not decrypt", { plaintext: '"[secret]"' }, HIDDEN_SECRET],
    ["whose value is not known", { value: STRING }, UNKNOWN],
    ["whose JSON is not known", { plaintext: JSON.stringify(STRING) }, UNKNOWN],
    ["in a secret", { value: secret({ plaintext: '"x"' }) }, "x"],
    ["of malformed JSON", { plaintext: '{"marker' }, HIDDEN_SECRET],
    ["of empty JSON", { plaintext: "" }, HIDDEN_SECRET],
    ["whose JSON is no text", { plaintext: { a: 1 } }, HIDDEN_SECRET],
  ])("unwrap a secret %s", (_, more, expected) => {
    expect(toResourceProperties({ a: secret(more), b: [secret(more)] })).toEqual({ a: expected, b: [expected] });
  });

  test("keep other marked objects, and keys such as __proto__", () => {
    expect(toResourceProperties({ code: { [MARK]: "other", path: "x" } })).toEqual({
      code: { [MARK]: "other", path: "x" },
    });
    const odd = toResourceProperties(JSON.parse('{"tags":{"__proto__":"x","constructor":"y","hasOwnProperty":"z"}}'));
    expect(getAtPath(odd, "tags", "__proto__")).toBe("x");
    expect(getAtPath(odd, "tags", "constructor")).toBe("y");
    expect(getAtPath({}, "constructor")).toBeUndefined();
  });

  test("treat the contents of an asset as unknown, because the SDK returns a promise", () => {
    const asset = { source: new pulumi.asset.StringAsset("text") };
    expect(getAtPath(toResourceProperties(asset), "source", "text")).toBe(UNKNOWN);
    expect(getAtPath(toResourceProperties(proxy.unknownCheckingProxy(asset)), "source", "text")).toBe(UNKNOWN);
  });

  test("pass on an error that is not about an unknown", () => {
    const broken = Object.defineProperty({}, "a", {
      enumerable: true,
      get: () => {
        throw new RangeError("broken");
      },
    });
    expect(() => toResourceProperties(broken)).toThrow(RangeError);
  });
});

describe("reading", () => {
  const value: ResourceValue = { a: [{ b: "x" }], hidden: UNKNOWN, secret: HIDDEN_SECRET, none: null };

  test("at a path gives the value, undefined, or the mark on the way", () => {
    expect(getAtPath(value, "a", 0, "b")).toBe("x");
    for (const path of [["b"], ["a", 1], ["a", "0"], ["a", 0, "b", "c"], ["none"], ["none", "x"]]) {
      expect(getAtPath(value, ...path)).toBeUndefined();
    }
    expect(getAtPath(value, "hidden", "x", 0)).toBe(UNKNOWN);
    expect(getAtPath(value, "secret", "x")).toBe(HIDDEN_SECRET);
  });

  test("elements treats a single value as a list of one", () => {
    expect(toListUnlessUnknownOrSecret(["x", "y"])).toEqual(["x", "y"]);
    expect(toListUnlessUnknownOrSecret("x")).toEqual(["x"]);
    expect(toListUnlessUnknownOrSecret({ a: 1 })).toEqual([{ a: 1 }]);
    expect([toListUnlessUnknownOrSecret(undefined), toListUnlessUnknownOrSecret(null)]).toEqual([[], []]);
    expect([toListUnlessUnknownOrSecret(UNKNOWN), toListUnlessUnknownOrSecret(HIDDEN_SECRET)]).toEqual([
      UNKNOWN,
      HIDDEN_SECRET,
    ]);
  });

  test("of flags knows the strings of some properties", () => {
    expect([true, "true", false, "false"].map(parseBooleanValue)).toEqual([true, true, false, false]);
    expect([undefined, null, "yes", "TRUE", 1].map(parseBooleanValue)).toEqual(Array(5).fill(undefined));
    expect([parseBooleanValue(UNKNOWN), parseBooleanValue(HIDDEN_SECRET)]).toEqual([UNKNOWN, HIDDEN_SECRET]);
  });

  test("without computed properties leaves out what is not known and was not given", () => {
    const outputs: ResourceProperties = {
      given: UNKNOWN,
      computed: UNKNOWN,
      secret: HIDDEN_SECRET,
      known: "x",
      list: [UNKNOWN],
    };
    expect(omitComputedOutputs(outputs, (property) => property === "given")).toEqual({
      given: UNKNOWN,
      secret: HIDDEN_SECRET,
      known: "x",
      list: [UNKNOWN],
    });
  });
});
