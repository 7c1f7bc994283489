/**
 * The Pulumi SDK loads TypeScript, most of npm, gRPC and the Automation API, which takes a sixth of the gate's time, and
 * which few programs need offline. Here those modules are loaded when they are first used.
 */
import Module from "node:module";

/** As the SDK's main file would name them. */
const DEFERRED = [
  ...["./runtime/closure/serializeClosure", "./runtime/closure/codePaths", "./automation", "./provider"],
  ...["callback", "engine", "resource"].map((name) => `./proto/${name}_grpc_pb`),
  ...["@grpc/grpc-js", "@opentelemetry/api", "semver"],
];

export function loadSdk(): void {
  const fromSdk = Module.createRequire(require.resolve("@pulumi/pulumi"));
  const files = DEFERRED.map((name) => fromSdk.resolve(name)).filter((file) => require.cache[file] === undefined);
  let isLoading = true;
  for (const file of files) {
    // While it loads, the SDK only re-exports functions of these modules.
    const read = (key: string): unknown =>
      isLoading ? (...args: readonly unknown[]) => require(file)[key](...args) : require(file)[key];
    const exports = new Proxy({}, { get: (_, key: string) => key === "__esModule" || read(key) });
    require.cache[file] = Object.assign(new Module(file), { exports, loaded: true });
  }
  require("@pulumi/pulumi");
  isLoading = false;
  for (const file of files) delete require.cache[file];
}
