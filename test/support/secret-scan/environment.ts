/**
 * The Jest environment of every test file. It fails a test whose output, error or name contains a secret. Such an error
 * or name is replaced, so that Jest doesn't print it either. A secret that is printed between tests or after the last
 * one fails the file.
 */
import { format, inspect } from "node:util";
import { type Context, runInContext } from "node:vm";
import type { EnvironmentContext, JestEnvironmentConfig } from "@jest/environment";
import type { Circus } from "@jest/types";
import NodeEnvironment from "jest-environment-node";
import { FIXED_SUPPORT_DATE } from "../setup/support-date";
import { detectSecretKind } from "./secret-text";

// This is the worker's own `process.env`. Each test file gets a copy, and a child process without `env` inherits it.
Object.assign(process.env, FIXED_SUPPORT_DATE);

/**
 * Jest's global object is a proxy, so each use of a global is a slow call. Constants that shadow the globals avoid it.
 * Date and the timers are omitted, because fake timers must be able to replace them.
 */
const BUILT_INS =
  "Array, BigInt, Boolean, Error, JSON, Map, Math, Number, Object, Promise, Proxy, Reflect, RegExp, Set, String, Uint8Array, WeakMap, WeakSet";

const METHODS = ["debug", "error", "info", "log", "warn"] as const;
const STREAMS = [process.stdout, process.stderr] as const;

export default class SecretScanEnvironment extends NodeEnvironment {
  private printed: string[] = [];
  private readonly restore: (() => void)[] = [];

  constructor(config: JestEnvironmentConfig, context: EnvironmentContext) {
    super(config, context);
    runInContext(`const { ${BUILT_INS} } = this;`, this.getVmContext() as Context);
    for (const method of METHODS) {
      const print = context.console[method].bind(context.console);
      context.console[method] = (...args: unknown[]) => {
        this.printed.push(format(...args));
        print(...args);
      };
    }
    for (const stream of STREAMS) {
      const write = stream.write;
      stream.write = ((chunk: string | Uint8Array, ...rest: []) => {
        this.printed.push(typeof chunk === "string" ? chunk : Buffer.from(chunk).toString("latin1"));
        return write.call(stream, chunk, ...rest);
      }) as typeof stream.write;
      this.restore.push(() => {
        stream.write = write;
      });
    }
  }

  readonly handleTestEvent = (event: Circus.Event): void => {
    if (event.name === "start_describe_definition") this.rejectSecretInName(event.blockName);
    if (event.name === "add_test") this.rejectSecretInName(event.testName);
    if (event.name !== "test_done") return;
    const { test } = event;
    const printed = this.takePrinted();
    const secretKind = test.errors
      .map((error) => detectSecretKind(inspectError(error)))
      .find((kind) => kind !== undefined);
    if (secretKind !== undefined)
      test.errors = [new Error(`the test failed with a message that holds ${secretKind}: it is not shown`)];
    if (printed !== undefined) test.errors.push(new Error(`the test printed ${printed}`));
  };

  override async teardown(): Promise<void> {
    for (const restore of this.restore) restore();
    const printed = this.takePrinted();
    await super.teardown();
    if (printed !== undefined) throw new Error(`between its tests or after them, the file printed ${printed}`);
  }

  private takePrinted(): string | undefined {
    const texts = this.printed;
    this.printed = [];
    return texts.map(detectSecretKind).find((kind) => kind !== undefined);
  }

  /** Throws if a name contains a secret. It runs before the test is added, so that no reporter receives the name. */
  private rejectSecretInName(name: string): void {
    const kind = detectSecretKind(name);
    if (kind !== undefined) throw new Error(`a test or a group of them has ${kind} in its name`);
  }
}

/**
 * Returns everything that a reporter may show of a thrown value. jest-circus keeps errors in several shapes, with their
 * causes.
 */
function inspectError(error: unknown): string {
  return inspect(error, { depth: 6, maxStringLength: null, maxArrayLength: null });
}
