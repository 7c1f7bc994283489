/**
 * examples/components from the installed package, with plain Pulumi and the policy pack. AWS is a hardened account on
 * moto, and all three providers are real. The transcript goes to .palisade/components.txt.
 */
import { X509Certificate } from "node:crypto";
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { Account, type Ended, expectEnd, ID, REGION } from "./account";
import { prepareDeployment } from "./deployment";

interface Outputs {
  readonly vpcId: string;
  readonly subnetIds: Readonly<Record<string, string>>;
  readonly securityGroupIds: Readonly<Record<string, string>>;
  readonly talosCaCertificate: string;
}

const account = new Account({ allowedRegions: [REGION] });
const { enter, install } = prepareDeployment(account, "components", ["aws", "tls", "random"]);

async function succeed(line: string, ...parts: readonly string[]): Promise<Ended> {
  const ended = await enter(line);
  expect(account.listViolations()).toEqual([]);
  expectEnd(ended, 0, ...parts);
  return ended;
}

it("installs, and takes the example from the package", async () => {
  await install();
  cpSync(join(account.project, "node_modules", "palisade", "examples", "components"), account.project, {
    recursive: true,
  });
  account.edit("index.ts", (text) => text.replace("111122223333", ID).replace("eu-central-1", REGION));
  const state = join(account.folder, "state");
  mkdirSync(state);
  Object.assign(account.variables, { PULUMI_BACKEND_URL: `file://${state}`, PULUMI_CONFIG_PASSPHRASE: "test" });
  await succeed("pulumi stack init dev");
});

it("up creates the network and the secrets, and passes the pack", async () => {
  const { output } = await succeed("pulumi up --policy-pack policy --yes", "palisade@v1.0.0");
  expect(output).not.toMatch(/\[(?:mandatory|advisory)\]/);
  expect(output).toMatch(/talosCaCertificate *: \[secret\]/);
});

it("the outputs name the VPC's subnets and groups, and the Talos CA", async () => {
  const { stdout } = await succeed("pulumi stack output --json --show-secrets");
  const { vpcId, subnetIds, securityGroupIds, talosCaCertificate } = JSON.parse(stdout) as Outputs;
  const ec2 = new EC2(account.moto.settings);
  const Filters = [{ Name: "vpc-id", Values: [vpcId] }];
  const { Subnets = [] } = await ec2.describeSubnets({ Filters });
  expect(Subnets.map(({ SubnetId }) => SubnetId).sort()).toEqual(Object.values(subnetIds).sort());
  const { SecurityGroups = [] } = await ec2.describeSecurityGroups({ Filters });
  const talosApi = SecurityGroups.find(({ GroupId }) => GroupId === securityGroupIds["controlPlane"])
    ?.IpPermissions?.filter(({ FromPort }) => FromPort === 50000)
    .flatMap(({ UserIdGroupPairs = [] }) => UserIdGroupPairs.map(({ GroupId }) => GroupId));
  expect(talosApi).toEqual([securityGroupIds["admin"]]);
  expect(new X509Certificate(talosCaCertificate)).toMatchObject({ ca: true, subject: "O=talos" });
});

it("a second up changes nothing", async () => {
  await succeed("pulumi up --policy-pack policy --yes --expect-no-changes", "unchanged");
});

it("destroy removes the network, once nothing is protected", async () => {
  await succeed("pulumi state unprotect --all --yes");
  await succeed("pulumi destroy --yes", "deleted");
  const { Vpcs = [] } = await new EC2(account.moto.settings).describeVpcs();
  expect(Vpcs.filter(({ IsDefault }) => !IsDefault)).toEqual([]);
});
