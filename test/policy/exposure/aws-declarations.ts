/** Every resource type of @pulumi/aws with the paths of its inputs, read from the SDK's type declarations. */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

export interface DeclaredInput {
  /** "encryptAtRest.enabled". Indexes of lists are left out. */
  readonly path: string;
  readonly kind: "boolean" | "string" | "block" | "other";
  readonly comment: string;
}

const ROOT = dirname(require.resolve("@pulumi/aws/package.json"));
/** WAF's and QuickSight's blocks nest almost without end. */
const DEEPEST = 5;
const MEMBER = /(?:\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\s*)?^ +(\w+)\??: (.+);$/gm;

function readBlocks(): ReadonlyMap<string, string> {
  const namespaces = readFileSync(join(ROOT, "types", "input.d.ts"), "utf8").split(/^export declare namespace /m);
  return new Map(
    namespaces.flatMap((text) =>
      [...text.matchAll(/^ {4}interface (\w+) \{$([\s\S]*?)^ {4}\}$/gm)].map(
        ([, name, body = ""]) => [`${/^\w+/.exec(text)?.[0]}.${name}`, body] as const,
      ),
    ),
  );
}

export function readDeclaredInputs(): ReadonlyMap<string, readonly DeclaredInput[]> {
  const blocks = readBlocks();
  const listInputs = (body: string, above: readonly string[]): readonly DeclaredInput[] =>
    [...body.matchAll(MEMBER)].flatMap(([, comment = "", name = "", type = ""]) => {
      const path = [...above, name];
      const block = blocks.get(/inputs\.(\w+\.\w+)/.exec(type)?.[1] ?? "");
      const scalar = /^pulumi\.Input<(?:pulumi\.Input<)?(boolean|string)\b/.exec(type)?.[1];
      const kind = block !== undefined ? "block" : scalar === "boolean" || scalar === "string" ? scalar : "other";
      const own: DeclaredInput = {
        path: path.join("."),
        kind,
        comment: comment.replaceAll(/\s*\n\s*\*?/g, " ").trim(),
      };
      return [own, ...(block === undefined || path.length >= DEEPEST ? [] : listInputs(block, path))];
    });
  const files = readdirSync(ROOT, { recursive: true, encoding: "utf8" });
  return new Map(
    files
      .filter((file) => /^[a-z0-9]+\/(?!get[A-Z])\w+\.d\.ts$/.test(file))
      .flatMap((file) => {
        const code = readFileSync(join(ROOT, file.replace(/\.d\.ts$/, ".js")), "utf8");
        const type = /static __pulumiType = '(aws:[^']+)'/.exec(code)?.[1];
        const body = /^export interface \w+Args \{$([\s\S]*?)^\}$/m.exec(readFileSync(join(ROOT, file), "utf8"))?.[1];
        return type === undefined ? [] : [[type, listInputs(body ?? "", [])] as const];
      }),
  );
}
