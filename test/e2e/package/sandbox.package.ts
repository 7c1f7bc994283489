/**
 * Runs `npm run test:sandbox` in the hardened account, which has no nodes. The drill `sandbox` runs the steps that need
 * them. The transcripts go to .palisade/sandbox-*.txt.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { Account, type Ended, expectEnd, ID, REGION, reject } from "./account";
import { prepareDeployment } from "./deployment";

const NEED_NODES = ["kubeconfig", "kubectl", "verify", "backup", "rebuild"];

// One test installs the package, deploys and destroys, which takes more than the default on a busy machine.
jest.setTimeout(3_600_000);

function prepareSuite(name: string) {
  const account = new Account({ allowedRegions: [REGION] });
  const { enter } = prepareDeployment(account, `sandbox-${name}`, ["aws", "tls", "random"]);
  const options = `--folder ${account.project} --skip ${NEED_NODES.join(" ")}`;

  const runSuite = (id: string, watch?: (output: string) => void): Promise<Ended> =>
    enter(`npm run --prefix ${PALISADE_ROOT} test:sandbox -- ${id} ${REGION} ${options}`, watch);

  async function expectNoVpcLeft(): Promise<void> {
    expect(account.listWrites()).toContain("ec2:CreateVpc");
    const { Vpcs = [] } = await new EC2(account.moto.settings).describeVpcs();
    expect(Vpcs.filter(({ IsDefault }) => !IsDefault)).toEqual([]);
  }

  /** Returns the report with single spaces, after checking that it names neither the account nor the tester. */
  function readReport(): string {
    const report = account.read("report.md");
    for (const identifier of [ID, "alice", "AWSReservedSSO_Admin", account.project])
      expect(report).not.toContain(identifier);
    return report.replaceAll(/\s+/g, " ");
  }

  return { account, runSuite, expectNoVpcLeft, readReport };
}

describe("an account that works", () => {
  const { account, runSuite, expectNoVpcLeft, readReport } = prepareSuite("passing");

  it("is refused with another account's ID", async () => {
    expectEnd(await runSuite("999988887777"), 2, "USD an hour", `the credentials are for account ${ID}`);
    expect(account.calls.map(({ action }) => action)).toEqual(["sts:GetCallerIdentity"]);
    expect(existsSync(join(account.project, "package.json"))).toBe(false);
  });

  it("passes, and the report names the steps that have not run", async () => {
    expectEnd(await runSuite(ID), 0, "no resources left", "Then remove what bootstrap created");
    expect(account.listViolations()).toEqual([]);
    await expectNoVpcLeft();
    const report = readReport();
    for (const step of ["install", "init", "preview", "bootstrap", "up", "second-up", "destroy"])
      expect(report).toMatch(new RegExp(` ${step} passed \\d+ s`));
    for (const step of NEED_NODES) expect(report).toContain(` ${step} not run`);
  });
});

describe("an account in which up fails", () => {
  const { account, runSuite, expectNoVpcLeft, readReport } = prepareSuite("failing");

  it("is cleaned up, and the report has the diagnosis", async () => {
    // Most resources need a subnet or a key, so `up` ends soon after it has created the VPC.
    let isInUp = false;
    account.intercept = (call) =>
      isInUp && /^(?:ec2:CreateSubnet|kms:CreateKey)$/.test(call.action) ? reject(call, "Planted", 400) : undefined;
    const ended = await runSuite(ID, (output) => {
      isInUp ||= output.includes("== up:");
    });
    expectEnd(ended, 1, "no resources left", "Then remove what bootstrap created");
    await expectNoVpcLeft();
    const report = readReport();
    expect(report).toMatch(
      / up failed \d+ s up-again failed \d+ s .* second-up not run after up-again destroy passed \d+ s/,
    );
    expect(report).toMatch(/## diagnose, after up .*Planted/);
  });
});
