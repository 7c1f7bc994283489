/** Assembles a page's samples into whole stack files and programs, by the rules in CONTRIBUTING.md ("Write docs"). */
import { isDeepStrictEqual } from "node:util";
import { parse, parseAllDocuments, stringify } from "yaml";
import { isObject } from "../../config/read/schema-walk";
import { readBlocks, readPage } from "./pages";

export interface Sample {
  readonly page: string;
  readonly stackFile: string;
  readonly program: string;
}

const BASE = parse(readPage("test/support/stack/files/Pulumi.staging.yaml")).config;

export const CONFIGURATION = "docs/reference/configuration.md";
/**
 * An existing VPC and isolation exclude other examples of that page, and a login needs a secret and a suppression. So
 * these only get the configuration check, in configuration.test.ts.
 */
const STANDS_ALONE = /^ {2}(?:vpcId:|mode: isolated)|^palisade:registryLogins:/m;

const PRELUDE = `import * as aws from "@pulumi/aws";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { ApplicationNamespace, deploy, PodRole } from "palisade";
export = async () => {
const cluster = await deploy();`;

/** As few as possible, because each takes seconds to record. */
export function assembleSamples(page: string): readonly Sample[] {
  const blocks = readBlocks(page, "yaml").filter((block) => page !== CONFIGURATION || !STANDS_ALONE.test(block));
  const stackFiles = [...blocks.filter((block) => /^config:/m.test(block)), ...mergeFragments(blocks)];
  const programs = joinStatements(readBlocks(page, "ts", "typescript"));
  const last = stackFiles.at(-1) ?? stringify({ config: BASE });
  const withoutProgram = programs.length === 0 ? stackFiles : stackFiles.slice(0, -1);
  return [
    ...withoutProgram.map((stackFile) => ({ page, stackFile, program: wrapStatements([]) })),
    ...programs.map((program) => ({ page, stackFile: last, program })),
  ];
}

/** A fragment that changes a value of an earlier one starts another stack file, so that the gate sees both values. */
function mergeFragments(blocks: readonly string[]): readonly string[] {
  const fragments = blocks
    .flatMap((block) => parseAllDocuments(block).map((document): unknown => document.toJS()))
    .filter((value) => isObject(value) && Object.keys(value).some((key) => key.startsWith("palisade:")));
  const merged: unknown[] = [];
  for (const fragment of fragments) {
    const next = merge(merged.at(-1), fragment);
    const keepsEarlierValues = isDeepStrictEqual(merge(next, merged.at(-1) ?? {}), next);
    if (keepsEarlierValues) merged.pop();
    merged.push(next);
  }
  return merged.map((settings) => stringify({ config: merge(BASE, settings) }));
}

/** Maps merge by key. List items merge by name, and are otherwise appended once. */
export function merge(base: unknown, added: unknown): unknown {
  if (isObject(base) && isObject(added)) {
    return { ...base, ...Object.fromEntries(Object.entries(added).map(([key, one]) => [key, merge(base[key], one)])) };
  }
  if (!Array.isArray(base) || !Array.isArray(added)) return added;
  const identify = (item: unknown): string => JSON.stringify(isObject(item) ? (item["name"] ?? item) : item);
  const items = new Map<string, unknown>();
  for (const item of [...base, ...added]) items.set(identify(item), merge(items.get(identify(item)), item));
  return [...items.values()];
}

/** Statements continue the program before them, unless they create one of its resources again. */
function joinStatements(blocks: readonly string[]): readonly string[] {
  const programs: { readonly start: string | undefined; readonly statements: string[] }[] = [];
  for (const block of blocks) {
    const last = programs.at(-1);
    const earlier = listResources([last?.start, ...(last?.statements ?? [])].join("\n"));
    if (/^export /m.test(block)) programs.push({ start: block, statements: [] });
    else if (last === undefined || listResources(block).some((resource) => earlier.includes(resource))) {
      programs.push({ start: undefined, statements: [block] });
    } else last.statements.push(block);
  }
  return programs.map(({ start, statements }) =>
    start === undefined ? wrapStatements(statements) : extendProgram(start, statements),
  );
}

function listResources(source: string): readonly string[] {
  return [...source.matchAll(/new ([\w.]+)\(\s*"([^"]+)"/g)].map(([, type, name]) => `${type} ${name}`);
}

function wrapStatements(statements: readonly string[]): string {
  return `${PRELUDE}\n${nestBlocks(statements)}\nreturn cluster.outputs;\n};\n`;
}

/** Inserts before the program's last `return`, and adds the imports that the statements may rely on. */
function extendProgram(program: string, statements: readonly string[]): string {
  if (statements.length === 0) return program;
  const end = program.lastIndexOf("return ");
  const imports = PRELUDE.slice(0, PRELUDE.indexOf("export"));
  const body = program
    .slice(0, end)
    .replaceAll(/^import .* from "(?:palisade|@pulumi\/(?:aws|kubernetes|pulumi))";$/gm, "");
  return `${imports}${body}${nestBlocks(statements)}\n${program.slice(end)}`;
}

/** Each block sees the variables of those before it, and may declare them again. */
function nestBlocks(statements: readonly string[]): string {
  return statements.map((block) => `{\n${block}`).join("") + "}".repeat(statements.length);
}
