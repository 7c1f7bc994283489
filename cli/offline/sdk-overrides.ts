/** What the Pulumi SDK does differently during a recording, so that unknown values stay unknown. */
import * as pulumi from "@pulumi/pulumi";

interface Override {
  /** The object through which the SDK calls the function. */
  readonly owner: object;
  readonly name: string;
  readonly replacement: ((...args: readonly unknown[]) => unknown) | Record<string, unknown>;
}

/** Without an engine, `pulumi.log.info` prints with the console, but stdout belongs to the command's result. */
const LOGS = ["log", "info", "debug"].map((name) => ({ owner: console, name, replacement: console.error }));

/** `getOutputDetails` and its kin would return undefined for an unknown output, which policies take for an unset input. */
const AWAITED_OUTPUTS: Override = {
  owner: pulumi.StackReference.prototype,
  name: "readOutputValue",
  async replacement(this: pulumi.StackReference, _caller, name, isRequired) {
    const output = isRequired ? this.requireOutput(String(name)) : this.getOutput(String(name));
    const isKnown = await Reflect.get(output, "isKnown");
    return [isKnown ? await Reflect.get(output, "promise")() : pulumi.unknown, false];
  },
};

/** An output that a mock lacks may exist in the real stack. */
const MISSING_OUTPUTS: Override = {
  owner: pulumi.StackReference.prototype,
  name: "getOutput",
  replacement(this: pulumi.StackReference, name) {
    const both = pulumi.all([this.outputs, name as pulumi.Input<string>]);
    return both.apply(([outputs, key]) => (Object.hasOwn(outputs, key) ? outputs[key] : pulumi.unknown));
  },
};

/** An element or a field of an awaited unknown would be undefined too. The excepted names tell the SDK a value's kind. */
const UNKNOWN_FIELDS: Override = {
  owner: Object.getPrototypeOf(pulumi.unknown),
  name: "__proto__",
  replacement: new Proxy(
    {},
    {
      get: (plain, key, unknown) =>
        typeof key === "symbol" || key in plain || /^(?:__|then$|toJSON$)/.test(key)
          ? Reflect.get(plain, key, unknown)
          : unknown,
    },
  ),
};

const { invoke } = pulumi.runtime;

/** The SDK answers an awaited function with {} if an argument is unknown. As text, it reaches the monitor, and `Reads` restores it. */
const UNKNOWN_ARGUMENTS: Override = {
  owner: pulumi.runtime,
  name: "invoke",
  replacement(token, args, ...rest) {
    const toText = (_: string, value: unknown) => (pulumi.isUnknown(value) ? String(value) : value);
    const sent = pulumi.containsUnknowns(args) ? JSON.parse(JSON.stringify(args, toText)) : args;
    return Reflect.apply(invoke, undefined, [token, sent, ...rest]);
  },
};

export const OVERRIDES: readonly Override[] = [
  ...LOGS,
  AWAITED_OUTPUTS,
  MISSING_OUTPUTS,
  UNKNOWN_FIELDS,
  UNKNOWN_ARGUMENTS,
];
