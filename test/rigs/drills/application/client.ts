/**
 * The client's process in its pod. Each second it writes a row, looks up a name and calls AWS with its pod role, and
 * sends the outcomes to the drill. It answers HTTP requests with the number of rows, which it reads from the database.
 */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { createServer } from "node:http";
import { STS } from "@aws-sdk/client-sts";
import { CLIENT_PORT, type Kind, MONITOR_HOST, type Sample, TIMEOUT, takeSample } from "./samples";

/** Samples that the drill has not received yet. */
const unsent: Sample[] = [];
let hasWritten = false;

function query(statement: string): Promise<string> {
  const args = ["--quiet", "--no-align", "--tuples-only", "--command", statement];
  return new Promise((resolve, reject) => {
    execFile("psql", args, { timeout: TIMEOUT }, (error, stdout, stderr) => {
      // At the timeout Node closes the pipes, and reports no error if psql has ended by then.
      if (error === null && stdout !== "") resolve(stdout.trim());
      else reject(new Error(stderr || "psql timed out"));
    });
  });
}

async function writeRow(): Promise<string> {
  // A restored database gives the number of a lost row to a new one, so the token tells them apart.
  const row = await query(`INSERT INTO rows (token) VALUES ('${randomUUID()}') RETURNING number, token`);
  hasWritten = true;
  return row;
}

async function lookUp(): Promise<string> {
  return String(await new Resolver({ timeout: TIMEOUT, tries: 1 }).resolve4("db.shop.svc.cluster.local"));
}

/** A new client has no cached credentials, so STS verifies the pod's token in every call. */
async function callAws(): Promise<string> {
  const sts = new STS({ maxAttempts: 1 });
  const timer = new Promise<never>((_, reject) => setTimeout(reject, TIMEOUT, new Error("STS timed out")));
  const { Arn = "" } = await Promise.race([sts.getCallerIdentity(), timer]).finally(() => sts.destroy());
  return Arn;
}

async function record(kind: Kind, attempt: () => Promise<string>): Promise<void> {
  unsent.push({ ...(await takeSample(kind, attempt)), role: process.env["AWS_ROLE_ARN"] });
}

async function report(): Promise<void> {
  const samples = unsent.splice(0);
  const request = { method: "POST", body: JSON.stringify(samples), signal: AbortSignal.timeout(TIMEOUT) };
  const response = await fetch(`https://${MONITOR_HOST}/`, request).catch(() => undefined);
  if (response?.ok !== true) unsent.push(...samples);
}

const clock = setInterval(() => {
  void Promise.all([record("writes", writeRow), record("lookups", lookUp), record("awsCalls", callAws), report()]);
}, 1000);

createServer(async ({ url }, response) => {
  if (url === "/ready") return void response.writeHead(hasWritten ? 200 : 503).end();
  const { result, error } = await takeSample("requests", () => query("SELECT count(*) FROM rows"));
  response.writeHead(error === undefined ? 200 : 500).end(error ?? `${result} rows`);
}).listen(CLIENT_PORT);

process.on("SIGTERM", () => {
  clearInterval(clock);
  setTimeout(() => void report().finally(() => process.exit()), 1000);
});
