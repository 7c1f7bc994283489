/**
 * The Pulumi SDK loads TypeScript and most of npm to serialize functions, which takes a tenth of the gate's time, and
 * which few programs do. Offline, those modules are loaded when one of their functions is first called.
 */
import Module from "node:module";

type Functions = Readonly<Record<string, (...args: readonly unknown[]) => unknown>>;

export function deferFunctionSerialization(): void {
  for (const name of ["serializeClosure", "codePaths"]) {
    const file = require.resolve(`@pulumi/pulumi/runtime/closure/${name}`);
    const load = (): Functions => {
      if (require.cache[file]?.exports === deferred) delete require.cache[file];
      return require(file) as Functions;
    };
    const forward =
      (key: string): Functions[string] =>
      (...args) =>
        load()[key]?.(...args);
    const deferred: Functions = new Proxy({}, { get: (_, key: string) => forward(key) });
    require.cache[file] ??= Object.assign(new Module(file), { exports: deferred, loaded: true });
  }
}
