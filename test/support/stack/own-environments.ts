/** The tests' own environments: whoever edits the sample stack files changes no test, and contract 1.13, which no sample uses, has one here (prod). */
import { join } from "node:path";
import { checkedEnvironment, type LoadedEnvironment } from "../../../cli/lib/environment";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";

const FILES = join(__dirname, "files");

export function ownStackFile(environment: string): StackFile {
  return readStackFile(FILES, environment);
}

export function ownEnvironment(environment: string): LoadedEnvironment {
  return checkedEnvironment(ownStackFile(environment));
}
