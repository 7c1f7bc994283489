/** What a program reads from outside its stack. Offline, each read gets the project's mock, or is unknown. */
import { isDeepStrictEqual } from "node:util";
import { type Mock, nameMockFile } from "../../config/read/mock-file";
import { visible } from "../../config/read/visible-text";
import type { PropertyMap } from "../../model/state";
import { listResultFields } from "./declared-outputs";
import { UNKNOWN } from "./deployment";
import { inClear } from "./secret-marks";

/** What a template string and JSON.stringify make of the SDK's unknown value. */
const UNKNOWN_AS_TEXT = /\[object Object\]|__pulumiUnknown/;

export class Reads {
  /** Without arguments, because the SDK passes secret ones in plain text. */
  readonly #names = new Set<string>();
  /** Types of resources whose unknown outputs kept an `apply` from running. */
  readonly skipped = new Set<string>();
  /** Functions that need an account, and that the program calls. Palisade's own calls are not listed. */
  readonly lookups = new Set<string>();
  readonly #mocks: readonly Mock[];

  constructor(mocks: readonly Mock[] = []) {
    this.#mocks = mocks;
  }

  /** Mocked reads too: a mock may be incomplete or out of date. */
  list(): readonly string[] {
    const own = [...this.skipped].filter((type) => !this.#names.has(type) && !type.endsWith(":StackReference"));
    return [...this.#names, ...own.map((type) => `outputs of ${type}`)].map(visible).sort();
  }

  /** Notes the read, and returns the outputs of the first mock whose arguments it has. */
  find(name: string, given: PropertyMap = {}, isAnswered = false): PropertyMap | undefined {
    const isGiven = ([key, value]: [string, unknown]) => isDeepStrictEqual(inClear(given[key] ?? null), value);
    const mock = this.#mocks.find(({ read, args = {} }) => read === name && Object.entries(args).every(isGiven));
    if (mock !== undefined || !isAnswered) this.#names.add(mock === undefined ? name : `${name} (mocked)`);
    return mock?.outputs;
  }

  /**
   * The result of a function or method. The engine's own flag for unknown results would give an awaited call undefined
   * fields, which policies take for unset inputs. So each field is unknown, and the whole has the SDK's mark. A mock
   * adds to `builtIn`.
   */
  call(token: string, args: PropertyMap, builtIn?: PropertyMap): PropertyMap {
    if (builtIn !== undefined) return { ...builtIn, ...this.find(token, args, !this.lookups.has(token)) };
    const fields = ["result", ...listResultFields(token)].map((field) => [field, UNKNOWN]);
    return this.find(token, args) ?? { ...Object.fromEntries(fields), __pulumiUnknown: true };
  }

  /** A text that the program has built from an unknown field is unknown too. */
  restoreUnknowns(inputs: PropertyMap): PropertyMap {
    if (this.#names.size === 0) return inputs;
    return JSON.parse(JSON.stringify(inputs), (_, value: unknown) =>
      typeof value === "string" && UNKNOWN_AS_TEXT.test(value) ? UNKNOWN : value,
    );
  }

  /** Adds the way out to an error that a missing value may have caused. */
  explain(error: unknown, stack: string): unknown {
    if (this.#names.size > 0 && typeof error === "object" && error !== null && "message" in error) {
      error.message += `\nNot read offline: ${this.list().join(", ")}. If the program needs their values, add them to ${nameMockFile(stack)}, as in: [{ read: NAME, outputs: { KEY: VALUE } }]`;
    }
    return error;
  }
}
