/**
 * A function's execution environment: a process with the bundle, which takes one payload for each line of standard
 * input. The function's log goes to standard output, and then its answer or error, after a NUL. The simulated AWS API
 * is behind a socket, because this process may be in another network with its own loopback.
 */
const Module = require("node:module");
const { createServer, connect } = require("node:net");
const { createInterface } = require("node:readline");

const [, , bundle, socket, name] = process.argv;

// Each cold start would compile the bundle again.
Module.enableCompileCache?.(`${bundle}.cache`);

const door = createServer((client) => {
  const server = connect(socket);
  client.pipe(server).pipe(client);
  client.on("error", () => server.destroy());
  server.on("error", () => client.destroy());
});

door.listen(0, "127.0.0.1", async () => {
  const url = `http://127.0.0.1:${door.address().port}`;
  for (const key of Object.keys(process.env)) if (key.startsWith("AWS_ENDPOINT_URL")) process.env[key] = url;
  for await (const payload of createInterface(process.stdin)) {
    process.stdout.write(`\0${JSON.stringify(await invoke(JSON.parse(payload)))}\n`);
    // A warm process is killed with its lab, and so would never write the cache.
    Module.flushCompileCache?.();
  }
  // Like Lambda, it doesn't wait for anything that still runs.
  process.exit(0);
});

async function invoke(payload) {
  try {
    return { answer: await require(bundle)[name](payload, {}) };
  } catch (error) {
    return { error: { type: error?.name ?? "Error", message: error?.message ?? String(error) } };
  }
}
