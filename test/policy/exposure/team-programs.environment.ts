/** Programs of teams on the production stack file, recorded and evaluated as the gate does it. */
import { judge } from "../../../cli/judge";
import type { Cluster } from "../../../program/deploy";
import type { RecordedStack } from "../../../sandbox/recorder";
import { KeptKeys } from "../../stack/kept-keys";
import { ownStackFile } from "../../stack/own-environments";
import { nameOf } from "../../stack/recorded-environment";

const tags = { environment: "prod", owner: "shop", "data-class": "internal", "cost-center": "4711" };

type Aws = typeof import("@pulumi/aws");

async function recordBeside(add: (cluster: Cluster, aws: Aws) => Promise<void> | void): Promise<RecordedStack> {
  jest.resetModules();
  const { record } = require("../../../sandbox/recorder") as typeof import("../../../sandbox/recorder");
  const { values: config, secretKeys } = ownStackFile("prod");
  return await record({ project: "palisade", stack: "prod", config, secretKeys, keys: new KeptKeys() }, async () => {
    const { deploy } = require("../../../program/deploy") as typeof import("../../../program/deploy");
    const cluster = await deploy();
    await add(cluster, require("@pulumi/aws"));
    return cluster.outputs;
  });
}

function listFindings({ judged }: RecordedStack): readonly string[] {
  const findings = judge(judged).findings.filter(
    ({ urn, level }) => level === "mandatory" || /::shop[\w-]*$/.test(urn),
  );
  return findings.map((finding) => `${finding.policy} ${nameOf(finding)}: ${finding.message}`);
}

const POSTGRES = { engine: "postgres", instanceClass: "db.t4g.medium", manageMasterUserPassword: true, tags };
const selectSubnets = ({ network }: Cluster, tier: string) =>
  ["a", "b"].map((zone) => network.subnetIds[`${tier}-${zone}`] ?? "");

test("an unencrypted database on the internet fails, once for each mistake", async () => {
  const recorded = await recordBeside((cluster, aws) => {
    const options = { provider: cluster.aws, protect: true };
    const group = new aws.ec2.SecurityGroup(
      "shop",
      { vpcId: cluster.network.vpcId, description: "Orders", tags },
      options,
    );
    const port = { ipProtocol: "tcp", fromPort: 5432, toPort: 5432, description: "Clients", tags };
    new aws.vpc.SecurityGroupIngressRule(
      "shop",
      { securityGroupId: group.id, cidrIpv4: "0.0.0.0/0", ...port },
      options,
    );
    const subnets = new aws.rds.SubnetGroup("shop", { subnetIds: selectSubnets(cluster, "public"), tags }, options);
    const placed = { dbSubnetGroupName: subnets.name, vpcSecurityGroupIds: [group.id] };
    new aws.rds.Instance(
      "shop",
      { ...POSTGRES, ...placed, storageEncrypted: false, publiclyAccessible: true },
      options,
    );
  });
  expect(listFindings(recorded)).toEqual([
    expect.stringMatching(/^resources-must-be-in-private-subnets shop: subnetIds has public subnets: \S*public-a, /),
    "resources-must-not-be-public shop: the value of publiclyAccessible makes it public",
    "security-groups-must-not-admit-the-internet shop: allows ingress from the internet",
    "data-must-be-encrypted-at-rest shop: the value of storageEncrypted turns encryption at rest off",
  ]);
});

test("a private database, a bucket, a queue and a table pass, and their outputs can be used", async () => {
  const recorded = await recordBeside(async (cluster, aws) => {
    const options = { provider: cluster.aws, protect: true };
    const subnets = new aws.rds.SubnetGroup("shop", { subnetIds: selectSubnets(cluster, "worker"), tags }, options);
    const database = new aws.rds.Instance(
      "shop",
      { ...POSTGRES, dbSubnetGroupName: subnets.name, storageEncrypted: true },
      options,
    );
    const bucket = new aws.s3.Bucket("shop", { tags }, options);
    const queue = new aws.sqs.Queue("shop", { tags }, options);
    const table = new aws.dynamodb.Table("shop", { billingMode: "PAY_PER_REQUEST", tags }, options);
    const secret = database.masterUserSecrets.apply(([first]) => first?.secretArn ?? "");
    const actions = ["s3:ListBucket", "sqs:SendMessage", "dynamodb:GetItem", "secretsmanager:GetSecretValue"];
    const statements = [{ actions, resources: [bucket.arn, queue.arn, table.arn, secret] }];
    new aws.iam.Policy("shop", { policy: aws.iam.getPolicyDocumentOutput({ statements }).json, tags }, options);
    const { ConfigMap } = require("@pulumi/kubernetes/core/v1") as typeof import("@pulumi/kubernetes/core/v1");
    const { accountId } = await aws.getCallerIdentity();
    const data = { database: database.endpoint, queue: queue.url, table: table.name, accountId };
    new ConfigMap("shop-settings", { metadata: { namespace: "kube-system" }, data }, cluster.kubernetes);
  });
  expect(listFindings(recorded)).toEqual([]);
  const data = recorded.judged.deployment.resources.find((one) => nameOf(one) === "shop-settings")?.inputs["data"];
  const { id } = JSON.parse(ownStackFile("prod").values["palisade:account"] ?? "{}");
  expect(data).toEqual({
    database: expect.stringMatching(/^shop-\w+\.\w+\.[\w-]+\.rds\.amazonaws\.com:5432$/),
    queue: expect.stringMatching(`^https://sqs\\..+/${id}/shop-`),
    table: expect.stringMatching(/^shop-\w{7}$/),
    accountId: id,
  });
});
