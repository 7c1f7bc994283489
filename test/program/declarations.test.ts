import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import ts from "typescript";
import { PALISADE_ROOT } from "../../cli/lib/root";

test("the package's main declarations import no provider's, which would slow every type check by seconds", () => {
  const files = new Set([join(PALISADE_ROOT, "program/deploy.ts")]);
  const packages = new Set<string>();
  for (const file of files) {
    const { outputText } = ts.transpileDeclaration(readFileSync(file, "utf8"), {});
    for (const { fileName } of ts.preProcessFile(outputText).importedFiles) {
      if (fileName.startsWith(".")) files.add(join(dirname(file), `${fileName}.ts`));
      else packages.add(fileName);
    }
  }
  expect([...packages].filter((name) => name.startsWith("@"))).toEqual(["@pulumi/pulumi"]);
});
