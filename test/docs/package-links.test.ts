/** Users read the manual in node_modules/palisade, which has only a part of the repository. */
import { dirname, join, matchesGlob } from "node:path";
import { DOCS, readPage, readProse } from "./pages";

const { files } = JSON.parse(readPage("package.json")) as { readonly files: readonly string[] };
/** npm adds these to every package. */
const ALWAYS_PACKED = ["README.md", "LICENSE", "package.json"];
/** The target of an inline link or of a link definition, without its anchor. */
const LINK = /(?:\]\(|^\[[^\]^]+\]: )(?!https?:)([^\s#)]+)/gm;

function isPacked(path: string): boolean {
  return [...files, ...ALWAYS_PACKED].some((entry) => matchesGlob(path, entry) || path.startsWith(`${entry}/`));
}

it("links from docs/ only to files that the package has", () => {
  const links = DOCS.flatMap((page) =>
    [...readProse(page).matchAll(LINK)].map(([, link = ""]) => ({ page, target: join(dirname(page), link) })),
  );
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ target }) => !isPacked(target))).toEqual([]);
});
