/**
 * A project of the previous release runs the commands of the changelog: it installs this release, turns on its
 * protections, and raises the pin. Then it takes the patches, which is the first step that replaces nodes. From the
 * tarball it is deployed with the Pulumi CLI, on moto and with mock providers. From a git URL it stays offline. The
 * transcript goes to .palisade/upgrade.txt.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { NEW_CLUSTER_VERSIONS } from "../../../config/schema/releases";
import { Cloud, type JournalEntry } from "../../rigs/mock-cloud/cloud";
import { TALOS_VERSIONS } from "../../rigs/mock-cloud/cluster-model";
import { Account, type Ended, expectEnd, NEWEST_ARM_BASTION } from "./account";
import { answerAsReconcile, prepareDeployment } from "./deployment";
import { done, INIT, pack, packRelease, run } from "./team";

/** The previous release, and patch releases that a cluster of that time may still run. */
const PREVIOUS = { version: "0.6.0", commit: "e869deef", talos: "v1.14.1", kubernetes: "1.36.2" };
const { version: VERSION } = JSON.parse(readFileSync(join(PALISADE_ROOT, "package.json"), "utf8")) as {
  readonly version: string;
};

const STACK_FILE = "Pulumi.dev.yaml";
const SAVE_BASELINE = "npx palisade gate dev --format json --out baseline.json";
const COMMENT = "npx palisade gate dev --baseline baseline.json --format markdown";
const NO_NODE_REPLACED = /no node is replaced/i;
const NEW_REQUIREMENT = "listeners that forward plain HTTP";
const REPOSITORY = "github:example@123456/platform@7890123";
const KUBERNETES_PATCH = `kubernetes.version: ${PREVIOUS.kubernetes} → ${NEW_CLUSTER_VERSIONS.kubernetes}`;

const account = new Account();
const { enter } = prepareDeployment(account, "upgrade");

