/** Counts the bytes that a first `up` uploads to the state bucket on moto, with Pulumi's checkpoints. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { S3 } from "@aws-sdk/client-s3";
import { ExpectedError } from "../../cli/lib/exit";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, renderTerminalTable, showProgressLine } from "../../cli/lib/terminal";
import { getStateBucketName } from "../../model/names";
import { MotoProject } from "../../test/rigs/providers/moto-project";

const ENVIRONMENT = "dev";
/** The released copy of the example, which keeps the figures comparable. */
const STACK_FILE = join(PALISADE_ROOT, "test/support/stack/released-examples", `Pulumi.${ENVIRONMENT}.yaml`);

interface Traffic {
  readonly uploads: number;
  readonly bytes: number;
}

export async function benchmarkStateUploads(): Promise<string> {
  if (!existsSync(join(PALISADE_ROOT, ".palisade", "tools", "pulumi"))) {
    return "\nState: the Pulumi CLI is not built; npm run test:engine builds it.\n";
  }
  showProgressLine("the first up of the minimal example, with and without gzip ...");
  const [plain, packed] = await Promise.all([measure({ PULUMI_DIY_BACKEND_GZIP: "false" }), measure({})]);
  const toRow = (title: string, { uploads, bytes }: Traffic) => [title, String(uploads), (bytes / 1e6).toFixed(1)];
  const columns = ["STATE", "UPLOADS", "MB"].map((title) => ({ title, width: 14 }));
  return `${[
    formatHeading("State traffic of the minimal example's first up, with mock providers"),
    renderTerminalTable(columns, [toRow("without gzip", plain), toRow("with gzip", packed)]),
    `With gzip, it uploads ${((100 * packed.bytes) / plain.bytes).toFixed(1)}% of the bytes.`,
  ].join("\n")}\n`;
}

async function measure(variables: NodeJS.ProcessEnv): Promise<Traffic> {
  const project = new MotoProject(ENVIRONMENT);
  const run = async (command: string): Promise<void> => {
    const { code, output } = await project.run([command, "--yes"], variables);
    if (code !== 0) throw new ExpectedError(`${command} failed:\n${output.slice(-3000)}`);
  };
  try {
    await project.start(readFileSync(STACK_FILE, "utf8"));
    await run("bootstrap");
    const Bucket = getStateBucketName(project.load().config);
    // Versioning is suspended, because moto would keep every version of the state in memory.
    await new S3(project.moto.settings).putBucketVersioning({
      Bucket,
      VersioningConfiguration: { Status: "Suspended" },
    });
    const traffic = { uploads: 0, bytes: 0 };
    project.intercept = ({ action, url, body }) => {
      // Only uploads of Pulumi's state are counted. A PUT without a body is a copy within the bucket.
      if (action !== "s3:PUT" || !url.includes("/.pulumi/") || body.length === 0) return undefined;
      traffic.uploads += 1;
      traffic.bytes += body.length;
      return undefined;
    };
    await run("up");
    return traffic;
  } finally {
    project.stop();
  }
}
