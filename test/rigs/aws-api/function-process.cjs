/**
 * One call of a function, made as Lambda makes it: a new process with the bundle, and the payload on standard input. The function's log goes to standard
 * output, and its answer or error to file 3. The simulated AWS API is behind a socket, because this process may be in another network with its own loopback.
 */
const { createServer, connect } = require("node:net");
const { readFileSync, writeSync } = require("node:fs");

const [, , bundle, socket, name] = process.argv;

// Lambda keeps a function loaded between calls. Here each call would compile the bundle again.
require("node:module").enableCompileCache?.(`${bundle}.cache`);

const door = createServer((client) => {
  const server = connect(socket);
  client.pipe(server).pipe(client);
  client.on("error", () => server.destroy());
  server.on("error", () => client.destroy());
});

door.listen(0, "127.0.0.1", async () => {
  const url = `http://127.0.0.1:${door.address().port}`;
  for (const key of Object.keys(process.env)) if (key.startsWith("AWS_ENDPOINT_URL")) process.env[key] = url;
  try {
    const handler = require(bundle)[name];
    end({ answer: await handler(JSON.parse(readFileSync(0, "utf8")), {}) });
  } catch (error) {
    end({ error: { type: error?.name ?? "Error", message: error?.message ?? String(error) } });
  }
});

/** Exits with the answer, as Lambda does, and doesn't wait for anything that still runs. */
function end(result) {
  writeSync(3, JSON.stringify(result));
  process.exit(0);
}
