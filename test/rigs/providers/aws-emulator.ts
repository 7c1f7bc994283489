/** An AWS account for the real AWS provider: moto, what moto lacks, and a mock of the cluster behind `reconcile`. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DescribeInstancesCommand, EC2Client } from "@aws-sdk/client-ec2";
import { GetFunctionCommand, LambdaClient, ResourceNotFoundException } from "@aws-sdk/client-lambda";
import { type Interceptor, type Moto, type Observer, type Reply, startMoto } from "../drills/moto";
import { ClusterModel } from "../mock-cloud/cluster-model";
import { MotoGaps } from "./moto-gaps";

/** The result's `address` is the `awsEndpoint` of an EngineStack. */
export async function startAwsEmulator(
  account: Parameters<typeof startMoto>[0],
  observe?: Observer,
  intercept?: Interceptor,
): Promise<Moto> {
  const gaps = new MotoGaps(account.id);
  const folder = mkdtempSync(join(tmpdir(), "palisade-cluster-"));
  const moto: Moto = await startMoto(
    account,
    undefined,
    async (call) => {
      const intercepted = await intercept?.(call);
      if (intercepted !== undefined) return intercepted;
      if (call.action === "ec2:DescribeImages" && account.images !== undefined) return undefined;
      const [, name] = /\/functions\/([^/]+)\/invocations/.exec(call.url) ?? [];
      return name === undefined
        ? gaps.answer(call, moto.settings.endpoint)
        : invokeReconcile(moto, join(folder, name), name, String(call.body));
    },
    observe,
  );
  return {
    ...moto,
    stop() {
      moto.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** moto runs functions only in Docker. It does answer for a function that does not exist. */
async function invokeReconcile(
  { settings }: Moto,
  folder: string,
  name: string,
  payload: string,
): Promise<Reply | undefined> {
  const found = await new LambdaClient(settings)
    .send(new GetFunctionCommand({ FunctionName: name }))
    .catch((error: unknown) => {
      if (!(error instanceof ResourceNotFoundException)) throw error;
    });
  if (found === undefined) return undefined;
  const { Reservations = [] } = await new EC2Client(settings).send(
    new DescribeInstancesCommand({ Filters: [{ Name: "instance-state-name", Values: ["running"] }] }),
  );
  const instances = Reservations.flatMap(({ Instances = [] }) => Instances).map(({ InstanceId = "", Tags = [] }) => ({
    type: "aws:ec2/instance:Instance",
    id: InstanceId,
    inputs: { tags: Object.fromEntries(Tags.map(({ Key = "", Value = "" }) => [Key, Value])) },
  }));
  const variables = found.Configuration?.Environment?.Variables ?? {};
  mkdirSync(folder, { recursive: true });
  return { text: new ClusterModel(folder, () => instances).run(variables, payload) };
}
