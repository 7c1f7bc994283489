/**
 * Reads declarations and their doc comments from TypeScript source. The files are only parsed, because a type checker
 * would load the declarations of `@pulumi/aws`, which takes many seconds.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import ts from "typescript";

export type ApiDeclaration =
  ts.ClassDeclaration | ts.FunctionDeclaration | ts.InterfaceDeclaration | ts.TypeAliasDeclaration;

export interface DocComment {
  /** The comment's Markdown text, up to the first tag. */
  readonly text: string;
  /** The text after each tag, keyed by `default`, `example`, `param NAME` and so on. */
  readonly tags: ReadonlyMap<string, string>;
}

const files = new Map<string, ts.SourceFile>();

/** Parses a TypeScript file, or returns the cached result. */
export function parseTypeScriptFile(path: string): ts.SourceFile {
  const file = files.get(path) ?? ts.createSourceFile(path, readFileSync(path, "utf8"), ts.ScriptTarget.Latest, true);
  files.set(path, file);
  return file;
}

/**
 * Lists the functions, classes and types that a file exports or re-exports. Throws for any other export, so that no
 * export is silently left out of the API page.
 */
export function listExportedDeclarations(file: ts.SourceFile): readonly ApiDeclaration[] {
  return file.statements.flatMap((statement) => {
    const isExported = ts.canHaveModifiers(statement) && hasModifier(statement, ts.SyntaxKind.ExportKeyword);
    if (!isExported && !ts.isExportDeclaration(statement)) return [];
    if (isDeclaration(statement)) return [statement];
    const found = listBindings(statement).map(({ name }) => findDeclaration(file, name.text));
    if (found.length > 0 && found.every((declaration) => declaration !== undefined)) return found;
    throw new Error(
      `${file.fileName}: cannot document "${statement.getText()}"; export functions, classes or types by name`,
    );
  });
}

/** Returns the declaration of a name that a file uses, following imports and re-exports within the repository. */
export function findDeclaration(file: ts.SourceFile, name: string): ApiDeclaration | undefined {
  for (const statement of file.statements) {
    if (isDeclaration(statement) && statement.name?.text === name) return statement;
    const binding = listBindings(statement).find((specifier) => specifier.name.text === name);
    if (binding === undefined) continue;
    const from = (statement as ts.ImportDeclaration | ts.ExportDeclaration).moduleSpecifier;
    if (from === undefined || !ts.isStringLiteral(from) || !from.text.startsWith(".")) continue;
    const source = parseTypeScriptFile(join(dirname(file.fileName), `${from.text}.ts`));
    return findDeclaration(source, (binding.propertyName ?? binding.name).text);
  }
  return undefined;
}

/** Lists the repository's declarations that the type references in a syntax node refer to. */
export function listReferencedDeclarations(node: ts.Node): readonly ApiDeclaration[] {
  const own = ts.isTypeReferenceNode(node) ? findDeclaration(node.getSourceFile(), node.typeName.getText()) : undefined;
  const found = own === undefined ? [] : [own];
  node.forEachChild((child) => void found.push(...listReferencedDeclarations(child)));
  return found;
}

export function hasModifier(node: ts.HasModifiers, kind: ts.SyntaxKind): boolean {
  return ts.getModifiers(node)?.some((modifier) => modifier.kind === kind) === true;
}

/** Returns the doc comment before a syntax node. For a source file, returns its first doc comment. */
export function readDocComment(node: ts.Node): DocComment {
  // The comment of a union's alternative comes before its "|", so the search starts at the previous alternative's end.
  const siblings = ts.isSourceFile(node) || !ts.isUnionTypeNode(node.parent) ? [] : node.parent.types;
  const start =
    siblings.length === 0 ? node.pos : (siblings.findLast(({ end }) => end <= node.pos)?.end ?? node.parent.pos);
  const before = node.getSourceFile().text.slice(start, node.getStart());
  const comments = [...before.matchAll(/\/\*\*(.*?)\*\//gs)].map(([, body = ""]) => body);
  const body = (ts.isSourceFile(node) ? comments[0] : comments.at(-1)) ?? "";
  const [text = "", ...tags] = body.replaceAll(/^(?: *\* ?| )/gm, "").split(/^@/m);
  return {
    text: text.trim(),
    tags: new Map(
      tags.map((tag) => {
        const [name = ""] = /^(?:param )?\w+/.exec(tag) ?? [];
        return [name, tag.slice(name.length).trim()];
      }),
    ),
  };
}

function isDeclaration(node: ts.Node): node is ApiDeclaration {
  return (
    ts.isClassDeclaration(node) ||
    ts.isFunctionDeclaration(node) ||
    ts.isInterfaceDeclaration(node) ||
    ts.isTypeAliasDeclaration(node)
  );
}

function listBindings(statement: ts.Statement): readonly (ts.ImportSpecifier | ts.ExportSpecifier)[] {
  let clause: ts.NamedImportBindings | ts.NamedExportBindings | undefined;
  if (ts.isImportDeclaration(statement)) clause = statement.importClause?.namedBindings;
  else if (ts.isExportDeclaration(statement)) clause = statement.exportClause;
  return clause !== undefined && "elements" in clause ? clause.elements : [];
}
