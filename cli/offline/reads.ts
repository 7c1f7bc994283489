/**
 * Tracks what a program reads from outside its stack: provider functions, stack references and existing resources. An
 * offline preview can't perform these reads, so each gets its result from the project's mock file or from a built-in
 * mock, or is unknown.
 */
import { isDeepStrictEqual } from "node:util";
import { getMockFileName, labelLookupAsMocked, type OfflineMock } from "../../config/read/mock-file";
import { escapeControlCharacters } from "../../config/read/visible-text";
import type { PropertyMap } from "../../model/state";
import { listProviderInvokeResultFields } from "./declared-outputs";
import { UNKNOWN_VALUE_MARKER } from "./deployment";
import { unwrapSecrets } from "./secret-marks";

/** Matches the text into which a template string or `JSON.stringify` turns the SDK's unknown value. */
const UNKNOWN_AS_TEXT = /\[object Object\]|__pulumiUnknown/;

/** Looks up the mocks for a program's reads from outside its stack, and keeps a list of those reads. */
export class StackReferenceAndLookupMocks {
  /**
   * The names of the provider functions, stack references and existing resources that the program has read so far. The
   * arguments of these reads aren't kept, because the SDK passes secret arguments in plain text.
   */
  readonly #names = new Set<string>();
  /** The types of the resources whose unknown outputs kept an `apply` from running. */
  readonly skipped = new Set<string>();
  /**
   * The tokens of the provider functions that the team's program calls, and for which model/aws has a built-in mock
   * result, such as `getAmi`. These calls are reported as reads, because the real result comes from AWS. Calls by
   * Palisade's own components aren't listed.
   */
  readonly lookups = new Set<string>();
  /** The IDs and ARNs that the built-in mocks made up for the team's lookups, each with its source. */
  readonly madeUp: Record<string, string> = {};
  readonly #mocks: readonly OfflineMock[];

  constructor(mocks: readonly OfflineMock[] = []) {
    this.#mocks = mocks;
  }

  /**
   * Returns the sorted names of what the program read from outside its stack, and of the resource types whose unknown
   * outputs kept an `apply` from running. Palisade's own lookups that get a built-in mock are left out. Values from the
   * project's mock file are included, because a mock may be incomplete or out of date.
   */
  list(): readonly string[] {
    const skippedTypes = [...this.skipped].filter(
      (type) => !this.#names.has(type) && !type.endsWith(":StackReference"),
    );
    return [...this.#names, ...skippedTypes.map((type) => `outputs of ${type}`)].map(escapeControlCharacters).sort();
  }

  /**
   * Looks in the project's mock file for the first mock of the external read `name`, such as a provider function, whose
   * arguments all match `readArgs`. Returns the mock's outputs, or undefined if no mock matches.
   *
   * It also adds the read to the names that `list` returns. This is skipped if no mock matches and `hasBuiltInResult`
   * is true.
   */
  find(name: string, readArgs: PropertyMap = {}, hasBuiltInResult = false): PropertyMap | undefined {
    const matchesArgument = ([key, value]: [string, unknown]) =>
      isDeepStrictEqual(unwrapSecrets(readArgs[key] ?? null), value);
    const mock = this.#mocks.find(
      ({ read, args = {} }) => read === name && Object.entries(args).every(matchesArgument),
    );
    if (mock !== undefined || !hasBuiltInResult) this.#names.add(mock === undefined ? name : labelLookupAsMocked(name));
    return mock?.outputs;
  }

  /**
   * Returns the mock result of a provider function or a resource method. `builtIn` is Palisade's own mock result, and
   * the outputs from the project's mock file add to it or override it.
   *
   * If neither mock exists, each field of the result is marked as unknown, and so is the result as a whole. Pulumi's
   * engine has its own flag for an unknown result, but it isn't used here. With that flag, an awaited call would return
   * undefined fields, and policies would mistake them for inputs that aren't set.
   */
  call(token: string, args: PropertyMap, builtIn?: PropertyMap): PropertyMap {
    const { arn, id } = builtIn ?? {};
    const invented = this.lookups.has(token) ? id : arn;
    if (typeof invented === "string" && !Object.values(args).includes(invented))
      this.madeUp[invented] = `the result of ${token.replace(/.*:/, "")}`;
    if (builtIn !== undefined) return { ...builtIn, ...this.find(token, args, !this.lookups.has(token)) };
    const fields = ["result", ...listProviderInvokeResultFields(token)].map((field) => [field, UNKNOWN_VALUE_MARKER]);
    return this.find(token, args) ?? { ...Object.fromEntries(fields), __pulumiUnknown: true };
  }

  /**
   * Returns `inputs` with the strings that were built from an unknown value marked as unknown again. If a program
   * inserts an unknown value into a string, the value turns into text such as "[object Object]". Each string that
   * contains such text is replaced by Pulumi's marker for unknown values.
   */
  restoreUnknowns(inputs: PropertyMap): PropertyMap {
    if (this.#names.size === 0) return inputs;
    return JSON.parse(JSON.stringify(inputs), (_, value: unknown) =>
      typeof value === "string" && UNKNOWN_AS_TEXT.test(value) ? UNKNOWN_VALUE_MARKER : value,
    );
  }

  /**
   * Appends to an error's message what the program read from outside its stack, with advice on how to mock it, because
   * a value that is missing offline may have caused the error. Returns the same error.
   */
  explain(error: unknown, stack: string): unknown {
    if (this.#names.size > 0 && typeof error === "object" && error !== null && "message" in error) {
      error.message += `\nNot read offline: ${this.list().join(", ")}. If the program needs their values, add them to ${getMockFileName(stack)}, as in: [{ read: NAME, outputs: { KEY: VALUE } }]`;
    }
    return error;
  }
}
