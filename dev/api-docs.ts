/**
 * Generates docs/reference/api.md from what the package exports. Doc comments may have the tags `@param`, `@default`
 * and `@example`. `@public` adds a type that is not exported to the page, and `@opaque` leaves out a type's members.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { PALISADE_ROOT } from "../cli/lib/root";
import {
  type ApiDeclaration,
  hasModifier,
  listExportedDeclarations,
  listReferencedDeclarations,
  parseTypeScriptFile,
  readDocComment,
} from "./api-source";
import { renderMarkdownTable, toHeadingAnchor } from "./markdown";

const INTRODUCTION = `# TypeScript API

<!-- Generated from the types and doc comments by dev/api-docs.ts: do not edit. -->

What a Pulumi program can import from the package. The cluster itself is set up in the [stack file](configuration.md).
Types are shown without \`readonly\`, and \`Input\` and \`Output\` are Pulumi's. In the examples, \`cluster\` is the result of
\`deploy()\`.`;

type Member = ts.PropertySignature | ts.PropertyDeclaration | ts.GetAccessorDeclaration | ts.MethodDeclaration;

export function renderApiReference(): string {
  const modules = listEntryPoints().map(([name, file]) => ({ name, file, items: listItems(file) }));
  const described = new Set(modules.flatMap(({ items }) => items));
  const contents = modules.map(
    ({ name, items }) => `- [\`${name}\`](#${toHeadingAnchor(name)}): ${items.map(renderLink).join(", ")}`,
  );
  const sections = modules.flatMap(({ name, file, items }) => [
    `## ${name}`,
    readDocComment(file).text,
    ...items.flatMap((item) => renderItem(item, described)),
  ]);
  return `${[INTRODUCTION, contents.join("\n"), ...sections].filter((block) => block !== "").join("\n\n")}\n`;
}

/** Returns the import name and the parsed source file of each module that package.json exports with types. */
function listEntryPoints(): readonly (readonly [string, ts.SourceFile])[] {
  const { name, exports } = JSON.parse(readFileSync(join(PALISADE_ROOT, "package.json"), "utf8")) as {
    readonly name: string;
    readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
  };
  return Object.entries(exports).flatMap(([path, target]) => {
    if (typeof target === "string") return [];
    const sourcePath = target.types.replace(/^\.\/dist\/(.*)\.d\.ts$/, "$1.ts");
    return [[name + path.slice(1), parseTypeScriptFile(join(PALISADE_ROOT, sourcePath))] as const];
  });
}

/**
 * Lists the declarations that the page describes for a module. Functions come first, and each declaration is followed
 * by the public types that it names. An `...Args` interface is left out, because it is shown with its class.
 */
function listItems(file: ts.SourceFile): readonly ApiDeclaration[] {
  const exported = listExportedDeclarations(file);
  const args = exported.map(findArgsInterface);
  const items = new Set<ApiDeclaration>();
  const add = (item: ApiDeclaration): void => {
    if (items.has(item) || args.some((argsType) => argsType === item)) return;
    items.add(item);
    const types = [findArgsInterface(item), ...(ts.isClassDeclaration(item) ? listMembers(item) : [item])]
      .flatMap((node) =>
        node === undefined || readDocComment(node).tags.has("opaque") ? [] : listReferencedDeclarations(node),
      )
      .filter(
        (type) =>
          readDocComment(type).tags.has("public") || (ts.isInterfaceDeclaration(type) && exported.includes(type)),
      );
    for (const type of types) add(type);
  };
  for (const item of [...exported.filter(ts.isFunctionDeclaration), ...exported]) add(item);
  return [...items];
}

/** Returns the `...Args` interface that a class's constructor takes, or undefined if there is none. */
function findArgsInterface(item: ApiDeclaration): ts.InterfaceDeclaration | undefined {
  if (!ts.isClassDeclaration(item)) return undefined;
  return listParameters(item)
    .flatMap(listReferencedDeclarations)
    .filter(ts.isInterfaceDeclaration)
    .find(({ name }) => name.text === `${item.name?.text}Args`);
}

function listParameters(item: ts.ClassDeclaration | ts.FunctionDeclaration): readonly ts.ParameterDeclaration[] {
  return (ts.isClassDeclaration(item) ? item.members.find(ts.isConstructorDeclaration) : item)?.parameters ?? [];
}

function listMembers(node: ts.ClassDeclaration | ts.InterfaceDeclaration | ts.TypeLiteralNode): readonly Member[] {
  return [...node.members]
    .filter(
      (member): member is Member =>
        ts.isPropertySignature(member) ||
        ts.isPropertyDeclaration(member) ||
        ts.isGetAccessor(member) ||
        ts.isMethodDeclaration(member),
    )
    .filter((member) => !ts.isPrivateIdentifier(member.name) && !hasModifier(member, ts.SyntaxKind.PrivateKeyword));
}

function renderItem(item: ApiDeclaration, described: ReadonlySet<ApiDeclaration>): readonly string[] {
  const { text, tags } = readDocComment(item);
  const example = tags.get("example");
  return [
    `### ${item.name?.text}`,
    text,
    ...(tags.has("opaque") ? [] : renderDefinition(item, described)),
    ...(example === undefined ? [] : ["Example:", example]),
  ];
}

