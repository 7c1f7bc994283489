/** What `up` does to a renamed AWS setting, with the real AWS provider on moto, and what the gate says about it. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { IAM } from "@aws-sdk/client-iam";
import { S3 } from "@aws-sdk/client-s3";
import { selectResourcesForPolicies } from "../../../cli/lib/exported-state";
import type { GateReport } from "../../../cli/review/report";
import { renderComment } from "../../cli/gate/own-chart";
import { reportOf } from "../../cli/gate/reports";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

const toProgram = (name: string, aliases: string): string => `import * as aws from "@pulumi/aws";
const provider = new aws.Provider("aws", { region: "us-east-1" });
const toPolicy = (statement: object) => JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
const assumeRolePolicy = toPolicy({ Effect: "Allow", Action: "sts:AssumeRole", Principal: { Service: "ec2.amazonaws.com" } });
const deny = { Effect: "Deny", Action: "s3:DeleteObjectVersion", Resource: "arn:aws:s3:::invoices/*" };
const { bucket } = new aws.s3.Bucket("invoices", { bucket: "invoices" }, { provider });
const role = new aws.iam.Role("worker", { name: "worker", assumeRolePolicy }, { provider }).name;
const policyArn = new aws.iam.Policy("deny", { policy: toPolicy(deny) }, { provider }).arn;
const options = { provider, aliases: ${aliases} };
new aws.s3.BucketPolicy("${name}", { bucket, policy: toPolicy({ ...deny, Principal: "*" }) }, options);
new aws.s3.BucketVersioning("${name}", { bucket, versioningConfiguration: { status: "Enabled" } }, options);
new aws.iam.RolePolicyAttachment("${name}", { role, policyArn }, options);
new aws.iam.RolePolicy("${name}", { role, policy: toPolicy(deny) }, options);`;

afterAll(removeStacks);

test("a rename keeps a setting with an alias, and otherwise writes and then deletes it, unless its name is generated", async () => {
  const moto = await startAwsEmulator({ id: "111122223333", region: "us-east-1" });
  try {
    const { stack } = await onEngine("staging", { real: ["aws"], awsEndpoint: moto.address });
    const [s3, iam] = [new S3({ ...moto.settings, forcePathStyle: true }), new IAM(moto.settings)];
    const deploy = async (name: string, aliases = "[]"): Promise<GateReport> => {
      writeFileSync(join(stack.folder, "project", "index.ts"), toProgram(name, aliases));
      succeeded(await stack.up({ policies: false }));
      return reportOf(selectResourcesForPolicies(stack.exported()).deployment.resources);
    };
    const readSettings = async (): Promise<object> => ({
      policy: await s3.getBucketPolicy({ Bucket: "invoices" }).then(
        () => "set",
        (error: Error) => error.name,
      ),
      versioning: (await s3.getBucketVersioning({ Bucket: "invoices" })).Status,
      attached: (await iam.listAttachedRolePolicies({ RoleName: "worker" })).AttachedPolicies?.length,
      inline: (await iam.listRolePolicies({ RoleName: "worker" })).PolicyNames?.length,
    });
    await deploy("first");
    const aliased = await deploy("second", '[{ name: "first" }]');
    expect(await readSettings()).toEqual({ policy: "set", versioning: "Enabled", attached: 1, inline: 1 });

    const comment = renderComment(aliased, await deploy("third"));
    const lost = { policy: "NoSuchBucketPolicy", versioning: "Suspended", attached: 0, inline: 1 };
    expect(await readSettings()).toEqual(lost);
    expect(comment).toContain("3 changes that cannot be deployed");
  } finally {
    moto.stop();
  }
});
