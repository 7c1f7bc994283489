/** The first `palisade up` with the real engine and AWS provider on moto, where the organization denies a service. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { findOptionalPartByUrn } from "../../../config/schema/optional-parts";
import { isHelmRelease } from "../../../model/add-ons/plan";
import type { ExportedState } from "../../../model/state";
import { formatUtcDay } from "../../../policy/suppressions";
import type { AwsCall, Reply } from "../../rigs/drills/moto";
import { MotoProject } from "../../rigs/providers/moto-project";

interface Denial {
  /** Matches "REGION ACTION BODY". */
  readonly calls: RegExp;
  readonly parts: readonly string[];
  readonly findings: readonly string[];
}

/** EventBridge is not optional in the home region, where it calls the function `reconcile`. */
const DENIALS = {
  SNS: { calls: /^\S+ sns:/, parts: ["alarm-topic"], findings: ["BCK-07", "CRT-04", "MON-06", "MON-07"] },
  CloudWatch: {
    calls: /^\S+ (?:monitoring|cloudwatch):/,
    parts: ["dashboard", "metric-alarms"],
    findings: ["BCK-07", "MON-06"],
  },
  CloudTrail: { calls: /^\S+ cloudtrail:/, parts: ["trail"], findings: ["MON-02", "MON-03"] },
  DLM: { calls: /^\S+ dlm:/, parts: ["volume-snapshots"], findings: [] },
  OIDC: { calls: /^\S+ iam:CreateOpenID/, parts: ["irsa"], findings: ["MON-05"] },
  // Control Tower's Region deny exempts the global services.
  "us-east-1": { calls: /^us-east-1 (?!iam|route53|sts)/, parts: ["sign-in-forwarding"], findings: ["MON-07"] },
} as const satisfies Readonly<Record<string, Denial>>;

/** Leaves a KMS key and log groups behind, which are protected unless the environment is disposable. */
const ISSUER: Denial = {
  calls: /^\S+ lambda:POST .*index\.talosconfig/s,
  parts: ["talos-access"],
  findings: ["MON-06"],
};

/** moto would keep a thousand versions of the state in memory. */
const VARIABLES = { PULUMI_SKIP_CHECKPOINTS: "true" };
let project: MotoProject;

beforeEach(async () => {
  project = new MotoProject("dev");
  await project.start(
    readFileSync(join(PALISADE_ROOT, "test/support/stack/released-examples/Pulumi.dev.yaml"), "utf8"),
    ["aws", "tls", "random"],
  );
});
afterEach(() => project.stop());

/** In the protocol of the request. */
function deny({ action, headers }: AwsCall): Reply {
  const message = `User: deploy is not authorized to perform: ${action} with an explicit deny in a service control policy`;
  const type = String(headers["content-type"]);
  if (type.includes("urlencoded")) {
    const error = `<Error><Code>AccessDenied</Code><Message>${message}</Message></Error>`;
    return { status: 403, text: `<ErrorResponse>${error}</ErrorResponse>` };
  }
  const error = { __type: "AccessDeniedException", message };
  if (!type.includes("cbor")) {
    return { status: 403, headers: { "x-amzn-errortype": error.__type }, text: JSON.stringify(error) };
  }
  // A map of two entries, whose texts have a length of one byte (RFC 8949).
  const texts = Object.entries(error)
    .flat()
    .flatMap((text) => [0x78, text.length, ...Buffer.from(text)]);
  return { status: 403, headers: { "smithy-protocol": "rpc-v2-cbor" }, text: Buffer.from([0xa2, ...texts]) };
}

async function succeed(...command: readonly string[]): Promise<string> {
  const { code, output } = await project.run(command, VARIABLES);
  if (code !== 0) throw new Error(`${command.join(" ")} exited with ${code}:\n${output.slice(-6000)}`);
  return output;
}

