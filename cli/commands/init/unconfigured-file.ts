/** Completes a stack file that has none of Palisade's settings, as `pulumi stack init` and `pulumi config` write it. */
import { join } from "node:path";
import { type Document, isMap, isNode, parseDocument, YAMLMap } from "yaml";
import { readFileText } from "../../../config/read/file-text";
import { isSettingKey } from "../../../config/read/no-settings";
import { qualifyConfigKey, readProjectFile } from "../../../config/read/project-file";
import { getAtDottedPath, isObject } from "../../../config/read/schema-walk";
import { FILE_KEYS } from "../../../config/read/stack-file";
import { readStackYaml } from "../../../config/read/stack-yaml";
import { tryOrUndefined } from "../../../pki/attempt";
import { StackFileText } from "../../stack-file/stack-text";

export interface UnconfiguredStackFile {
  readonly file: StackFileText;
  /** The value of `aws:region`. */
  readonly region: string | undefined;
  /** Whether the file has secrets or a secrets provider that work only with `account.backend`. */
  readonly needsBackend: boolean;
}

/** Returns the environment's stack file, if it exists, is valid YAML, and has none of Palisade's settings. */
export function findUnconfiguredStackFile(folder: string, environment: string): UnconfiguredStackFile | undefined {
  const name = `Pulumi.${environment}.yaml`;
  const read = readFileText(join(folder, name));
  const root = "text" in read && tryOrUndefined(() => readStackYaml(name, read.text, () => name).value ?? {});
  if (!isObject(root) || Object.keys(root).some((key) => !FILE_KEYS.some((known) => known === key))) return undefined;
  const config = root["config"] ?? {};
  if (!isObject(config)) return undefined;
  const project = readProjectFile(folder).name;
  if (Object.keys(config).some((key) => isSettingKey(qualifyConfigKey(key, project)))) return undefined;
  const file = new StackFileText(environment, join(folder, name));
  const region = getAtDottedPath(config, "aws:region");
  // Pulumi Cloud encrypts secrets without a secrets provider in the file, and only it has ESC.
  const usesCloud = JSON.stringify(config).includes('{"secure":') || "environment" in root;
  return {
    file,
    region: typeof region === "string" ? region : undefined,
    needsBackend: file.provider === undefined ? usesCloud : file.kmsProvider?.context["stack"] !== environment,
  };
}

/** A key that holds the place of the new sections while the file is formatted. */
const SECTIONS_KEY = "palisade:sections";

/** Returns the text of a new stack file together with the keys and comments of the existing one. */
export function mergeStackFiles(existing: string, created: string): string {
  const [header = "", sections = ""] = created.split(/^config:\n/m);
  // The failsafe schema reads every value as text, so that 007 and 1.10 stay as they are written.
  const document: Document = parseDocument(existing.replaceAll("\r\n", "\n"), { schema: "failsafe" });
  if (!isMap(document.contents)) document.contents = new YAMLMap();
  const config = document.get("config", true);
  if (!isMap(config)) {
    const comments = isNode(config) ? [config.commentBefore, config.comment].filter(Boolean) : [];
    document.set("config", Object.assign(new YAMLMap(), { commentBefore: comments.join("\n") || null }));
  }
  for (const node of [document.contents, document.get("config")]) if (isMap(node)) node.flow = false;
  document.setIn(["config", SECTIONS_KEY], "here");
  const text = document.toString({ lineWidth: 0 });
  return header + text.replace(`  ${SECTIONS_KEY}: here\n`, () => sections);
}
