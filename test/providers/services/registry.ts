/** Debian's build of the Distribution registry. Like ECR, it answers only to the user AWS with the password of a token. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type Image, writeArchive } from "../../../rehearsal/lab/images";
import type { Lab } from "../../../rehearsal/lab/lab";
import { readableByAll } from "../../../rehearsal/lab/node-files";
import { unpackPackages } from "../../../rehearsal/lab/programs";
import { until } from "../../../rehearsal/lab/until";

export async function startRegistry(lab: Lab, folder: string, password: string) {
  const [socketPath, users, settings] = ["registry", "htpasswd", "registry.json"].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  // The registry accepts only bcrypt, which Node lacks.
  const hash = execFileSync("perl", ["-e", `print crypt(<STDIN>, q($2b$04$${".".repeat(22)}))`], { input: password });
  writeFileSync(users, `AWS:${hash}\n`);
  writeFileSync(
    settings,
    JSON.stringify({
      version: "0.1",
      storage: { filesystem: { rootdirectory: join(folder, "images") } },
      auth: { htpasswd: { realm: "ecr", path: users } },
      http: { net: "unix", addr: socketPath, relativeurls: true },
    }),
  );
  const program = join(unpackPackages(["docker-registry"]), "usr/bin/docker-registry");
  const log = lab.startService("registry", program, ["serve", settings]);
  if (!(await until(() => existsSync(socketPath), 60))) throw new Error(readFileSync(log, "utf8"));

  async function send(method: string, path: string, body?: Buffer, type = "application/octet-stream") {
    const sent = request({ socketPath, method, path, auth: `AWS:${password}`, headers: { "content-type": type } });
    const [response] = (await once(sent.end(body), "response")) as [IncomingMessage];
    const answer = await text(response);
    if ((response.statusCode ?? 500) >= 300) throw new Error(`${method} ${path}: ${answer}`);
    return response.headers.location;
  }

  return {
    socketPath,
    /** The image's name has no tag. Returns its name with the digest. */
    async push(image: Image): Promise<string> {
      const scratch = mkdtempSync(join(folder, "image-"));
      readableByAll(() => writeArchive(image, scratch));
      const blobs = join(scratch, "layout/blobs/sha256");
      const repository = `/v2${image.name.slice(image.name.indexOf("/"))}`;
      for (const name of readdirSync(blobs)) {
        const upload = await send("POST", `${repository}/blobs/uploads/`);
        await send("PUT", `${upload}&digest=sha256:${name}`, readFileSync(join(blobs, name)));
      }
      const [{ digest, mediaType }] = JSON.parse(readFileSync(join(scratch, "layout/index.json"), "utf8")).manifests;
      await send("PUT", `${repository}/manifests/${digest}`, readFileSync(join(blobs, digest.slice(7))), mediaType);
      return `${image.name}@${digest}`;
    },
  };
}
