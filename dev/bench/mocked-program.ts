/**
 * Runs Palisade's Pulumi program with the mocks that Pulumi documents for tests (`pulumi.runtime.setMocks`), as the
 * baseline for timing the offline preview. It records no resources and evaluates no policies. Run it as a process:
 * `mocked-program.ts <stack> [stack file]`. It prints the number of resources and the peak memory as JSON.
 */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { parseStackFile } from "../../config/read/stack-file";
import { readReleasedSample } from "../../test/support/stack/released-samples";

async function run(environment: string, file: string | undefined): Promise<void> {
  const stackFile =
    file === undefined
      ? readReleasedSample(environment)
      : parseStackFile(basename(file), environment, readFileSync(file, "utf8"));
  let resources = 0;
  await pulumi.runtime.setMocks(
    {
      call: () => ({ id: "ami-0123456789abcdef0" }),
      newResource: ({ name, inputs }) => {
        resources++;
        return { id: `${name}-id`, state: inputs };
      },
    },
    "palisade",
    environment,
    true,
  );
  pulumi.runtime.setAllConfig({ ...stackFile.values }, [...stackFile.secretKeys]);
  await pulumi.runtime.runInPulumiStack(async () =>
    (require(join(PALISADE_ROOT, "index.ts")) as () => Promise<object>)(),
  );
  await pulumi.runtime.disconnect();
  const peakMemoryMiB = Math.round(process.resourceUsage().maxRSS / 1024);
  process.stdout.write(`${JSON.stringify({ resources, peakMemoryMiB })}\n`);
}

const [environment = "staging", file] = process.argv.slice(2);
run(environment, file).catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
});
