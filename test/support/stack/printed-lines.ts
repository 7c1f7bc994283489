/** Follows the message for a stack file of 0.9.0 that omits protections, as a user would. */
import { parse } from "yaml";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { ConfigError } from "../../../config/error";
import type { StackFile } from "../../../config/read/stack-file";
import { changeStackFileSection } from "./changed-settings";

/** Returns the message with which a stack file is refused. */
export function readRefusal(stackFile: StackFile): string {
  try {
    validateAndPlanEnvironment(stackFile);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error("the stack file is not refused");
}

/** Returns the text that a part of the message has for each file, by the file's name. */
export function readPrintedFiles(message: string, choice: "unchanged" | "safe"): Readonly<Record<string, string>> {
  const part = message.split("To turn a protection on")[choice === "unchanged" ? 0 : 1] ?? "";
  return Object.fromEntries([...part.matchAll(/^# (\S+).*\n((?:.+\n?)+)/gm)].map(([, file, text]) => [file, text]));
}

/** Returns the stack file with the lines that the message prints for it. */
export function addPrintedLines(stackFile: StackFile, message: string, choice: "unchanged" | "safe"): StackFile {
  const sections = parse(readPrintedFiles(message, choice)[`Pulumi.${stackFile.environment}.yaml`] ?? "");
  return Object.entries<Record<string, unknown>>(sections).reduce(
    (file, [key, settings]) => changeStackFileSection(file, key.replace("palisade:", ""), settings),
    stackFile,
  );
}