/** The code blocks of the changelog's newest release, each as its commands for the environment `dev`. */
function readChangelogSteps(): readonly (readonly string[])[] {
  const sections = readFileSync(join(PALISADE_ROOT, "CHANGELOG.md"), "utf8").split(/^## /m);
  const release = sections.find((section) => section.startsWith(`${VERSION} `)) ?? "";
  return [...release.matchAll(/^```sh\n(.*?)\n```/gms)].map(([, block = ""]) =>
    block
      .replaceAll('"$ENVIRONMENT"', "dev")
      .split("\n")
      .filter((line) => line !== "ENVIRONMENT=dev"),
  );
}

const [
  [INSTALL = "", PREVIEW = ""] = [],
  [UP = ""] = [],
  [BOOTSTRAP = "", UP_WITH_KEY = ""] = [],
  [DOCTOR = ""] = [],
  [PREVIEW_WITH_PIN = "", UP_WITH_PIN = ""] = [],
] = readChangelogSteps();

function writeOlderPatches(stackFile: string): string {
  return stackFile.replaceAll(/v1\.14\.\d+/g, PREVIOUS.talos).replace(/"1\.36\.\d+"/, `"${PREVIOUS.kubernetes}"`);
}

function raisePin(stackFile: string): string {
  return stackFile.replace(`version: "${PREVIOUS.version}"`, `version: "${VERSION}"`);
}

function expectNodesKeptWithoutBootstrap(comment: Ended): void {
  expectEnd(comment, 0);
  expect(comment.text).toMatch(NO_NODE_REPLACED);
  expect(comment.text).not.toMatch(/needs new IAM permissions|bootstrap first/);
}

describe("from the tarball", () => {
  const cloudFolder = join(account.folder, "cloud");
  const GATEWAY = "  palisade:applications: { exposure: internet, pool: general, domain: apps.example.com }\n";

  /** Runs `up`, and returns what it has changed in the mock cloud. */
  async function deploy(command = UP): Promise<readonly JournalEntry[]> {
    const { length } = new Cloud(cloudFolder).journal();
    expectEnd(await enter(`${command} --yes`), 0);
    return new Cloud(cloudFolder).journal().slice(length);
  }

  /** Lists the changed instances and launch templates. A new version of a launch template replaces a pool's workers. */
  function listChangedNodes(changes: readonly JournalEntry[]): readonly string[] {
    const names = changes.flatMap(({ urn }) => /:(?:Instance|LaunchTemplate)::(.*)/.exec(urn)?.[1] ?? []);
    return [...new Set(names)].sort();
  }

  /** Runs `upgrade`, while the mock cluster answers for the function `reconcile` and reports this release of Talos. */
  async function upgradeWhileRunning(talos: string): Promise<Ended> {
    const { resources } = new Cloud(cloudFolder);
    const nodes = resources.filter(({ urn }) => urn.includes(":Instance::control-plane"));
    const versions = Object.fromEntries(nodes.map(({ inputs }) => [String(inputs["ami"]), talos]));
    writeFileSync(join(cloudFolder, TALOS_VERSIONS), JSON.stringify(versions));
    account.intercept = answerAsReconcile(cloudFolder);
    const ended = await enter("npx palisade upgrade dev");
    account.intercept = undefined;
    return ended;
  }

  it("the previous release deploys three control plane nodes and a gateway", async () => {
    expectEnd(
      await enter(`npm install --prefix . --save-exact --no-audit ../${packRelease(PREVIOUS.commit, account.folder)}`),
      0,
    );
    // There are three control plane nodes, because a single one can't change Talos in place.
    expectEnd(await enter(INIT.join(" ")), 0);
    account.edit(
      STACK_FILE,
      (text) => writeOlderPatches(text).replaceAll(" # unverified", "").replace("count: 1", "count: 3") + GATEWAY,
    );
    expectEnd(await enter("npx palisade bootstrap dev --yes"), 0);
    expectEnd(await enter(`npx palisade bootstrap dev --trust ${REPOSITORY} --yes`), 0);
    // The first up checks the account, which lacks the older AMIs.
    account.variables["PALISADE_SKIP_ACCOUNT_CHECK"] = "true";
    await deploy();
    delete account.variables["PALISADE_SKIP_ACCOUNT_CHECK"];
    expectEnd(await enter(SAVE_BASELINE), 0);
  });

  it("after the install, the gate says that the nodes stay, and up needs no bootstrap", async () => {
    pack(account.project);
    expectEnd(await enter(INSTALL), 0);
    expectEnd(await enter(PREVIEW), 0, NEW_CLUSTER_VERSIONS.kubernetes);
    expectNodesKeptWithoutBootstrap(await enter(COMMENT));
  });

  it("up replaces no node, keeps the gateway's load balancer, and updates two add-ons in place", async () => {
    const changes = await deploy();
    expect(listChangedNodes(changes)).toEqual([]);
    expect(changes.filter(({ urn }) => /web-.*load-balancer/.test(urn))).toEqual([]);
    const releases = changes.flatMap(
      ({ urn, operation }) => /:Release::(.*)/.exec(urn)?.[1]?.concat(" ", operation) ?? [],
    );
    expect(releases.sort()).toEqual(["add-ons-falco update", "add-ons-metrics-server update"]);
    expect((await enter(DOCTOR)).text).toContain("warn deploy role it lacks optional permissions");
  });

  it("protection.namedWriters protects the state and adds its alarm, and replaces no node", async () => {
    account.edit(STACK_FILE, (text) => text.replace("palisade:protection:", "$&\n    namedWriters: true"));
    expectEnd(await enter(`${BOOTSTRAP} --yes`), 0, "Done.");
    const written = account.calls.flatMap(({ action, body }) => (action === "s3:PUT" ? String(body) : []));
    const { Sid } = JSON.parse((await enter(`${BOOTSTRAP} --print`)).stdout).stateWritersStatement;
    expect(written).toContainEqual(expect.stringContaining(Sid));
    const changes = await deploy(UP_WITH_KEY);
    expect(listChangedNodes(changes)).toEqual([]);
    expect(changes.map(({ urn }) => urn)).toContainEqual(expect.stringMatching(/EventRule::.*trusted-resource-change/));
  });

  it("doctor prints the command that limits GitHub's trust to the branch", async () => {
    const command = `npx palisade bootstrap dev --trust ${REPOSITORY}:dev:refs/heads/main`;
    const before = await enter(DOCTOR);
    expect(before.output).toMatch(/pass +deploy role +its policies are current/);
    expect(before.text).toContain(command);
    expectEnd(await enter(`${command} --yes`), 0, "Done.");
    expect((await enter(DOCTOR)).output).not.toMatch(/(?:warn|fail) +deploy role/);
  });

  it("the new pin replaces no node, and needs no bootstrap", async () => {
    expectEnd(await enter(SAVE_BASELINE), 0);
    account.edit(STACK_FILE, raisePin);
    expectEnd(await enter(PREVIEW_WITH_PIN), 0, "PASSED dev");
    const comment = await enter(COMMENT);
    expectNodesKeptWithoutBootstrap(comment);
    expect(comment.text).toContain(NEW_REQUIREMENT);
    expect(listChangedNodes(await deploy(UP_WITH_PIN))).toEqual([]);
  });

  it("upgrade takes the patches, and the gate explains them", async () => {
    expectEnd(await enter(SAVE_BASELINE), 0);
    const written = await upgradeWhileRunning(PREVIOUS.talos);
    const talosPatch = `talos.version: ${PREVIOUS.talos} → ${NEW_CLUSTER_VERSIONS.talos}`;
    expectEnd(written, 0, talosPatch, KUBERNETES_PATCH, NEWEST_ARM_BASTION, "up accepts a revert");
    expect(written.text).not.toContain("bootstrap");
    const comment = await enter(COMMENT);
    expectEnd(comment, 0, NEW_CLUSTER_VERSIONS.talos, NEW_CLUSTER_VERSIONS.kubernetes, "all 3 control plane nodes");
    expect(comment.text).not.toMatch(/Cannot be undone|needs new IAM permissions/);
  });

  it("up deploys the patches, and then nothing is newer", async () => {
    // The trial launch asks moto, which has neither the AMIs nor the instances of the mock provider.
    account.variables["PALISADE_SKIP_LAUNCH_CHECK"] = "true";
    expect(listChangedNodes(await deploy())).toEqual(
      expect.arrayContaining(["bastion", "control-plane-a", "control-plane-b", "control-plane-c"]),
    );
    expectEnd(await upgradeWhileRunning(NEW_CLUSTER_VERSIONS.talos), 0, "Nothing to write");
  });
});

// npm installs the last commit, so this needs all changes to be committed.
describe("from a git URL", () => {
  const project = join(account.folder, "from-git");
  const url = `git+file://${PALISADE_ROOT}`;

  function enterOffline(line: string): Ended {
    const { code, stdout, stderr } = run(project, line.split(" "));
    return { code, stdout, output: stdout + stderr, text: (stdout + stderr).replaceAll(/\s+/g, " ") };
  }

  function editStackFile(edit: (text: string) => string): void {
    const file = join(project, STACK_FILE);
    writeFileSync(file, edit(readFileSync(file, "utf8")));
  }

  function installFromGit(source: string, version: string): void {
    done(run(project, ["npm", "install", "--prefix", ".", "--save-exact", "--no-audit", source]));
    expectEnd(enterOffline("npx palisade --version"), 0, version);
  }

  it("the previous release creates a project", () => {
    mkdirSync(project);
    installFromGit(`${url}#${PREVIOUS.commit}`, PREVIOUS.version);
    done(run(project, INIT));
    editStackFile(writeOlderPatches);
    expectEnd(enterOffline(SAVE_BASELINE), 0);
  });

  it("after the install, the gate says that the nodes stay", () => {
    installFromGit(`${url}#${done(run(PALISADE_ROOT, ["git", "rev-parse", "HEAD"])).trim()}`, VERSION);
    expectEnd(enterOffline(PREVIEW), 0, "PASSED dev");
    expectNodesKeptWithoutBootstrap(enterOffline(COMMENT));
  });

  it("upgrade takes the patch that a single node can, and the project passes under the new pin", () => {
    const written = enterOffline("npx palisade upgrade dev --offline");
    expectEnd(written, 0, KUBERNETES_PATCH, "set controlPlane.count to 3");
    editStackFile(raisePin);
    expectEnd(enterOffline(COMMENT), 0, NEW_CLUSTER_VERSIONS.kubernetes, NEW_REQUIREMENT);
  });
});