/** With their IDs, which a replacement would change. */
async function listCoreResources(): Promise<readonly string[]> {
  const output = await succeed("shell", "--", "pulumi", "stack", "export");
  const { deployment } = JSON.parse(/^\{$.*^\}$/ms.exec(output)?.[0] ?? "") as ExportedState;
  // The guard serves only a destroy, and depends on the add-ons.
  const isCore = (urn: string): boolean => !findOptionalPartByUrn(urn) && !urn.includes(":VolumeGuard$");
  return (deployment.resources ?? []).flatMap(({ urn, id }) => (id && isCore(urn) ? `${urn} ${id}` : [])).sort();
}

/** Follows what `up` prints. Returns the URNs that it had to unprotect. `addOns`: those that fail. */
async function deployDespite(denials: readonly Denial[], addOns: readonly string[] = []): Promise<readonly string[]> {
  await succeed("bootstrap", "--yes");
  project.intercept = (call) =>
    denials.some(({ calls }) => calls.test(`${call.region} ${call.action} ${call.body}`)) ? deny(call) : undefined;
  const { code, output } = await project.run(["up", "--yes"], VARIABLES);
  expect([code === 0, output.slice(-6000)]).toEqual([false, expect.stringContaining("Failed: ")]);
  const named = output.match(/(?<=add\s+)\S+(?=\s+to\s+palisade:disabledParts)/g) ?? [];
  expect(named.toSorted()).toEqual(denials.flatMap(({ parts }) => parts).sort());
  expect((output.match(/(?<=set\s+addOns\.)\S+(?=\.enabled)/g) ?? []).toSorted()).toEqual(addOns);
  const core = await listCoreResources();
  expect(core.join()).toContain("Release::add-ons-cilium");

  project.set(["palisade:disabledParts"], named);
  for (const name of addOns) project.set(["palisade:addOns", name, "enabled"], false);
  const unprotected = output.match(/(?<=pulumi state unprotect ')[^']+/g) ?? [];
  for (const urn of unprotected) await succeed("shell", "--", "pulumi", "state", "unprotect", urn, "--yes");
  const [created, expires] = [0, 90].map((days) => formatUtcDay(new Date(Date.now() + days * 86_400_000)));
  const suppressions = denials
    .flatMap(({ findings }) => findings)
    .flatMap((id) =>
      ["environment", "talos-access-monitor", "backups-test", "storage-audit"].map((name) => ({
        ...{ id, urn: `urn:pulumi:dev::*::${name}`, created, expires },
        ...{ owner: "platform", reason: "The organization denies this service." },
      })),
    );
  project.write("policy/suppressions.yaml", JSON.stringify({ suppressions }));
  expect(await succeed("up", "--yes")).not.toContain("--continue-on-error");
  expect(await listCoreResources()).toEqual(core);
  return unprotected;
}

test.each(Object.entries(DENIALS))(
  "without %s the nodes are complete, and the named switch helps",
  async (_, denial) => {
    expect(await deployDespite([denial])).toEqual([]);
  },
);

test("the nodes are complete if the optional Helm releases fail", async () => {
  const names = ["aws-ebs-csi-driver", "cluster-autoscaler", "falco", "metrics-server", "snapshot-controller"];
  // The mock Kubernetes provider rejects a release whose name is taken, as Helm does.
  for (const { name, namespace } of project.load().plan.addOns.parts.filter(isHelmRelease)) {
    const inputs = { name, namespace, chart: name };
    const release = { type: "kubernetes:helm.sh/v3:Release", region: "cluster", id: `${namespace}/${name}`, urn: "" };
    if (names.includes(name)) project.readCloud().put({ ...release, inputs, outputs: inputs });
  }
  expect(await deployDespite([{ calls: /^$/, parts: [], findings: ["MON-08"] }], names)).toEqual([]);
});

test("several parts fail at once in a protected environment", async () => {
  project.set(["palisade:protection", "disposable"], false);
  project.set(["palisade:account", "backupRegions"], ["eu-west-1"]);
  project.set(["palisade:account", "zones"], ["eu-central-1a", "eu-central-1b"]);
  project.set(["palisade:controlPlane", "count"], 3);
  project.set(["palisade:controlPlane", "instanceType"], "m7i.large");
  // Without the topic, no alarm would be tried.
  const { SNS: _, ...others } = DENIALS;
  expect(await deployDespite([...Object.values(others), ISSUER])).toHaveLength(3);
});
