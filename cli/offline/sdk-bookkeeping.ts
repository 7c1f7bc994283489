/**
 * Patches the Pulumi SDK for the duration of an offline preview.
 *
 * The SDK collects stack traces, call sites and a list of unsettled promises, to explain a hang or a failure of a real
 * deployment. An offline preview doesn't need them, and they take more time than everything else in a run. So these are
 * replaced:
 *
 * - `debuggablePromise` returns its promise without tracking it.
 * - `getStackTrace` returns at most the one frame that created the resource.
 * - `Error.stackTraceLimit` is 0, unless PALISADE_DEBUG is set.
 *
 * `Output.prototype.apply`, `runtime.invoke` and `runtime.invokeOutput` are wrapped, to report where the program uses a
 * value that isn't known offline. The replacements of sdk-overrides.ts are installed here too.
 */
import { findSourceMap } from "node:module";
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { AWS_RESOURCE_TYPES } from "../../model/aws/services";
import { PULUMI_SDK_PATCHES } from "./sdk-overrides";

interface SdkPatchOptions {
  /** Whether to keep the position in the source code that creates each resource. */
  readonly callSites?: boolean;
  /**
   * Called for each `apply` callback that is skipped because its value is unknown. It receives the types of the
   * resources that the value comes from.
   */
  readonly onSkip?: (types: readonly string[]) => void;
  /**
   * Called with the function's token when the team's program calls a provider function that model/aws mocks, such as
   * `getAmi`. That mock has only the fields that Palisade's own components need.
   */
  readonly onLookup?: (token: string) => void;
}

/**
 * Runs `work` with the Pulumi SDK patched for an offline preview, and restores the SDK afterwards, even after an error.
 */
export async function runWithPatchedPulumiSdk<T>(
  work: () => Promise<T>,
  { callSites, onSkip, onLookup }: SdkPatchOptions = {},
): Promise<T> {
  // `debuggablePromise` and `getStackTrace` are internal to the SDK. Their modules are loaded with `require`, because
  // `import` would return a copy of their exports, and patching the copy wouldn't affect the SDK.
  const restores = [
    replaceProperty(require("@pulumi/pulumi/runtime/debuggable"), "debuggablePromise", (promise: unknown) => promise),
    // The SDK takes a resource's position from the fourth frame, which follows those of the three constructors.
    replaceProperty(require("@pulumi/pulumi/runtime/stackTrace"), "getStackTrace", () =>
      callSites ? [undefined, undefined, undefined, findProgramLine()] : [],
    ),
    ...(onSkip ? [watchApplies(onSkip)] : []),
    ...PULUMI_SDK_PATCHES.map(({ owner, name, replacement }) => replaceProperty(owner, name, replacement)),
    ...(onLookup ? (["invoke", "invokeOutput"] as const).map((name) => watchLookups(name, onLookup)) : []),
    ...(process.env["PALISADE_DEBUG"] === undefined ? [replaceProperty(Error, "stackTraceLimit", 0)] : []),
  ];
  try {
    return await work();
  } finally {
    for (const restore of restores.toReversed()) restore();
  }
}

/** Sets a property of `owner` to `value`, and returns a function that restores the original value. */
function replaceProperty(owner: object, name: string, value: unknown): () => void {
  const original: unknown = Reflect.get(owner, name);
  Reflect.set(owner, name, value);
  return () => Reflect.set(owner, name, original);
}

/**
 * Wraps `Output.prototype.apply`, so that `onSkip` is called for each callback that doesn't run because its value is
 * unknown. The core SDK's own callbacks, such as that of `interpolate`, are ignored, because they create no resources.
 */
function watchApplies(onSkip: NonNullable<SdkPatchOptions["onSkip"]>): () => void {
  const { prototype } = pulumi.Output as unknown as { prototype: pulumi.Output<unknown> };
  const { apply } = prototype;
  return replaceProperty(
    prototype,
    "apply",
    function (this: OutputInternals, callback: unknown, runsWithUnknowns?: boolean) {
      const caller = runsWithUnknowns ? undefined : listCallSites(3)[2];
      const isCalledBySdk = /@pulumi[\\/]pulumi/.test(caller?.getFileName() ?? "");
      if (!runsWithUnknowns && !isCalledBySdk) {
        const reportIfUnknown = async (): Promise<void> => {
          if (await this.isKnown) return;
          const resources = [...(await this.allResources())];
          onSkip(resources.map((resource) => resource.__pulumiType));
        };
        // An error can be ignored here, because the result of `apply` is rejected with the same error.
        reportIfUnknown().catch(() => undefined);
      }
      return Reflect.apply(apply, this, [callback, runsWithUnknowns]);
    },
  );
}

/**
 * Wraps `runtime.invoke` or `runtime.invokeOutput`, so that `onLookup` is called when the team's own code calls a
 * provider function that has a mock in model/aws. Calls from Palisade's components aren't reported.
 *
 * The wrapper doesn't change the call's result. Fields that the mock lacks stay undefined, because making them unknown
 * would break programs that worked with Palisade 0.3.0.
 */
function watchLookups(name: "invoke" | "invokeOutput", onLookup: NonNullable<SdkPatchOptions["onLookup"]>): () => void {
  const invoke = pulumi.runtime[name];
  return replaceProperty(pulumi.runtime, name, (...call: Parameters<typeof pulumi.runtime.invoke>): unknown => {
    const [token, , opts] = call;
    const isOwn = /^palisade:(?!index:)/.test(Reflect.get(opts?.parent ?? {}, "__pulumiType"));
    if (!isOwn && AWS_RESOURCE_TYPES[token]?.answer !== undefined) onLookup(token);
    return invoke(...call);
  });
}

/** The members of the SDK's `Output` class that its public types don't declare. */
interface OutputInternals {
  readonly isKnown: Promise<boolean>;
  allResources(): Promise<ReadonlySet<{ readonly __pulumiType: string }>>;
}

/** Returns up to `limit` frames of the current call stack. The first frame is that of this function. */
function listCallSites(limit: number): readonly NodeJS.CallSite[] {
  const restores = [
    replaceProperty(Error, "stackTraceLimit", limit),
    replaceProperty(Error, "prepareStackTrace", (_: Error, sites: NodeJS.CallSite[]) => sites),
  ];
  const sites = new Error().stack as unknown as NodeJS.CallSite[];
  for (const restore of restores) restore();
  return sites;
}

/** Returns the innermost stack frame of the team's own code. The SDK would print, map and parse all frames. */
function findProgramLine(): { uri: string; line: number; column: number } | undefined {
  for (const site of listCallSites(50)) {
    const file = site.getFileName() ?? "";
    if (!isAbsolute(file) || file.includes("node_modules")) continue;
    // Frames in Palisade's own code are skipped. They are recognized as TypeScript files without a source map, because
    // cli/loader.cjs compiles Palisade's files without one.
    const map = findSourceMap(file);
    if (map === undefined && file.endsWith(".ts")) continue;
    const at = { lineNumber: site.getLineNumber() ?? 1, columnNumber: site.getColumnNumber() ?? 1 };
    const { lineNumber, columnNumber } = { ...at, ...map?.findOrigin(at.lineNumber, at.columnNumber) };
    return { uri: pathToFileURL(file).href, line: lineNumber, column: columnNumber };
  }
  return undefined;
}
