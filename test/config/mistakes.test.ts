/** What people get wrong in their first stack file: the message names the cause, not what followed from it. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConfigError, formatProblem } from "../../config/error";
import { parseStackFile, readStackFile } from "../../config/read/stack-file";
import { type ConfigEdit, listMessagesAfterEdits, listValidationMessages } from "../support/config/sample";

describe("a value that looks valid", () => {
  test.each<[string, readonly ConfigEdit[], string]>([
    [
      "a number in quotes, of a few",
      [["controlPlane.count", "3"]],
      'palisade:controlPlane.count: must be a number, got "3"; remove the quotes',
    ],
    [
      "a number in quotes, of many",
      [["workers.0.size", "3"]],
      'palisade:workers[0].size: must be a number, got "3"; remove the quotes',
    ],
    [
      "a switch in quotes",
      [["protection.disposable", "false"]],
      'palisade:protection.disposable: must be true or false, got "false"; remove the quotes',
    ],
    [
      "a space at the end",
      [["network.vpcCidr", "10.30.0.0/16 "]],
      'palisade:network.vpcCidr: has a space at its start or end, got "10.30.0.0/16 "; remove it',
    ],
    [
      "curly quotes",
      [["network.vpcCidr", "\u201c10.30.0.0/16\u201d"]],
      'palisade:network.vpcCidr: has curly quotes, which are part of the text in YAML, got "\u201c10.30.0.0/16\u201d"; use straight ones, or none',
    ],
    [
      "a space behind one of a few names",
      [["network.nat", " single"]],
      'palisade:network.nat: has a space at its start or end, got " single"; remove it',
    ],
    [
      "an address in an allow-list",
      [["access.api", { exposure: "allow-list", cidrs: ["203.0.113.10"] }]],
      'palisade:access.api.cidrs[0]: is an address without a prefix, got "203.0.113.10"; write "203.0.113.10/32" for this one address',
    ],
    [
      "an address in the place of a network",
      [["network.vpcCidr", "10.20.0.7"]],
      'palisade:network.vpcCidr: is an address without a prefix, got "10.20.0.7"; write for example "10.20.0.0/16"',
    ],
  ])("%s", (_, edits, told) => {
    expect(listMessagesAfterEdits(...edits)).toEqual([told]);
  });

  test("is reported with its own problem if a space isn't the reason", () => {
    expect(listMessagesAfterEdits(["network.vpcCidr", " 8.8.8.0/33"])[0]).toContain("must be an IPv4 CIDR block");
  });
});

const messages = (text: string): readonly string[] => {
  try {
    parseStackFile("Pulumi.dev.yaml", "dev", text);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(formatProblem);
    throw error;
  }
};
const SECTIONS =
  "palisade:account:\n  id: '1'\npalisade:network:\n  nat: single\n  mode: isolated\npalisade:tags: {}\n";

describe("indentation", () => {
  test('a missing "config:" is one problem', () => {
    const told = ["Pulumi.dev.yaml: has its settings at the top; put config: above them, and indent them below it"];
    expect(messages(SECTIONS)).toEqual(told);
    expect(messages(SECTIONS.replaceAll(/^/gm, "  "))).toEqual(told);
  });

  test("a section beside config: belongs below it", () => {
    expect(messages(`config:\n  palisade:account: {}\n${SECTIONS.slice(-"palisade:tags: {}\n".length)}`)).toEqual([
      "Pulumi.dev.yaml: palisade:tags: is beside config, not below it; indent it like the other settings",
    ]);
  });

  test.each([
    ["a tab", "config:\n  palisade:account:\n\tid: '1'\n    region: x\n  palisade:network: {}\n  palisade:tags: {}\n"],
    ["a tab further down", "config:\n  palisade:account:\n    id: '1'\n\t\tregion: x\n  palisade:network: {}\n"],
  ])("%s is one problem", (_, text) => {
    expect(messages(text)).toEqual([
      expect.stringMatching(
        /^Pulumi\.dev\.yaml:[34]:\d+: is not valid YAML \(a tab in the indentation\); indent with spaces$/,
      ),
    ]);
  });

  test("a key that is indented less than its neighbours is one problem", () => {
    const text =
      "config:\n  palisade:network:\n    nat: single\n   mode: isolated\n    vpcCidr: x\n  palisade:tags: {}\n";
    expect(messages(text)).toEqual([
      expect.stringMatching(/^Pulumi\.dev\.yaml:[45]:\d+: is not valid YAML .*; indent all keys of a section equally$/),
    ]);
  });

  test("a key outside its section is reported with the section that it belongs to", () => {
    expect(listValidationMessages({ "palisade:vpcCidr": "10.20.0.0/16" })).toContain(
      "palisade:vpcCidr: is not a known key; it belongs to palisade:network: indent it below that",
    );
    expect(listMessagesAfterEdits(["controlPlane.sizeGiB", 100])).toEqual([
      "palisade:controlPlane.sizeGiB: is not a known key; it belongs to palisade:controlPlane.volume: indent it below that",
    ]);
  });
});

describe("the stack's name", () => {
  const folder = mkdtempSync(join(tmpdir(), "palisade-mistakes-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const told = (environment: string): string => {
    try {
      return String(readStackFile(folder, environment));
    } catch (error) {
      return error instanceof ConfigError ? error.problems.map(formatProblem).join("\n") : String(error);
    }
  };

  test("with a capital", () => {
    expect(told("Dev")).toBe('stack: must be in lower case, got "Dev"; use dev');
  });

  test.each(["Pulumi.dev.yml", "pulumi.dev.yaml", "Pulumi.dev.yaml.txt"])("%s is nearly its file", (name) => {
    writeFileSync(join(folder, name), "config: {}\n");
    expect(told("dev")).toBe(`Pulumi.dev.yaml: there is no such stack file; rename ${name}`);
    rmSync(join(folder, name));
  });
});
