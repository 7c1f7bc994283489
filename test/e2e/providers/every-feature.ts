import type { StackFile } from "../../../config/read/stack-file";
import type { SourceEdit } from "../../rigs/engine/project";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readReleasedSample } from "../../support/stack/released-samples";

const IAM = "arn:aws:iam::444455556666";

type Sections = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

export function changeSections(stackFile: StackFile, sections: Sections): StackFile {
  return Object.entries(sections).reduce(
    (file, [section, settings]) => changeStackFileSection(file, section, settings),
    stackFile,
  );
}

export function describeGateways(hostedZoneId: string): Sections[string] {
  return {
    redirectHttp: true,
    additionalNames: [{ name: "example.org", hostedZoneId }],
    allowList: { cidrs: ["198.51.100.0/24"] },
    secondGateway: { domain: "corp.example.org", hostedZoneId, dnsRecord: "shared" },
  };
}

export const EVERY_FEATURE: StackFile = changeSections(readReleasedSample("prod"), {
  account: {
    podPermissions: [{ actions: ["s3:PutObject"], resources: ["arn:aws:s3:::example-receipts/*"] }],
  },
  network: { workloadBuckets: ["example-receipts"] },
  access: {
    adminCidrs: ["10.200.10.0/24"],
    transitGatewayId: "tgw-0a1b2c3d4e5f60718",
    api: { exposure: "allow-list", cidrs: ["203.0.113.0/28"] },
    talos: { admin: [`${IAM}:role/admin`], operator: [`${IAM}:role/operator`], reader: [`${IAM}:role/reader`] },
    singleSignOn: {
      issuerUrl: "https://login.example.com",
      clientId: "kubernetes",
      groups: { sre: ["sre"] },
      tunnel: [`${IAM}:role/developers`],
    },
  },
  applications: describeGateways("Z9876543210ABCDEFGHIJ"),
  gitOps: {
    helmController: true,
    repositories: [{ namespace: "shop", url: "https://git.example.com/shop.git", reachable: ["public"] }],
  },
  backups: {
    signers: [`ed25519-${"0".repeat(64)}`],
    secondAccount: { keyArn: "arn:aws:kms:eu-north-1:777788889999:key/1234abcd-12ab-34cd-56ef-1234567890ab" },
  },
  // The forwarding rule in us-east-1 exists only without the sign-in alarms. The second revision replaces it with them.
  logs: { threatDetection: "own", namespaces: [{ name: "shop" }], trail: { mode: "own", signInAlarms: false } },
  encryption: { diskKey: "tpm" },
});

export const TEAM_RESOURCES: SourceEdit = {
  file: "index.ts",
  find: "return cluster.outputs;",
  replace: `const { ApplicationNamespace, PodRole } = require("./program/deploy");
  const allow = { bank: { from: { app: "web" }, to: "internet" } };
  const payments = new ApplicationNamespace("payments", { cluster, allow });
  const Statement = [{ Effect: "Allow", Action: "s3:PutObject", Resource: "arn:aws:s3:::example-receipts/*" }];
  const policy = { Version: "2012-10-17", Statement };
  new PodRole("receipts", { cluster, namespace: "payments", serviceAccount: "web", policy }, { dependsOn: [payments] });
  return cluster.outputs;`,
};
