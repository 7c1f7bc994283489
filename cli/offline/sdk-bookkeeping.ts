/**
 * Switches off what the Pulumi SDK records for each promise and resource to explain a hang or a failure of a real deployment: stack traces, call
 * sites, and a list of unsettled promises. A recording doesn't need them, and they take more time than everything else in a run.
 */
import { findSourceMap } from "node:module";
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { OVERRIDES } from "./sdk-overrides";

/** Runs `work` without the bookkeeping, and always restores it afterwards. `callSites`: keep the places that create resources. */
export async function withoutBookkeeping<T>(
  work: () => Promise<T>,
  { callSites = false }: { readonly callSites?: boolean } = {},
): Promise<T> {
  // The two functions are internal to the SDK. An import would be a copy that the SDK doesn't call.
  const restores = [
    replace(require("@pulumi/pulumi/runtime/debuggable"), "debuggablePromise", (promise: unknown) => promise),
    replace(pulumi.Resource, "stackTrace", callSites ? findProgramLine : () => []),
    ...OVERRIDES.map(({ owner, name, replacement }) => replace(owner, name, replacement)),
    ...(process.env["PALISADE_DEBUG"] === undefined ? [replace(Error, "stackTraceLimit", 0)] : []),
  ];
  try {
    return await work();
  } finally {
    for (const restore of restores) restore();
  }
}

function replace(owner: object, name: string, value: unknown): () => void {
  const original: unknown = Reflect.get(owner, name);
  Reflect.set(owner, name, value);
  return () => Reflect.set(owner, name, original);
}

/** The innermost frame of the team's own code. The SDK would print, map and parse all frames of each resource. */
function findProgramLine(): readonly { uri: string; line: number; column: number }[] {
  const restores = [
    replace(Error, "stackTraceLimit", 50),
    replace(Error, "prepareStackTrace", (_: Error, sites: NodeJS.CallSite[]) => sites),
  ];
  const sites = new Error().stack as unknown as NodeJS.CallSite[];
  for (const restore of restores) restore();
  for (const site of sites) {
    const file = site.getFileName() ?? "";
    if (!isAbsolute(file) || file.includes("node_modules")) continue;
    // cli/loader.cjs gives Palisade's own files no map.
    const map = findSourceMap(file);
    if (map === undefined && file.endsWith(".ts")) continue;
    const at = { lineNumber: site.getLineNumber() ?? 1, columnNumber: site.getColumnNumber() ?? 1 };
    const { lineNumber, columnNumber } = { ...at, ...map?.findOrigin(at.lineNumber, at.columnNumber) };
    return [{ uri: pathToFileURL(file).href, line: lineNumber, column: columnNumber }];
  }
  return [];
}
