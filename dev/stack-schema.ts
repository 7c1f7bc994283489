/**
 * Generates the JSON Schema of a stack file, for editors. The schema has names, types and documentation, and accepts
 * every valid file. Formats and rules across keys are left to the preview.
 */
import { z } from "zod";
import { CONFIG_NAMESPACE } from "../config/read/namespace";
import type { StackFileKeyDocumentation } from "../config/schema/key-declaration";
import { SECRET_CONFIG_KEY_DECLARATIONS, SECRET_CONFIG_KEYS, stackConfigSchema } from "../config/schema/schema";

type Schema = Record<string, unknown>;

const SECURE = {
  type: "object",
  properties: { secure: { type: "string", description: "Written by `pulumi config set --secret`." } },
  required: ["secure"],
  additionalProperties: false,
};

export function generateStackSchema(): Schema {
  const { properties = {} } = z.toJSONSchema(stackConfigSchema, {
    target: "draft-7",
    io: "input",
    unrepresentable: "any",
    override: ({ zodSchema, jsonSchema }) => adaptForEditors(jsonSchema, zodSchema._zod.def),
  });
  const sections = Object.entries(properties as Readonly<Record<string, Schema>>).map(([name, section]) => [
    `${CONFIG_NAMESPACE}:${name}`,
    // A section may also be a string, because `pulumi config set` without --path writes JSON in a string.
    {
      ...section,
      type: [section["type"], "string"],
      pattern: String.raw`^\s*[\[{]`,
      patternErrorMessage: `Expected ${section["type"]}.`,
    },
  ]);
  const secrets = SECRET_CONFIG_KEYS.map((name) => [
    `${CONFIG_NAMESPACE}:${name}`,
    {
      ...describe(SECRET_CONFIG_KEY_DECLARATIONS[name]),
      ...(name === "registryPasswords"
        ? { anyOf: [{ type: "object", additionalProperties: SECURE }, SECURE] }
        : SECURE),
    },
  ]);
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Palisade stack file",
    type: "object",
    properties: {
      config: {
        type: "object",
        properties: Object.fromEntries([...sections, ...secrets]),
        // Any value is allowed for keys of other namespaces, and for Pulumi's other forms of a key.
        patternProperties: { [`^(?!${CONFIG_NAMESPACE}:[^:]*$)`]: {} },
        additionalProperties: false,
      },
    },
    // Pulumi's own top-level keys are allowed. A key with a namespace is not, because it belongs below config.
    patternProperties: { "^[^:]*$": {} },
    additionalProperties: false,
  };
}

/** Adapts the JSON Schema that zod generated for one key, in place, for use in editors. */
function adaptForEditors(schema: Schema, definition: object): void {
  const doc = schema["key"] as StackFileKeyDocumentation | undefined;
  // The default appears only in the description, because an editor's completion would insert the defaults of all keys
  // below a section, and so pin them.
  const fallback = schema["default"];
  const absent = fallback === undefined || typeof fallback === "object" ? "" : `\`${fallback}\``;
  if (doc !== undefined) Object.assign(schema, describe({ absent, ...doc }));
  if ("coerce" in definition && definition.coerce === true) schema["type"] = ["string", "number"];
  // No key is required, because Pulumi.yaml can supply any key. A map may then match several forms, so oneOf becomes
  // anyOf.
  if ("oneOf" in schema) schema["anyOf"] = schema["oneOf"];
  for (const name of ["key", "onChange", "required", "oneOf", "default"]) delete schema[name];
}

function describe({ meaning, limits, absent, example }: StackFileKeyDocumentation): Schema {
  const parts = [
    meaning,
    limits && `Limits: ${limits}.`,
    absent && `Default: ${absent}.`,
    example !== undefined && `Example: \`${JSON.stringify(example)}\``,
  ];
  // Markdown links are reduced to their text, because their targets are relative to the manual.
  const description = parts
    .filter(Boolean)
    .join("\n\n")
    .replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1");
  return { description, markdownDescription: description };
}
