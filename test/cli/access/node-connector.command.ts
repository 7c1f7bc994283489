import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadEnvironment } from "../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { createNodeConnector, type NodeConnector } from "../../../operations/access/node-connector";
import { answerFrom } from "../../rigs/aws-api/answers";
import { AwsApi } from "../../rigs/aws-api/aws-api";
import { AwsCli } from "./aws-cli";
import { type AwsAnswers, describeAccount } from "./aws-facts";

/** Two loopback addresses. Only the first has a server. */
const [NEAR, FAR] = ["127.0.0.4", "127.0.0.5"];
const PORT = 50_000 + (process.pid % 10_000);

let folder: string;
let cli: AwsCli;
let aws: AwsApi;
const answers: AwsAnswers = { bundle: undefined, balancers: [], bastion: "i-0bastion" };
let node: Server;
let reach: NodeConnector;
const before = { ...process.env };

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "palisade-reach-"));
  const file = join(folder, "Pulumi.test.yaml");
  copyFileSync(join(PALISADE_ROOT, "test", "support", "stack", "files", "Pulumi.staging.yaml"), file);
  node = createServer((client) => client.destroy());
  await new Promise<void>((resolve) => node.listen(PORT, NEAR, resolve));
  cli = new AwsCli(folder, PORT);
  aws = await AwsApi.start(answerFrom(describeAccount("test", answers)));
  Object.assign(process.env, aws.variables, { PATH: `${cli.bin}:${process.env["PATH"]}` });
  reach = createNodeConnector(loadEnvironment({ environment: "test", file }));
});

afterAll(async () => {
  await reach.close();
  node.close();
  await aws.stop();
  process.env = before;
  rmSync(folder, { recursive: true });
});

it("connects directly to a node that answers", async () => {
  expect(await reach.reach(NEAR, PORT)).toEqual({ host: NEAR, port: PORT });
  expect(cli.sessions()).toEqual([]);
});

it("connects through the bastion to one that does not, and reuses the session until it ends", async () => {
  const place = await reach.reach(FAR, PORT);
  expect(place.host).toBe("localhost");
  expect(await reach.reach(FAR, PORT)).toEqual(place);
  const [session, ...others] = cli.sessions();
  expect(others).toEqual([]);
  expect(session?.args.at(-1)).toBe(`{"host":["${FAR}"],"portNumber":["${PORT}"],"localPortNumber":["0"]}`);
  process.kill(session?.pid ?? 0, "SIGKILL");
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect((await reach.reach(FAR, PORT)).port).not.toBe(place.port);
});

it("leaves no session behind", async () => {
  await reach.close();
  expect(cli.sessions()).toEqual([]);
});

it.each(["i-0disconnected,i-0bastion", "i-0silent,i-0bastion", "i-0bastion,i-0silent"])(
  "keeps one session, with the bastion that works, out of %s",
  async (bastions) => {
    answers.bastion = bastions;
    reach = createNodeConnector(loadEnvironment({ environment: "test", file: join(folder, "Pulumi.test.yaml") }));
    await reach.reach(FAR, PORT);
    const sessions = cli.sessions();
    await reach.close();
    expect(sessions.map(({ args }) => args[args.indexOf("--target") + 1])).toEqual(["i-0bastion"]);
  },
);
