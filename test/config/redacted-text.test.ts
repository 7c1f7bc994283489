import { ConfigError, formatProblem } from "../../config/error";
import {
  formatConfigPath,
  formatNestedConfigKeyPath,
  formatRedactedName,
  formatRedactedValue,
} from "../../config/read/redacted-text";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { createSampleConfig, listMessagesAfterEdits, listValidationMessages } from "../support/config/sample";

/** Escape, newline, 8-bit CSI, delete, right-to-left override, zero-width space, line separator, tag character. */
const HOSTILE = "\u001b[2J\n\u009b31m\u007f\u202e\u200b\u2028\u{e0041}";
const SHOWN = "\\u001b[2J\\u000a\\u009b31m\\u007f\\u202e\\u200b\\u2028\\udb40\\udc41";

test("control characters are never printed, in values, names, paths or problems", () => {
  expect(formatRedactedValue(HOSTILE)).toBe(`"${SHOWN.replace("\\u000a", "\\n")}"`);
  expect(formatRedactedName(HOSTILE)).toBe(SHOWN);
  expect(formatConfigPath([HOSTILE])).toBe(`palisade:${SHOWN}`);
  expect(formatConfigPath(["tags", HOSTILE])).toBe(`palisade:tags["${SHOWN.replace("\\u000a", "\\n")}"]`);
  expect(formatNestedConfigKeyPath(`other:${HOSTILE}`, [])).toBe(`other:${SHOWN}`);
  expect(formatProblem({ path: HOSTILE, message: "is wrong", fix: HOSTILE })).toBe(`${SHOWN}: is wrong; ${SHOWN}`);
  expect(new ConfigError(HOSTILE, []).message).toBe(`${SHOWN} has 0 problems:`);
});

test("wherever they are in a configuration", () => {
  const told = [
    ...listMessagesAfterEdits(
      ["tags", { [HOSTILE]: HOSTILE }],
      ["network.vpcCidr", HOSTILE],
      [`network.${HOSTILE}`, 1],
    ),
    ...listValidationMessages(
      { ...toFlatConfigMap(createSampleConfig()), [`palisade:${HOSTILE}`]: "x", "aws:region": HOSTILE },
      [],
      HOSTILE,
    ),
    ...listMessagesAfterEdits(["tags", { [`a${HOSTILE}`]: "1", [`A${HOSTILE}`]: "2" }]),
  ];
  expect(told.length).toBeGreaterThan(6);
  expect(told.filter((message) => /[\p{Cc}\p{Cf}\p{Zl}]/u.test(message))).toEqual([]);
});

test("paths are those of the Pulumi CLI", () => {
  expect(formatConfigPath(["workers", 0, "labels", "a.b"])).toBe('palisade:workers[0].labels["a.b"]');
  expect(formatNestedConfigKeyPath("aws:assumeRole", ["list", 1])).toBe("aws:assumeRole.list[1]");
});

test("no part of a path shows a secret", () => {
  const secret = ["AK", "IAABCDEFGHIJKLMNOP"].join("");
  expect(formatConfigPath([secret, secret])).toBe('palisade:[secret]["[secret]"]');
  expect(formatNestedConfigKeyPath(secret, [])).toBe("[secret]");
  expect(formatNestedConfigKeyPath(["pass", "word:hunter2"].join(""), [])).toBe("password:[secret]");
});

test("the query of a URL is hidden, long values are shortened, numbers keep their names", () => {
  expect(formatRedactedValue("tls://siem.example.com/?x=y 1")).toBe('"tls://siem.example.com/?[hidden] 1"');
  expect(formatRedactedValue("is it? yes")).toBe('"is it? yes"');
  expect(formatRedactedValue("x".repeat(100))).toBe(`"${"x".repeat(79)}...`);
  expect(formatRedactedValue({ a: Number.POSITIVE_INFINITY })).toBe('{"a":"Infinity"}');
});

test("an error lists 50 problems and counts the rest", () => {
  const problems = Array.from({ length: 60 }, (_, index) => ({
    path: `p${index}`,
    message: "is wrong",
    fix: "mend it",
  }));
  const { message, problems: kept } = new ConfigError("file", problems);
  const lines = message.split("\n");
  expect([lines[0], lines[50], lines[51]]).toEqual([
    "file has 60 problems:",
    "  p49: is wrong; mend it",
    "  and 10 more",
  ]);
  expect([lines.length, kept.length]).toEqual([52, 60]);
  expect(new ConfigError("file", problems.slice(0, 50)).message).not.toContain("more");
});
