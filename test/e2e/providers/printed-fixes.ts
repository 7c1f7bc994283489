/** Does what a user does with a command's output: pastes each printed block where its instruction says. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { isMap, isSeq, parse, parseDocument } from "yaml";
import type { NeedFix } from "../../../policy/needs/need";

const INSTRUCTION = /^( *)((?:Add to|Set in) .*):$/;
const IN_PROGRAM = /^(Add to allow of|Set in) the ApplicationNamespace "(.+)"$/;
const IN_STACK_FILE = /^(Add to allow of|Set in) (\S+) in gitOps\.repositories$/;

/** Returns each instruction with the lines that are indented below it. A block that is printed twice counts once. */
export function readPrintedFixes(output: string): readonly NeedFix[] {
  const lines = output.split("\n");
  const fixes = lines.flatMap((line, index) => {
    const [, indent, instruction] = INSTRUCTION.exec(line) ?? [];
    return instruction === undefined ? [] : [{ instruction, lines: takeIndented(lines, index + 1, `${indent}  `) }];
  });
  return [...new Map(fixes.map((fix) => [JSON.stringify(fix), fix])).values()];
}

function takeIndented(lines: readonly string[], start: number, indent: string): readonly string[] {
  const end = lines.findIndex((line, index) => index >= start && !line.startsWith(indent));
  return lines.slice(start, end === -1 ? undefined : end).map((line) => line.slice(indent.length));
}

/** Throws for an instruction that it can't follow, so that none is skipped. */
export function applyFix(files: { readonly program: string; readonly stackFile: string }, fix: NeedFix): void {
  const inProgram = IN_PROGRAM.exec(fix.instruction);
  const [, verb, namespace] = inProgram ?? IN_STACK_FILE.exec(fix.instruction) ?? [];
  if (namespace === undefined) throw new Error(`the test can't follow "${fix.instruction}":\n${fix.lines.join("\n")}`);
  const [file, paste] = inProgram ? [files.program, pasteIntoProgram] : [files.stackFile, pasteIntoStackFile];
  writeFileSync(file, paste(readFileSync(file, "utf8"), namespace, verb !== "Set in", fix.lines));
}

function pasteIntoProgram(text: string, namespace: string, isAllow: boolean, lines: readonly string[]): string {
  const declaration = `new ApplicationNamespace("${namespace}", {\n    cluster,\n`;
  if (!text.includes(declaration)) throw new Error(`the program lacks ${declaration}`);
  const start = text.indexOf(declaration) + declaration.length;
  const end = text.indexOf("\n  });", start - 1) + 1;
  const [before, settings, after] = [text.slice(0, start), text.slice(start, end), text.slice(end)];
  const indent = (depth: number) => lines.map((line) => `${" ".repeat(depth)}${line}\n`).join("");
  if (!isAllow) return before + settings + indent(4) + after;
  const withAllow = /^ {4}allow: /m.test(settings) ? settings : `${settings}    allow: {\n    },\n`;
  return before + withAllow.replace(/^ {4}allow: .*?^(?= {4}\},)/ms, (entries) => entries + indent(6)) + after;
}

function pasteIntoStackFile(text: string, namespace: string, isAllow: boolean, lines: readonly string[]): string {
  const document = parseDocument(text);
  const repositories = document.getIn(["config", "palisade:gitOps", "repositories"]);
  const entries = isSeq(repositories) ? repositories.items.filter(isMap) : [];
  const entry = entries.find((one) => one.get("namespace") === namespace);
  if (entry === undefined) throw new Error(`gitOps.repositories lacks ${namespace}`);
  for (const [key, value] of Object.entries(parse(lines.join("\n"))))
    entry.setIn(isAllow ? ["allow", key] : [key], document.createNode(value));
  return String(document);
}

/**
 * Writes the entries that accept a chart's failures to policy/suppressions.yaml with a reason and an owner, and returns
 * them. The entries that would accept a warning are left out.
 */
export function applyPrintedSuppressions(project: string, output: string): readonly { readonly urn: string }[] {
  const suppressions = [...output.matchAll(/^To accept the chart .*?\n\n(.*?)\n\n/gms)].map(([, entry = ""]) => ({
    ...parse(entry)[0],
    reason: "reviewed with the chart",
    owner: "platform team",
  }));
  const file = join(project, "policy/suppressions.yaml");
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify({ suppressions }));
  return suppressions;
}
