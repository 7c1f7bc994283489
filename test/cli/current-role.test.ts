/** The AWS SDK against a loopback CloudWatch. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { requireCurrentRole } from "../../cli/commands/up/current-role";

const plan = {
  account: { id: "111122223333", region: "eu-central-1", zones: [] },
  environment: "staging",
  prefix: "palisade-staging",
};
const credentials = { accessKeyId: "test", secretAccessKey: "test", sessionToken: "test", expiration: new Date(8e15) };

/** The errors of the next calls. Later calls succeed. */
let errors: string[];
let calls: number;
const server = createServer((_, response) => {
  const error = errors[calls++];
  const status = error === undefined ? 200 : error === "AccessDenied" ? 403 : 404;
  response.writeHead(status, { "content-type": "application/x-amz-json-1.0" }).end(JSON.stringify({ __type: error }));
});

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  process.env["AWS_ENDPOINT_URL"] = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  process.env["AWS_EC2_METADATA_DISABLED"] = "true";
});
afterAll(() => {
  delete process.env["AWS_ENDPOINT_URL"];
  server.closeAllConnections();
  server.close();
});

test("a role without the dashboard's permissions is sent to bootstrap", async () => {
  [errors, calls] = [["AccessDenied"], 0];
  await expect(requireCurrentRole(plan, credentials, 0)).rejects.toThrow(
    /^nothing was changed: .*cloudwatch:GetDashboard for palisade-staging.*bootstrap.* staging as an administrator$/,
  );
});

test.each([
  ["the dashboard exists", []],
  ["it doesn't exist yet", ["ResourceNotFound"]],
  ["IAM takes a moment after bootstrap", ["AccessDenied"]],
])("up continues if %s", async (_, given) => {
  [errors, calls] = [given, 0];
  await requireCurrentRole(plan, credentials, 5);
  expect(calls).toBe(given[0] === "AccessDenied" ? 2 : 1);
});
