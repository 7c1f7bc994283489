/**
 * Switches off what the Pulumi SDK records for each promise and resource to explain a hang or a failure of a real deployment: stack traces, call
 * sites, and a list of unsettled promises. A recording doesn't need them, and they take more time than everything else in a run.
 * In their place, it tells the recording where the program meets a value that is not known offline.
 */
import { findSourceMap } from "node:module";
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { AWS_TYPES } from "../../model/aws/services";
import { OVERRIDES } from "./sdk-overrides";

interface Options {
  /** Keep the places that create resources. */
  readonly callSites?: boolean;
  /** Called for an `apply` that doesn't run, with the types of the resources that its value comes from. */
  readonly onSkip?: (types: readonly string[]) => void;
  /** Called when the program calls a function that is mocked only as far as Palisade's components need it. */
  readonly onLookup?: (token: string) => void;
}

/** Runs `work` without the bookkeeping, and always restores it afterwards. */
export async function withoutBookkeeping<T>(
  work: () => Promise<T>,
  { callSites, onSkip, onLookup }: Options = {},
): Promise<T> {
  // The two functions are internal to the SDK. An import would be a copy that the SDK doesn't call.
  const restores = [
    replace(require("@pulumi/pulumi/runtime/debuggable"), "debuggablePromise", (promise: unknown) => promise),
    replace(pulumi.Resource, "stackTrace", callSites ? findProgramLine : () => []),
    ...(onSkip ? [watchApplies(onSkip)] : []),
    ...OVERRIDES.map(({ owner, name, replacement }) => replace(owner, name, replacement)),
    ...(onLookup ? (["invoke", "invokeOutput"] as const).map((name) => watchLookups(name, onLookup)) : []),
    ...(process.env["PALISADE_DEBUG"] === undefined ? [replace(Error, "stackTraceLimit", 0)] : []),
  ];
  try {
    return await work();
  } finally {
    for (const restore of restores.toReversed()) restore();
  }
}

function replace(owner: object, name: string, value: unknown): () => void {
  const original: unknown = Reflect.get(owner, name);
  Reflect.set(owner, name, value);
  return () => Reflect.set(owner, name, original);
}

/** The core SDK's own callbacks, as of `interpolate`, create no resources. */
function watchApplies(onSkip: NonNullable<Options["onSkip"]>): () => void {
  const { prototype } = pulumi.Output as unknown as { prototype: pulumi.Output<unknown> };
  const { apply } = prototype;
  return replace(prototype, "apply", function (this: Internals, callback: unknown, runsWithUnknowns?: boolean) {
    if (!runsWithUnknowns && !/@pulumi[\\/]pulumi/.test(listCallSites(3)[2]?.getFileName() ?? "")) {
      const note = async () =>
        (await this.isKnown) || onSkip([...(await this.allResources())].map((one) => one.__pulumiType));
      // The result of `apply` has the same error.
      note().catch(() => undefined);
    }
    return Reflect.apply(apply, this, [callback, runsWithUnknowns]);
  });
}

/** The fields that the mock lacks stay unset. As unknowns, they would stop programs that 0.3.0 ran. */
function watchLookups(name: "invoke" | "invokeOutput", onLookup: NonNullable<Options["onLookup"]>): () => void {
  const invoke = pulumi.runtime[name];
  return replace(pulumi.runtime, name, (...call: Parameters<typeof pulumi.runtime.invoke>): unknown => {
    const [token, , opts] = call;
    const isOwn = /^palisade:(?!index:)/.test(Reflect.get(opts?.parent ?? {}, "__pulumiType"));
    if (!isOwn && AWS_TYPES[token]?.answer !== undefined) onLookup(token);
    return invoke(...call);
  });
}

interface Internals {
  readonly isKnown: Promise<boolean>;
  allResources(): Promise<ReadonlySet<{ readonly __pulumiType: string }>>;
}

/** The first is this function. */
function listCallSites(limit: number): readonly NodeJS.CallSite[] {
  const restores = [
    replace(Error, "stackTraceLimit", limit),
    replace(Error, "prepareStackTrace", (_: Error, sites: NodeJS.CallSite[]) => sites),
  ];
  const sites = new Error().stack as unknown as NodeJS.CallSite[];
  for (const restore of restores) restore();
  return sites;
}

/** The innermost frame of the team's own code. The SDK would print, map and parse all frames of each resource. */
function findProgramLine(): readonly { uri: string; line: number; column: number }[] {
  for (const site of listCallSites(50)) {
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