function renderDefinition(item: ApiDeclaration, described: ReadonlySet<ApiDeclaration>): readonly string[] {
  if (ts.isInterfaceDeclaration(item)) return renderMembers("Property", listMembers(item), described);
  if (ts.isTypeAliasDeclaration(item)) {
    const forms = ts.isUnionTypeNode(item.type) ? item.type.types : [item.type];
    const rows = forms.map((form) => [renderType(form, described), readDocComment(form).text]);
    return rows.every(([, text]) => text === "")
      ? [renderType(item.type, described)]
      : renderMarkdownTable(["Form", "Description"], rows);
  }
  const args = findArgsInterface(item);
  const parameters = listParameters(item).map((parameter) => {
    // A constructor may destructure its arguments.
    const name = ts.isIdentifier(parameter.name) ? parameter.name.text : "args";
    return { parameter, name, shown: parameter.questionToken === undefined ? name : `${name}?` };
  });
  const call = `${item.name?.text}(${parameters.map(({ shown }) => shown).join(", ")})`;
  const rows = parameters.map(({ parameter, name, shown }) => [
    `\`${shown}\``,
    renderType(parameter.type, described),
    readDocComment(item).tags.get(`param ${name}`) ?? "",
  ]);
  const table = renderMarkdownTable(["Parameter", "Type", "Description"], rows);
  if (ts.isFunctionDeclaration(item)) return [`\`${call}\` returns ${renderType(item.type, described)}.`, ...table];
  const creation = hasModifier(item, ts.SyntaxKind.AbstractKeyword) ? call.replace(/^\w+/, "super") : `new ${call}`;
  return args === undefined
    ? [`\`${creation}\``, ...table, ...renderMembers("Member", listMembers(item), described)]
    : [
        `\`${creation}\` takes \`${args.name.text}\`:`,
        ...renderMembers("Argument", listMembers(args), described),
        ...renderMembers("Output", listMembers(item), described),
      ];
}

/** Renders a table of members. A member whose type has documented members of its own gets another table below. */
function renderMembers(
  title: string,
  members: readonly Member[],
  described: ReadonlySet<ApiDeclaration>,
): readonly string[] {
  const listNested = ({ type }: Member): readonly Member[] => {
    const nested = type !== undefined && ts.isTypeLiteralNode(type) ? listMembers(type) : [];
    return nested.some((member) => readDocComment(member).text !== "") ? nested : [];
  };
  const rows = members.map((member) => {
    const { text, tags } = readDocComment(member);
    const requiredNote = title === "Argument" ? "required" : undefined;
    const note = member.questionToken === undefined ? requiredNote : "optional";
    const call = ts.isMethodDeclaration(member)
      ? `(${member.parameters.map((parameter) => formatOnOneLine(parameter)).join(", ")})`
      : "";
    return [
      `\`${member.name.getText()}${call.replace(/ = [^,)]*/g, "")}\`${note === undefined ? "" : ` (${note})`}`,
      listNested(member).length > 0 ? "see below" : renderType(member.type, described),
      tags.has("default") ? `${text} Default: ${tags.get("default")}.` : text,
    ];
  });
  return [
    ...renderMarkdownTable([title, "Type", "Description"], rows),
    ...members.flatMap((member) => renderMembers(`In \`${member.name.getText()}\``, listNested(member), described)),
  ];
}

/** Renders a type as code, with a link to the first type in it that the page describes. */
function renderType(type: ts.TypeNode | undefined, described: ReadonlySet<ApiDeclaration>): string {
  // A member without a type annotation is a constant, because all other members have one.
  if (type === undefined) return "constant";
  const target = listReferencedDeclarations(type).find((reference) => described.has(reference));
  return target === undefined
    ? `\`${formatOnOneLine(type)}\``
    : `[\`${formatOnOneLine(type)}\`](#${toHeadingAnchor(target.name?.text ?? "")})`;
}

/** Returns a node's source text on one line, without doc comments, `readonly`, `Readonly<>` and `pulumi.`. */
function formatOnOneLine(node: ts.Node): string {
  const wrapped =
    ts.isTypeReferenceNode(node) && node.typeName.getText() === "Readonly" ? node.typeArguments?.[0] : undefined;
  if (wrapped !== undefined) return formatOnOneLine(wrapped);
  const { text } = node.getSourceFile();
  let result = "";
  let position = node.getStart();
  node.forEachChild((child) => {
    result += text.slice(position, child.getStart()) + formatOnOneLine(child);
    position = child.end;
  });
  return (result + text.slice(position, node.end))
    .replaceAll(/\/\*\*.*?\*\/|\breadonly |\bpulumi\./gs, "")
    .replaceAll(/\s+/g, " ")
    .replaceAll("; }", " }")
    .replace(/^\| /, "");
}

function renderLink({ name }: ApiDeclaration): string {
  return `[${name?.text}](#${toHeadingAnchor(name?.text ?? "")})`;
}
