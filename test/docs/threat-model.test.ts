import { readFileSync } from "node:fs";
import { join } from "node:path";

const read = (path: string): string => readFileSync(join(__dirname, "../../docs/design", path), "utf8");
const page = read("threat-model.md");
const links = [...page.matchAll(/^\[(\w+)\]: (\S+) "(.+)"$/gm)].map(([, key, file = "", title]) => ({
  key,
  file,
  title,
}));

it("every claim in the column Cannot links to a test", () => {
  const [, ...rows] = page.split("\n").filter((line) => line.startsWith("| "));
  const claims = rows.flatMap((row) => row.split("|")[3]?.trim().split("; ") ?? row);
  expect(claims.map((claim) => /^\[[^\]]+\]\[(\w+)\]$/.exec(claim)?.[1] ?? claim).sort()).toEqual(
    links.map(({ key }) => key).sort(),
  );
});

it.each(links)("$file has the test: $title", ({ file, title }) => {
  expect(file).toMatch(/^\.\.\/\.\.\/test\/(?:e2e\/lab\/|iam\/|e2e\/providers\/first-up)/);
  expect(read(file).includes(`"${title}",`)).toBe(true);
});
