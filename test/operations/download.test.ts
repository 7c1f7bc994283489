/** Downloads of backups, by the real SDK from a server that drops its connections. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { BackupStore } from "../../operations/backup/store";
import { awsVariables } from "../rigs/aws-api/aws-api";

const OBJECT = randomBytes(100_000);
const before = { ...process.env };

afterEach(() => {
  process.env = { ...before };
});

/** Each response is cut after `limit(start)` bytes. */
async function download(limit: (start: number) => number) {
  const requests: { start: number; etag: string | undefined }[] = [];
  const server = createServer(({ headers }, response) => {
    const start = Number(/^bytes=(\d+)-$/.exec(headers.range ?? "")?.[1] ?? 0);
    requests.push({ start, etag: headers["if-match"] });
    const rest = OBJECT.subarray(start);
    response.writeHead(start === 0 ? 200 : 206, { etag: '"first"', "content-length": rest.length }).flushHeaders();
    if (limit(start) >= rest.length) response.end(rest);
    else response.write(rest.subarray(0, limit(start)), () => setTimeout(() => response.destroy(), 50));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  Object.assign(process.env, awsVariables(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
  const store = new BackupStore("backups", { region: "eu-central-1" });
  const result = await buffer(store.read({ generation: "recent", id: "id" }, "snapshot")).catch(String);
  server.close().closeAllConnections();
  return { result, requests };
}

it("continues the same object where the connection broke", async () => {
  const { result, requests } = await download(() => 15_000);
  expect(Buffer.isBuffer(result) ? result.equals(OBJECT) : result).toBe(true);
  expect(requests.length).toBeGreaterThanOrEqual(7);
  expect(requests.filter(({ start, etag }) => start > 0 && etag !== '"first"')).toEqual([]);
});

it("gives up when three attempts in a row bring nothing", async () => {
  const { result, requests } = await download((start) => (start === 0 ? 15_000 : 0));
  expect(result).toMatch(/s3:GetObject of .* failed \(ECONNRESET\)/);
  expect(requests.filter(({ start }) => start > 0)).toHaveLength(3);
});
