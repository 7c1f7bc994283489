import { ConfigError, formatProblem } from "../../config/error";
import { parseStackFile } from "../../config/read/stack-file";

function listProblemMessages(text: string, file = "f.yaml"): readonly string[] {
  try {
    parseStackFile(file, "dev", text);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(formatProblem);
    throw error;
  }
}

function settings(text: string): readonly string[] {
  return listProblemMessages(`config:\n  palisade:tags: ${text}\n`);
}

describe("numbers that YAML reads differently from how they are written", () => {
  test.each([
    ["011122223333", "is read as the number 11122223333 instead of as written, got 011122223333; put it in quotes"],
    ["0815", "is read as the number 815 instead of as written, got 0815; put it in quotes"],
    ["0x1F", "is read as the number 31 instead of as written, got 0x1F; put it in quotes, or write 31"],
    ["1e3", "is read as the number 1000 instead of as written, got 1e3; put it in quotes, or write 1000"],
    ["4.0", "is read as the number 4 instead of as written, got 4.0; put it in quotes, or write 4"],
    [
      "99999999999999999999",
      "is read as the number 100000000000000000000 instead of as written, got 99999999999999999999; put it in quotes, or write a number with fewer digits",
    ],
    [
      ".nan",
      "is read as the number NaN instead of as written, got .nan; put it in quotes, or write a number with fewer digits",
    ],
    [
      ".inf",
      "is read as the number Infinity instead of as written, got .inf; put it in quotes, or write a number with fewer digits",
    ],
  ])("%s", (written, expected) => {
    expect(settings(`{a: [x, ${written}]}`)).toEqual([`palisade:tags.a[1]: ${expected}`]);
  });

  test.each(["4711", "-1", "2.5", "0", '"0815"', "!!str 0815", "1.36.2", "v1"])(
    "%s is read as it is written",
    (written) => {
      expect(settings(`{a: ${written}}`)).toEqual([]);
    },
  );

  test("all are reported at once, each at its path", () => {
    expect(listProblemMessages("config:\n  palisade:a: {id: 01}\n  b: 02\n  aws:c: 03\nencryptionsalt: 04\n")).toEqual([
      "palisade:a.id: is read as the number 1 instead of as written, got 01; put it in quotes",
      "palisade:b: is read as the number 2 instead of as written, got 02; put it in quotes",
      "aws:c: is read as the number 3 instead of as written, got 03; put it in quotes",
      "f.yaml: encryptionsalt: is read as the number 4 instead of as written, got 04; put it in quotes",
      "f.yaml: encryptionsalt: must be a text; restore what the Pulumi CLI wrote there",
    ]);
  });
});

describe("YAML features beyond maps, lists and values", () => {
  test.each([
    [
      "{a: !secret hunter2}",
      "palisade:tags.a: has a YAML tag, which has no meaning here, got !secret; write the plain value",
    ],
    [
      '{a: !!js/function "x"}',
      "palisade:tags.a: has a YAML tag, which has no meaning here, got tag:yaml.org,2002:js/function; write the plain value",
    ],
    ["{5: c}", "palisade:tags: has a key that is not text, got 5; write a plain name, or put it in quotes"],
    ["{? {pass: hunter2} : c}", "palisade:tags: has a key that is not text; write a plain name, or put it in quotes"],
    ["&x [*x]", "f.yaml:2:22: has an alias within its own anchor; write the values out"],
    ["{x: &x {y: *x}}", "f.yaml:2:29: has an alias within its own anchor; write the values out"],
    [`${"[".repeat(40)}${"]".repeat(40)}`, "palisade:tags"],
  ])("%s is rejected", (text, expected) => {
    expect(settings(text)).toEqual([expect.stringContaining(expected)]);
  });

  test("no warning of the YAML library quotes the file", () => {
    const warn = jest.spyOn(process, "emitWarning").mockImplementation(() => undefined);
    try {
      settings("\n    ? {name: hunter2}\n    : c\n    x: !unknown hunter2");
      expect(warn).not.toHaveBeenCalled();
    } finally {
      warn.mockRestore();
    }
  });

  test("%YAML 1.1, in which no is false", () => {
    expect(listProblemMessages("%YAML 1.1\n---\nconfig: {a: no}\n")).toEqual([
      "f.yaml: has a %YAML directive, which changes what values mean; remove the line",
    ]);
  });

  test("aliases repeat a value, and cannot fill the memory", () => {
    expect(parseStackFile("f.yaml", "dev", "config:\n  a: &a [x, y]\n  b: *a\n").values).toEqual({
      "palisade:a": '["x","y"]',
      "palisade:b": '["x","y"]',
    });
    const bomb = Array.from(
      { length: 9 },
      (_, level) => `  a${level + 1}: &a${level + 1} [${`*a${level},`.repeat(9)}]\n`,
    );
    expect(listProblemMessages(`config:\n  a0: &a0 [x]\n${bomb.join("")}`)).toEqual([
      "f.yaml:6:32: has aliases that repeat more than 10000 values; use fewer of them",
    ]);
  });
});

