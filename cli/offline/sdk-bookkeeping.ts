/**
 * Switches off what the Pulumi SDK records for each promise and resource to explain a hang or a failure of a real deployment: stack traces, call
 * sites, and a list of unsettled promises. A recording doesn't need them, and they take more time than everything else in a run.
 */
import * as pulumi from "@pulumi/pulumi";

interface Switch {
  off(): void;
  on(): void;
}

/** Runs `work` without the bookkeeping, and always restores it afterwards. `callSites`: keep the places that create resources. */
export async function withoutBookkeeping<T>(
  work: () => Promise<T>,
  { callSites = false }: { readonly callSites?: boolean } = {},
): Promise<T> {
  const off = BOOKKEEPING.filter(({ name }) => !(callSites && name === "callsites"));
  const switches = [
    stackTraces(),
    ...[...off, ...LOGS, AWAITED_OUTPUTS, MISSING_OUTPUTS, UNKNOWN_ARGUMENTS].map(replaced),
  ];
  for (const one of switches) one.off();
  try {
    return await work();
  } finally {
    for (const one of switches) one.on();
  }
}

interface Bookkeeping {
  /** The object through which the SDK calls the function. */
  readonly owner: object;
  readonly name: string;
  readonly replacement: (...args: readonly unknown[]) => unknown;
}

/** These functions are internal to the SDK. If a version lacks one, nothing is replaced, and runs are slower. */
export const BOOKKEEPING: readonly Bookkeeping[] = [
  {
    // Loaded with require, because an import would be a copy that the SDK doesn't call.
    owner: require("@pulumi/pulumi/runtime/debuggable") as object,
    name: "debuggablePromise",
    replacement: (promise) => promise,
  },
  { owner: pulumi.Resource, name: "callsites", replacement: () => [] },
];

/** Without an engine, `pulumi.log.info` prints with the console, but stdout belongs to the command's result. */
const LOGS = ["log", "info", "debug"].map((name) => ({ owner: console, name, replacement: console.error }));

/** `getOutputDetails` and its kin would return undefined for an unknown output, which policies take for an unset input. */
const AWAITED_OUTPUTS: Bookkeeping = {
  owner: pulumi.StackReference.prototype,
  name: "readOutputValue",
  async replacement(this: pulumi.StackReference, _caller, name, isRequired) {
    const output = isRequired ? this.requireOutput(String(name)) : this.getOutput(String(name));
    const isKnown = await Reflect.get(output, "isKnown");
    return [isKnown ? await Reflect.get(output, "promise")() : { __pulumiUnknown: true }, false];
  },
};

/** An output that a mock lacks may exist in the real stack. */
const MISSING_OUTPUTS: Bookkeeping = {
  owner: pulumi.StackReference.prototype,
  name: "getOutput",
  replacement(this: pulumi.StackReference, name) {
    const both = pulumi.all([this.outputs, name as pulumi.Input<string>]);
    return both.apply(([outputs, key]) => (Object.hasOwn(outputs, key) ? outputs[key] : pulumi.unknown));
  },
};

const { invoke } = pulumi.runtime;

/** The SDK answers an awaited function with {} if an argument is unknown. As text, it reaches the monitor, and `Reads` restores it. */
const UNKNOWN_ARGUMENTS: Bookkeeping = {
  owner: pulumi.runtime,
  name: "invoke",
  replacement(token, args, ...rest) {
    const toText = (_: string, value: unknown) => (pulumi.isUnknown(value) ? String(value) : value);
    const sent = pulumi.containsUnknowns(args) ? JSON.parse(JSON.stringify(args, toText)) : args;
    return Reflect.apply(invoke, undefined, [token, sent, ...rest]);
  },
};

function replaced({ owner, name, replacement }: Bookkeeping): Switch {
  const original: unknown = Reflect.get(owner, name);
  const change = (value: unknown) => typeof original === "function" && Reflect.set(owner, name, value);
  return { off: () => change(replacement), on: () => change(original) };
}

function stackTraces(): Switch {
  const limit = Error.stackTraceLimit;
  return {
    off: () => {
      if (process.env["PALISADE_DEBUG"] === undefined) Error.stackTraceLimit = 0;
    },
    on: () => {
      Error.stackTraceLimit = limit;
    },
  };
}
