/** A team adds a stack reference, a local chart and a bucket to the project that `init` wrote, without AWS. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { type Ended, expectEnd } from "./account";
import { done, run } from "./team";

export const HELM = { PALISADE_HELM: join(PALISADE_ROOT, ".palisade", "tools", "helm") };
const PVC = "chart/templates/data.yaml";

const FILES = {
  "index.ts": `import * as aws from "@pulumi/aws";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { ApplicationNamespace, deploy, PodRole } from "palisade";

export = async () => {
  const cluster = await deploy();
  const network = new pulumi.StackReference("organization/network/dev").requireOutput("vpcId");
  const bucket = { bucket: "example-uploads", forceDestroy: true, tags: { network } };
  new aws.s3.Bucket("uploads", bucket, { provider: cluster.aws });
  const shop = new ApplicationNamespace("shop", { cluster });
  const Statement = [{ Effect: "Allow", Action: "s3:PutObject", Resource: "arn:aws:s3:::example-uploads/*" }];
  const policy = { Version: "2012-10-17", Statement };
  new PodRole("web", { cluster, namespace: "shop", serviceAccount: "web", policy }, { dependsOn: shop });
  const release = { name: "shop", namespace: "shop", chart: "./chart" };
  new k8s.helm.v3.Release("shop", release, { ...cluster.kubernetes, dependsOn: shop });
  return { ...cluster.outputs, network };
};
`,
  "chart/Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
  "chart/templates/settings.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: settings }\ndata: { a: b }\n",
  [PVC]: `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: orders }
spec: { accessModes: [ReadWriteOnce], storageClassName: encrypted, resources: { requests: { storage: 1Gi } } }
`,
};

/** `enter` runs a command line in `project`, with HELM. */
export function describeShop(project: string, enter: (line: string) => Promise<Ended>): void {
  const stackFile = join(project, "Pulumi.dev.yaml");

  // Not with the suite's programs, because .ci/run needs no Helm.
  beforeAll(() => {
    if (!existsSync(HELM.PALISADE_HELM)) done(run(PALISADE_ROOT, ["node", "dev/tools/build.mjs", "helm"]));
  });

  it("the stack file links the installed schema", () => {
    const [, path = ""] = /^# yaml-language-server: \$schema=(.*)/m.exec(readFileSync(stackFile, "utf8")) ?? [];
    expect(readFileSync(join(project, path), "utf8")).toContain('"palisade:network"');
  });

  it("the preview of a team's resources passes after one paste, without advice", async () => {
    for (const [name, text] of Object.entries(FILES)) {
      mkdirSync(dirname(join(project, name)), { recursive: true });
      writeFileSync(join(project, name), text);
    }
    const first = await enter("npx palisade preview -s dev");
    expectEnd(first, 2, "deployPermissions:", "podPermissions:", "workloadBuckets:");
    for (const [entries, section = ""] of first.output.matchAll(/^( {2}palisade:\w+:\n)(?: {4}.*\n)+/gm)) {
      writeFileSync(stackFile, readFileSync(stackFile, "utf8").replace(section, entries));
    }
    const second = await enter("npx palisade preview organization/palisade/dev");
    expectEnd(second, 0, "PASSED dev", "organization/network/dev");
    expect(second.output).not.toMatch(/^(?:Advice|Warnings) /m);
  });

  it("the pull request comment names a PVC that the chart loses", async () => {
    expectEnd(await enter("npx palisade gate dev --format json --out baseline.json"), 0);
    rmSync(join(project, PVC));
    const metadata = join(project, "chart/Chart.yaml");
    writeFileSync(metadata, readFileSync(metadata, "utf8").replace("1.0.0", "1.0.1"));
    const comment = await enter("npx palisade gate dev --baseline baseline.json --format markdown");
    expectEnd(comment, 0, "PersistentVolumeClaim", "orders");
    expect(comment.text).not.toMatch(/no data is deleted/i);
  });
}
