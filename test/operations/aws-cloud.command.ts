import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { AwsCloud } from "../../operations/reconcile/aws-cloud";
import { awsVariables } from "../rigs/aws-api/aws-api";

// Lambda answers with 200 even if the function fails.
const lambda = createServer(({ url }, response) => {
  if (url?.includes("/failing/"))
    response.writeHead(200, { "x-amz-function-error": "Unhandled" }).end('{"errorMessage":"no member answers"}');
  else response.end("{}");
});

beforeAll(async () => {
  await once(lambda.listen(0, "127.0.0.1"), "listening");
  Object.assign(process.env, awsVariables(`http://127.0.0.1:${(lambda.address() as AddressInfo).port}`));
});
afterAll(() => lambda.close().closeAllConnections());

it("the backup before a removal fails if the backup function does", async () => {
  const target = { environment: "test", region: "eu-central-1", endpoint: "https://api.test.internal:6443" };
  const cloud = new AwsCloud(target as ClusterTarget);
  await expect(cloud.backUp("working")).resolves.toBeUndefined();
  await expect(cloud.backUp("failing")).rejects.toMatchObject({
    step: "backup",
    message: "failing failed (no member answers)",
  });
});
