/** The entries that an offline preview prints, on the real engine: in a first preview, in `up`, and on the state. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { selectResourcesForPolicies } from "../../../cli/lib/exported-state";
import { formatProposedSuppression } from "../../../cli/lib/render/proposed-suppressions";
import { SUPPRESSIONS_FILE } from "../../../policy/suppressions";
import { linkPolicyPack } from "../../rigs/engine/project";
import { readTestStackFile } from "../../support/stack/test-environments";
import { runProgram } from "../released/run";
import { onEngine, removeStacks, succeeded } from "./engine-run";

afterAll(removeStacks);

const CHOICES = `
  const options = { provider: cluster.aws, protect: true };
  const bucket = new (require("@pulumi/aws/s3/bucket").Bucket)("exports", { bucket: "example-exports" }, options);
  const Principal = { AWS: "arn:aws:iam::999988887777:role/analytics" };
  const Statement = [{ Effect: "Allow", Principal, Action: "s3:GetObject", Resource: "arn:aws:s3:::example-exports/*" }];
  const policy = JSON.stringify({ Version: "2012-10-17", Statement });
  new (require("@pulumi/aws/s3/bucketPolicy").BucketPolicy)("exports", { bucket: bucket.id, policy }, options);
  const kmsKeyId = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab";
  new (require("@pulumi/aws/secretsmanager/secret").Secret)("api", { kmsKeyId }, options);
  new (require("@pulumi/aws/cloudwatch/logGroup").LogGroup)("web", { kmsKeyId }, options);
  const metadata = { name: "job", namespace: "kube-system" };
  const env = [{ name: "BUCKET", value: bucket.id }, { name: "TOKEN", valueFrom: { secretKeyRef: { name: "api", key: "token" } } }];
  const container = { name: "job", image: "example.com/job:1@sha256:${"5".repeat(64)}", env };
  const template = { spec: { containers: [container] } };
  new (require("@pulumi/kubernetes/core/v1/podTemplate").PodTemplate)("job", { metadata, template }, cluster.kubernetes);
`;
const END = "return cluster.outputs;";

test("they have the same digests everywhere", async () => {
  const source = `module.exports = require("./program/deploy").deploy().then((cluster) => { ${CHOICES} ${END} });`;
  const { proposedSuppressions: offline = [] } = evaluatePoliciesOnState(
    await runProgram(source, readTestStackFile("staging")),
  );
  expect(offline.map(({ name }) => name).sort()).toEqual(["api", "exports", "job", "web"]);

  const { stack } = await onEngine("staging");
  const project = join(stack.folder, "project");
  linkPolicyPack(project);
  stack.edit({ file: "index.ts", find: END, replace: `${CHOICES} ${END}` });
  const entries = ["suppressions:", ...offline.flatMap((proposal) => formatProposedSuppression(proposal))]
    .join("\n")
    .replaceAll('reason: ""', "reason: the team has decided on this")
    .replaceAll('owner: ""', "owner: shop team");
  writeFileSync(join(project, SUPPRESSIONS_FILE), entries);
  const preview = await stack.preview({ policiesOf: project });
  expect(preview.log.violations.filter(({ level }) => level === "mandatory")).toEqual([]);
  succeeded(preview);
  succeeded(await stack.up({ policiesOf: project }));

  const state = selectResourcesForPolicies(await stack.exportedInClear());
  const digests = (proposals = offline) => proposals.map(({ digest }) => digest).sort();
  expect(digests(evaluatePoliciesOnState(state).proposedSuppressions ?? [])).toEqual(digests());
});
