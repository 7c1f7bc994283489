import type { StackFile } from "../../../config/read/stack-file";

/** Returns a copy of a stack file with other settings in one section. */
export function changeStackFileSection(
  stackFile: StackFile,
  section: string,
  settings: Readonly<Record<string, unknown>>,
): StackFile {
  const key = `palisade:${section}`;
  const before = JSON.parse(stackFile.values[key] ?? "{}") as Readonly<Record<string, unknown>>;
  return { ...stackFile, values: { ...stackFile.values, [key]: JSON.stringify({ ...before, ...settings }) } };
}
