/**
 * Loads the Pulumi SDK without its slowest modules. The SDK normally loads TypeScript, gRPC and the Automation API,
 * although few programs need these modules offline. So while the SDK loads, proxies replace them in `require.cache`,
 * and each proxy loads the real module on first use.
 */
import Module from "node:module";

/** The modules to load on first use, with paths as the SDK's main file would pass them to `require`. */
const DEFERRED_MODULES = [
  ...["./runtime/closure/serializeClosure", "./runtime/closure/codePaths", "./automation", "./provider"],
  ...["callback", "engine", "resource"].map((name) => `./proto/${name}_grpc_pb`),
  ...["@grpc/grpc-js", "@opentelemetry/api", "semver"],
];

/** Loads `@pulumi/pulumi`, and defers each of `DEFERRED_MODULES` that isn't loaded yet until its first use. */
export function loadPulumiSdkLazily(): void {
  const fromSdk = Module.createRequire(require.resolve("@pulumi/pulumi"));
  const files = DEFERRED_MODULES.map((name) => fromSdk.resolve(name)).filter(
    (file) => require.cache[file] === undefined,
  );
  let isLoading = true;
  for (const file of files) {
    // While the Pulumi SDK is loading, reading an export of a deferred module returns a wrapper function, which loads
    // the real module when it is called. A function is always the right kind of value here, because during its own
    // loading the SDK reads these exports only to re-export functions.
    const read = (key: string): unknown =>
      isLoading ? (...args: readonly unknown[]) => require(file)[key](...args) : require(file)[key];
    const exports = new Proxy({}, { get: (_, key: string) => key === "__esModule" || read(key) });
    require.cache[file] = Object.assign(new Module(file), { exports, loaded: true });
  }
  require("@pulumi/pulumi");
  isLoading = false;
  for (const file of files) delete require.cache[file];
}
