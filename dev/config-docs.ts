/** docs/reference/configuration.md, generated from the schema. */
import { z } from "zod";
import { optionsOf, shapeOf, unwrapped } from "../config/read/schema-walk";
import { type KeyDoc, keyDoc } from "../config/schema/key";
import { configSchema, SECRET_KEY_MEANINGS, SECRET_KEYS } from "../config/schema/schema";
import { summarizeKey } from "../model/change/key-effects";

export interface KeyRow {
  /** "network.vpcCidr", "workers[].taints[].key". */
  readonly path: string;
  readonly type: string;
  /** JSON of the default, "required", or what happens without the key. */
  readonly fallback: string;
  readonly doc: KeyDoc | undefined;
}

function typeOf(schema: z.ZodType): string {
  const inner = unwrapped(schema);
  if (inner instanceof z.ZodArray) return `list of ${typeOf(inner.element as z.ZodType)}`;
  if (inner instanceof z.ZodRecord) return inner.valueType instanceof z.ZodString ? "map of strings" : "map";
  if (inner instanceof z.ZodObject || inner instanceof z.ZodUnion) return "map";
  if (inner instanceof z.ZodEnum || inner instanceof z.ZodString || inner instanceof z.ZodStringFormat) return "string";
  if (inner instanceof z.ZodLiteral) return typeof [...inner.values][0] === "number" ? "integer" : "string";
  if (inner instanceof z.ZodNumber) return "integer";
  return inner instanceof z.ZodBoolean ? "boolean" : inner.type;
}

function fallbackOf(schema: z.ZodType, doc: KeyDoc | undefined): string {
  if (schema instanceof z.ZodDefault) return code(schema.def.defaultValue);
  if (schema instanceof z.ZodOptional) return doc?.absent ?? "none";
  return "required";
}

function code(value: unknown): string {
  return `\`${typeof value === "string" ? value : JSON.stringify(value)}\``;
}

/** Every key below a schema, with sections before their keys. Alternatives of a union share a row. A key in several of them keeps its first description. */
export function keyRows(schema: z.ZodType, path = ""): readonly KeyRow[] {
  const inner = unwrapped(schema);
  if (inner instanceof z.ZodArray) return keyRows(inner.element as z.ZodType, `${path}[]`);
  const objects = inner instanceof z.ZodUnion ? optionsOf(inner) : inner instanceof z.ZodObject ? [inner] : [];
  const children = new Map<string, z.ZodType>();
  const isInEveryForm = (name: string): boolean => objects.every((object) => shapeOf(object).has(name));
  for (const [name, child] of objects.flatMap((object) => [...shapeOf(object)])) {
    if (!children.has(name)) children.set(name, child);
  }
  return [...children].flatMap(([name, child]) => {
    const childPath = path === "" ? name : `${path}.${name}`;
    const doc = keyDoc(child);
    const fallback = fallbackOf(child, doc);
    const isAlternative = fallback === "required" && !isInEveryForm(name);
    return [
      { path: childPath, type: typeOf(child), fallback: isAlternative ? "required in its form" : fallback, doc },
      ...keyRows(child, childPath),
    ];
  });
}

function cell(text: string): string {
  return text.replaceAll("|", "\\|").replaceAll("\n", " ");
}

function section(name: string, schema: z.ZodType): string {
  const doc = keyDoc(schema);
  const rows = keyRows(schema, name);
  const head = [
    `## palisade:${name}`,
    "",
    doc?.meaning ?? "",
    "",
    `Type: ${typeOf(schema)}. Default: ${fallbackOf(schema, doc)}.${doc?.limits === undefined ? "" : ` Limits: ${doc.limits}.`}`,
    ...(summarizeKey(name) ? ["", `Change: ${summarizeKey(name)}.`] : []),
    ...(doc?.example === undefined ? [] : ["", `Example: ${code(doc.example)}`]),
    "",
  ];
  if (rows.length === 0) return head.join("\n");
  const table = rows.map(({ path, type, fallback, doc: row }) => {
    const example = row?.example === undefined ? "" : code(row.example);
    return `| \`${path}\` | ${[type, fallback, row?.limits ?? "", row?.meaning ?? "", example, summarizeKey(path) ?? ""].map(cell).join(" | ")} |`;
  });
  return [
    ...head,
    "| Key | Type | Default | Limits | Meaning | Example | Change |",
    "|---|---|---|---|---|---|---|",
    ...table,
    "",
  ].join("\n");
}

const INTRODUCTION = `# Configuration

<!-- Generated from config/schema/schema.ts by dev/config-docs.ts: do not edit. -->

Each environment is a Pulumi stack with the stack file \`Pulumi.<environment>.yaml\`. Its name is part of every
resource's name. It has 1 to 12 lowercase letters, digits and dashes, begins with a letter, and does not end with a
dash.

Write every key below under \`config:\`, with the prefix \`palisade:\`. Any other key with that prefix is an error.
Invalid YAML, duplicate keys and numbers with leading zeros are reported first. After that, one message lists all other
problems, each with its path, the value and a fix.

The column "Change" says what a new value does to a running environment. It is empty where the key above or the keys
below decide. \`npx palisade preview ENVIRONMENT --against main\` shows the effects of your change.

Some maps have several forms, such as an image by \`id\`, or by \`owner\` and \`name\`. A key that is "required in its form"
is needed only if you choose that form.

Write identifiers that consist of digits (account ids, versions) in quotes. Paths such as \`palisade:network.vpcCidr\` work with \`pulumi config set --path\`. If
\`aws:region\` is set, it must be the same as \`account.region\`. Keys of other namespaces are only checked for secrets.

The CIDR blocks of \`network.vpcCidr\`, \`network.podCidr\`, \`network.serviceCidr\`, \`access.adminCidrs\` and \`access.clientVpn.clientCidr\` must not overlap.

Anything that looks like a private key, an access key, a token, a webhook or a URL with a password is rejected everywhere in the file: in keys and values of all
namespaces, and in comments. So is every value of a key whose name ends with \`password\`, \`secret\`, \`token\`, \`api-key\`, \`access-key\` or similar, unless it
is a switch (\`true\`, \`enabled\`), an ARN or a Pulumi secret. A password in a comment is not found, because nothing distinguishes it from other text.
`;

function secretSection(): string {
  const rows = SECRET_KEYS.map(
    (name) =>
      `| \`palisade:${name}\` | ${SECRET_KEY_MEANINGS[name]} | \`pulumi config set --secret palisade:${name}\` | ${summarizeKey(name)} |`,
  );
  return [
    "## Secrets",
    "",
    "They are never stored in plain text, and never appear in the plan or in a message.",
    "",
    "| Key | Meaning | Set with | Change |",
    "|---|---|---|---|",
    ...rows,
    "",
  ].join("\n");
}

export function generate(): string {
  const sections = [...shapeOf(configSchema)].map(([name, schema]) => section(name, schema));
  return [INTRODUCTION, ...sections, secretSection()].join("\n");
}
