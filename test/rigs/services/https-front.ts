/** A process in the lab's network that terminates TLS on port 443, and passes each request to the server for its host. */
import { readFileSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import { pipeline } from "node:stream";
import type { KeyPairFiles } from "../lab/lab-ca";

/** A Unix socket, which may belong to a process outside the lab, or an HTTPS port on the lab's loopback. */
export type Backend = ({ socketPath: string } | { port: number }) & { paths?: Record<string, string> };

export interface FrontSettings {
  readonly files: KeyPairFiles;
  readonly authority: string;
  readonly backends: Record<string, Backend>;
}

const { files, authority, backends } = JSON.parse(process.argv[2] ?? "") as FrontSettings;
const [cert, key, ca] = [readFileSync(files.certificate), readFileSync(files.key), readFileSync(authority)];

https
  .createServer({ cert, key }, (request, response) => {
    const { method, url = "/", headers } = request;
    const backend = backends[headers.host ?? ""];
    if (backend === undefined) return void response.writeHead(421).end();
    const options = { ...backend, host: "127.0.0.1", method, path: backend.paths?.[url] ?? url, headers, ca };
    const passed = ("port" in backend ? https : http).request(options, (answer) => {
      process.stdout.write(`${answer.statusCode} ${method} ${headers.host}${url}\n`);
      // The client may have given up.
      if (response.destroyed) return void answer.destroy();
      pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => {});
    });
    request.pipe(passed.on("error", () => response.destroy()));
  })
  .listen(443, () => process.stdout.write("listening\n"));
