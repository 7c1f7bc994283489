/** What somebody is told who starts with the real Pulumi CLI, and what `init` makes of that CLI's stack file. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { runInitCommand } from "../../../cli/commands/init/init";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { readStackFile } from "../../../config/read/stack-file";
import { findPulumi } from "../../rigs/engine/pulumi-command";
import { onEngine, removeStacks } from "./engine-run";

jest.mock("../../../operations/aws-identity", () => ({
  requireCallerInAccount: () => Promise.reject(new Error("there are no AWS credentials")),
}));

const folder = mkdtempSync(join(tmpdir(), "palisade-stack-init-"));
afterAll(() => {
  jest.restoreAllMocks();
  removeStacks();
  rmSync(folder, { recursive: true });
});

it("names bootstrap for a sample, and init for a stack without settings", async () => {
  const { stack } = await onEngine(readStackFile(PALISADE_ROOT, "staging"));
  const ofSample = await stack.preview();
  expect(ofSample.succeeded).toBe(false);
  expect(ofSample.log.errors.join()).toContain("bootstrap staging --account ID --admin ARN --alarm-email ADDRESS");

  await stack.writeConfig({});
  const { log } = await stack.preview();
  expect(log.errors.join()).toMatch(/has 1 problem:\s.*has no Palisade settings; run npx palisade init staging/);
});

it("keeps the passphrase, the secrets and the backend of pulumi login", async () => {
  const env = {
    PATH: dirname((await findPulumi("tools")).command.command) + delimiter + process.env["PATH"],
    PULUMI_HOME: join(folder, "home"),
    PULUMI_CONFIG_PASSPHRASE: "test",
    PULUMI_SKIP_UPDATE_CHECK: "true",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  jest.replaceProperty(process, "env", env);
  jest.spyOn(process.stdout, "write").mockReturnValue(true);
  const pulumi = (...args: string[]) =>
    execFileSync("pulumi", args, { cwd: folder, env, encoding: "utf8", stdio: "pipe" }).trim();
  const options = { account: "123456789012", region: "eu-west-1", yes: true, lookUp: true };
  writeFileSync(join(folder, "package.json"), "{}");
  await runInitCommand({ ...options, environment: "first" }, folder);

  pulumi("login", `file://${folder}`);
  pulumi("stack", "init", "dev");
  pulumi("config", "set", "--secret", "shop:word", "made-up");
  await runInitCommand({ ...options, environment: "dev" }, folder);

  const { account } = validateAndPlanEnvironment(readStackFile(folder, "dev"), folder).config;
  expect(account.backend).toEqual({ url: `file://${folder}` });
  expect(pulumi("config", "get", "shop:word")).toBe("made-up");
  expect(pulumi("config", "get", "--path", "palisade:account.id")).toBe(options.account);

  pulumi("stack", "init", "prod");
  const production = runInitCommand({ ...options, environment: "prod" }, folder);
  await expect(production).rejects.toThrow(`if production's state may be only in file://${folder}`);
});
