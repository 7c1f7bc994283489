import { gzipSync } from "node:zlib";
import { parseMachineConfigText } from "../../../policy/machine-config/machine-config";
import { createHardenedDocuments, toMachineConfigYaml } from "../../support/policy/machine-config-fixture";

const packed = (text: string) => gzipSync(text).toString("base64");
const base64 = (text: string) => Buffer.from(text).toString("base64");
const CONFIG = toMachineConfigYaml(createHardenedDocuments("1.14", "worker"));
const kinds = (text: string) => {
  const read = parseMachineConfigText(text);
  if (read.kind === "documents") return read.documents.map(({ kind }) => kind);
  return read.kind === "unreadable" ? read.problem : "other";
};

describe("machine-config-text", () => {
  test.each([
    ["in clear", CONFIG],
    ["in base64", base64(CONFIG)],
    ["in wrapped base64", (base64(CONFIG).match(/.{1,76}/g) ?? []).join("\n")],
    ["packed", packed(CONFIG)],
    ["as JSON", '{"version": "v1alpha1", "machine": {"type": "worker"}}'],
    ["after an empty document", `---\n---\n${CONFIG}`],
  ])("is Talos documents %s", (_, text) => {
    expect(kinds(text)[0]).toBe("");
  });

  test.each([
    ["a script", "#!/bin/sh\nexit 0\n"],
    ["cloud-init", "#cloud-config\nusers: []\n"],
    ["a password", "correct horse battery staple"],
    ["a word that is base64", "c2VjcmV0"],
    ["a Kubernetes manifest", "apiVersion: v1\nkind: Secret\n"],
    ["a secrets bundle", "cluster:\n  id: a\nsecrets: {}\ncerts: {}\n"],
    ["broken YAML", "a: [\n"],
    ["nothing", ""],
    ["another's version", "apiVersion: karpenter.sh/v1alpha1\nkind: Pool\nspec: &a {b: *a\n"],
    ["another's machine", "machine:\n  name: x\nservices: {}\n"],
    ["a netrc", "machine example.com\n  login a\n  password b\n"],
    ["bytes", Buffer.from([0xff, 0xfe, ...Array(40).fill(0xe9)]).toString("base64")],
  ])("is something else: %s", (_, text) => {
    expect(kinds(text)).toBe("other");
  });

  test.each([
    ["broken YAML", "version: v1alpha1\nmachine:\n  type: [\n", "cannot be read as YAML in line 4"],
    ["broken JSON", '{"machine": {', "cannot be read as YAML in line 1"],
    [
      "another's document",
      `${CONFIG}---\napiVersion: v1\nkind: Secret\n`,
      "has a document that Talos does not know, so Talos rejects all of them",
    ],
    ["a bomb", packed("\0".repeat(20 * 1024 * 1024)), "is gzip that cannot be unpacked"],
    ["a long text", `machine:\n  token: ${"x".repeat(1024 * 1024)}\n`, "is longer than is read"],
  ])("cannot be read: %s", (_, text, expected) => {
    expect(kinds(text)).toBe(expected);
  });
});
