/** The drift workflow's refresh with the real AWS provider, on moto. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { EC2 } from "@aws-sdk/client-ec2";
import { IAM } from "@aws-sdk/client-iam";
import {
  evaluatePoliciesOnState,
  getStackViewForPolicies,
  type PulumiStateForPolicies,
} from "../../../cli/evaluate/evaluator";
import { selectResourcesForPolicies } from "../../../cli/lib/exported-state";
import { applyPulumiRefreshLogToState } from "../../../cli/review/refresh-log";
import { noAllPortsEgressPolicy } from "../../../policy/network/security-groups";
import { noRulesAddedOutsidePulumiPolicy } from "../../../policy/stack/additions";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

const POLICY = '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}';
const TRUST =
  '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"ec2.amazonaws.com"}}]}';
const PROGRAM = `import * as aws from "@pulumi/aws";
import { ComponentResource } from "@pulumi/pulumi";
const providers = [new aws.Provider("aws", { region: "us-east-1" })];
const opts = { parent: new ComponentResource("palisade:aws:Network", "network", {}, { providers }) };
const vpcId = new aws.ec2.Vpc("vpc", { cidrBlock: "10.0.0.0/16" }, opts).id;
const gatewayId = new aws.ec2.InternetGateway("gateway", { vpcId }, opts).id;
const routeTableId = new aws.ec2.RouteTable("table", { vpcId }, opts).id;
new aws.ec2.Route("route", { routeTableId, gatewayId, destinationCidrBlock: "0.0.0.0/0" }, opts);
const securityGroupId = new aws.ec2.SecurityGroup("group", { vpcId, name: "group" }, opts).id;
const other = new aws.ec2.SecurityGroup("other", { vpcId, name: "other" }, opts).id;
const https = { securityGroupId, ipProtocol: "tcp", fromPort: 443, toPort: 443 };
new aws.vpc.SecurityGroupIngressRule("self", { ...https, referencedSecurityGroupId: securityGroupId }, opts);
new aws.vpc.SecurityGroupIngressRule("peer", { ...https, referencedSecurityGroupId: other }, opts);
new aws.vpc.SecurityGroupEgressRule("all", { securityGroupId, ipProtocol: "-1", cidrIpv4: "10.0.0.0/16" }, opts);
if (true) new aws.vpc.SecurityGroupIngressRule("removed", { ...https, cidrIpv4: "10.1.0.0/16" }, opts);
const networkAclId = new aws.ec2.NetworkAcl("acl", { vpcId }, opts).id;
const entry = { ruleNumber: 100, ruleAction: "allow", protocol: "tcp", fromPort: 1, toPort: 2, cidrBlock: "10.0.0.0/16" };
new aws.ec2.NetworkAclRule("entry", { networkAclId, egress: false, ...entry }, opts);
const role = new aws.iam.Role("role", { name: "worker", assumeRolePolicy: '${TRUST}' }, opts).name;
new aws.iam.RolePolicy("policy", { name: "own", role, policy: '${POLICY}' }, opts);`;

const listAdditions = (state: PulumiStateForPolicies) =>
  evaluatePoliciesOnState(state, [noRulesAddedOutsidePulumiPolicy])
    .findings.map(({ message }) => message.replace(/ exists in AWS.*/, ""))
    .sort();

afterAll(removeStacks);

test("a refresh that writes no state shows each addition, and no rule that up has removed", async () => {
  const moto = await startAwsEmulator({ id: "111122223333", region: "us-east-1" });
  try {
    const { stack } = await onEngine("staging", { real: ["aws"], awsEndpoint: moto.address });
    const readSaved = () => selectResourcesForPolicies(stack.exported());
    const findId = (name: string) => readSaved().deployment.resources.find(({ urn }) => urn.endsWith(`::${name}`))?.id;
    const readFresh = async () => {
      const refresh = "pulumi refresh -s staging --non-interactive --preview-only --event-log ../log";
      const script = `. ./env.sh && cd project && PULUMI_DEBUG_COMMANDS=true ${refresh}`;
      await promisify(execFile)("sh", ["-c", script], { cwd: stack.folder, env: process.env });
      return applyPulumiRefreshLogToState(readSaved(), join(stack.folder, "log"));
    };
    writeFileSync(join(stack.folder, "project", "index.ts"), PROGRAM);
    succeeded(await stack.up({ policies: false }));
    const created = listAdditions(readSaved());
    succeeded(await stack.refresh());
    const clean = listAdditions(readSaved());
    // The finding is on the rule, and not on the copy in its group.
    const { findings } = evaluatePoliciesOnState(readSaved(), [noAllPortsEgressPolicy]);
    expect(findings.map(({ urn }) => urn.split("::").at(-1))).toEqual(["all"]);
    stack.edit({ file: "index.ts", find: "if (true)", replace: "if (false)" });
    succeeded(await stack.up({ policies: false }));
    const removed = listAdditions(await readFresh());

    const [ec2, iam, cidr] = [new EC2(moto.settings), new IAM(moto.settings), "192.0.2.0/24"];
    const IpPermissions = [{ IpProtocol: "tcp", FromPort: 443, ToPort: 443, IpRanges: [{ CidrIp: cidr }] }];
    await ec2.authorizeSecurityGroupIngress({ GroupId: findId("group"), IpPermissions });
    await ec2.createRoute({ RouteTableId: findId("table"), GatewayId: findId("gateway"), DestinationCidrBlock: cidr });
    const entry = { RuleNumber: 100, Egress: true, Protocol: "-1", CidrBlock: cidr };
    await ec2.createNetworkAclEntry({ NetworkAclId: findId("acl"), RuleAction: "allow", ...entry });
    await iam.putRolePolicy({ RoleName: "worker", PolicyName: "added", PolicyDocument: POLICY });
    const { Policy } = await iam.createPolicy({ PolicyName: "added", PolicyDocument: POLICY });
    await iam.attachRolePolicy({ RoleName: "worker", PolicyArn: Policy?.Arn });
    const before = stack.exported();
    const added = listAdditions(await readFresh());
    expect(stack.exported()).toEqual(before);
    expect({ created, clean, removed, added }).toEqual({
      created: [],
      clean: [],
      removed: [],
      added: [
        "egress rule 100",
        `ingress rule tcp 443 443 ${cidr}`,
        "inline policy added",
        `policy ${Policy?.Arn}`,
        `route to ${cidr}`,
      ],
    });
    succeeded(await stack.refresh());
    expect(listAdditions(readSaved())).toEqual(added);

    // A declared entry that was changed by hand is evaluated with what the log has for its own resource.
    const widened = POLICY.replace("s3:GetObject", "s3:*");
    await iam.putRolePolicy({ RoleName: "worker", PolicyName: "own", PolicyDocument: widened });
    await ec2.replaceNetworkAclEntry({ NetworkAclId: findId("acl"), RuleAction: "allow", ...entry, Egress: false });
    const { resources } = getStackViewForPolicies(await readFresh());
    expect(Object.fromEntries(resources.map(({ name, props }) => [name, props]))).toMatchObject({
      policy: { policy: expect.stringContaining("s3:*") },
      entry: { cidrBlock: cidr },
    });
  } finally {
    moto.stop();
  }
});