test("each invalid line gives one problem in plain words", () => {
  expect(listProblemMessages(`config: ${"[".repeat(20_000)}`)).toEqual([
    expect.stringMatching(/^f\.yaml:1:\d+: is not valid YAML \(brackets nested too deep\);/),
  ]);
  expect(listProblemMessages("config: {}\n---\nconfig: {}\n")).toEqual([
    "f.yaml:2:1: is not valid YAML (a second document); correct the line or the one above it",
  ]);
});

test("control characters in the file, and in its name, never reach the terminal", () => {
  expect(listProblemMessages("config:\n  a: x\u001b[31m\n")).toEqual([
    "f.yaml:2: has a control character; remove it, and save the file as UTF-8",
  ]);
  expect(listProblemMessages("[]", "f\u001b\n.yaml")).toEqual([
    "f\\u001b\\u000a.yaml: must be a map with the key config; write the settings below config:",
  ]);
  expect(listProblemMessages('"\\e[2J\\nx": x\nconfig: {}\n')).toEqual([
    expect.stringMatching(/^f\.yaml: \\u001b\[2J\\u000ax: is not a key of a stack file;/),
  ]);
});

describe("values that the Pulumi CLI may read differently", () => {
  test.each([
    ["12_000", "number"],
    ["0b11", "number"],
    ["2026-11-25", "date"],
    ["2026-11-25T10:00:00Z", "date"],
  ])("%s is reported unless it is in quotes", (text, reading) => {
    expect(settings(`{rev: ${text}}`)).toEqual([
      `palisade:tags.rev: may be read as a ${reading} by the Pulumi CLI, got ${text}; put it in quotes`,
    ]);
    expect(settings(`{rev: "${text}"}`)).toEqual([]);
  });

  test("a merge key is reported in every namespace, and never used", () => {
    const merge = [
      "palisade:tags: has a YAML merge key; replace << with the values that it refers to, because Palisade does not support merge keys",
    ];
    expect(settings("{<<: {a: b}, c: d}")).toEqual(merge);
    expect(listProblemMessages("config:\n  aws:defaultTags: {<<: {a: b}}\n")).toEqual([
      merge[0]?.replace("palisade:tags", "aws:defaultTags"),
    ]);
    expect(settings('{"<<": d}')).toEqual([]);
  });
});

describe("comments", () => {
  test.each([
    "https://<user>:<password>@host/",
    `postgres://user:${"$"}{PASSWORD}@host/db`,
    "see https://hooks.slack.com/services/... in the vault",
    "AKIAIOSFODNN7EXAMPLE is the documentation's key",
    "AKIAXXXXXXXXXXXXXXXX",
    "Bearer xxxxxxxxxxxxxxxxxxxx",
    "abcdef.0123456789abcdef",
    "see https://wiki.example.com/a?key=OPS-1234",
    "https://acme@dev.azure.com/acme/platform/_git/palisade",
  ])("%s stands for a secret, and isn't one", (text) => {
    expect(listProblemMessages(`# ${text}\nconfig:\n  palisade:tags: {a: b}\n`)).toEqual([]);
  });
});

test("a file with CR line ends is read as the Pulumi CLI reads it", () => {
  const text = "# a\nconfig:\n  palisade:a:\n    b: 1\n";
  expect(parseStackFile("f.yaml", "dev", text.replaceAll("\n", "\r"))).toEqual(parseStackFile("f.yaml", "dev", text));
});

test.each([
  ["```yaml\nconfig:\n  a: 1\n  b: 2\n```\n", /^f\.yaml:1: has a Markdown code fence; remove/],
  ["config:\n\u00a0\u00a0a: 1\n\u00a0\u00a0b: 2\n", /^f\.yaml:2: has a no-break space/],
  ["config:\n  palisade:a:\u00a01\n", /^f\.yaml:2: has a no-break space/],
  ["config:\n  a:\n    - @patches/a.yaml\n", /^f\.yaml:3:7: .*; put the value in quotes$/],
])("%j gets one message that names the cause", (text, message) => {
  expect(listProblemMessages(text)).toEqual([expect.stringMatching(message)]);
});

test("a no-break space in a comment or inside a text is left alone", () => {
  expect(listProblemMessages('config:\n  # a:\u00a0b\n  a: "b:\u00a0c"\n')).toEqual([]);
});
