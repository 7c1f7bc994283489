import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { invoke } from "../../../cli/commands/access/deployed";
import { buildPlan } from "../../../model/plan";
import { AwsCloud } from "../../../operations/reconcile/aws-cloud";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { staging } from "../../support/model/environments";

const errors: string[] = [];
const lambda = createServer((_, response) => {
  const error = errors.shift();
  response.writeHead(error ? 502 : 200, error ? { "x-amzn-errortype": error } : {}).end("{}");
});

beforeAll(async () => {
  await once(lambda.listen(0, "127.0.0.1"), "listening");
  Object.assign(process.env, awsVariables(`http://127.0.0.1:${(lambda.address() as AddressInfo).port}`));
});
afterAll(() => lambda.close().closeAllConnections());

it.each(["ResourceNotReadyException", "ResourceConflictException"])("waits for an idle function: %s", async (error) => {
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  errors.push(error);
  expect(await invoke(buildPlan(staging), "idle")).toEqual({});
  expect(write).toHaveBeenCalledWith(expect.stringContaining("Waiting for Lambda to activate idle"));
  write.mockRestore();
});

describe.each<[string, () => Promise<unknown>]>([
  ["a command", () => invoke(buildPlan(staging), "busy")],
  [
    "a removal's backup",
    () => new AwsCloud({ ...buildPlan(staging).reconcile.target, controlPlanes: [] }).backUp("busy"),
  ],
])("%s", (_, call) => {
  it("repeats a throttled call", async () => {
    errors.push("TooManyRequestsException");
    await call();
    expect(errors).toEqual([]);
  });

  it("does not repeat a call that may have run", async () => {
    errors.push("ServiceException");
    await expect(call()).rejects.toThrow("ServiceException");
  });
});
