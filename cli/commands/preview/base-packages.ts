/** Gives the files of an earlier commit the packages that are installed today, if its lockfile is the same. */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";

const LOCKFILES = ["package-lock.json", "npm-shrinkwrap.json", "pnpm-lock.yaml", "yarn.lock", "bun.lock"];

/** The name of the file that pins other packages in `earlier` than in `folder`. */
export function findChangedLockfile(folder: string, earlier: string): string | undefined {
  const read = (where: string, name: string): string | undefined =>
    existsSync(join(where, name)) ? readFileSync(join(where, name), "utf8") : undefined;
  const present = LOCKFILES.filter((name) => [folder, earlier].some((where) => read(where, name) !== undefined));
  return present.find((name) => read(folder, name) !== read(earlier, name));
}

/** A package that is a folder of the repository `top`, as in a workspace, is taken from the earlier `tree`. */
export function linkPackages(installed: string, top: string, tree: string): void {
  const target = join(tree, relative(top, installed));
  if (!existsSync(installed) || existsSync(target)) return;
  mkdirSync(target, { recursive: true });
  for (const name of readdirSync(installed)) {
    const path = join(installed, name);
    if (name.startsWith("@")) linkPackages(path, top, tree);
    else if (existsSync(path)) {
      const real = relative(top, realpathSync(path));
      const isOwn = !real.startsWith("..") && !isAbsolute(real) && !real.split(sep).includes("node_modules");
      symlinkSync(isOwn ? join(tree, real) : path, join(target, name), "junction");
    }
  }
}
