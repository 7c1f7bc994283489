/** Runs the steps of the workflows that `init` writes, in a team's project. GitHub, AWS and the Pulumi CLI are mocks. */
import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import type { Log } from "sarif";
import { NEW_CLUSTER_VERSIONS } from "../../../config/schema/releases";
import { readWorkflows } from "../../repo/workflows/steps";
import { AwsApi, nest } from "../../rigs/aws-api/aws-api";
import { done, pack, type Ran, run } from "./team";

const workspace = realpathSync(mkdtempSync(join(tmpdir(), "palisade-workflows-")));
const at = (...names: readonly string[]) => join(workspace, ...names);
const read = (...names: readonly string[]) => readFileSync(at(...names), "utf8");
/** Not the repository's root, which is the simpler case. */
const PROJECT = "infra";
const project = at("head", PROJECT);
const ACCOUNT = "123456789012";

/** Answers as AWS does for the deploy role, after `bootstrap`. */
const ANSWERS = {
  "sts:GetCallerIdentity": () => {
    const role = `arn:aws:sts::${ACCOUNT}:assumed-role/palisade-dev-deploy/GitHubActions`;
    return nest("Response GetCallerIdentityResult", nest("Arn", role) + nest("Account", ACCOUNT));
  },
  s3: () => nest("ListBucketResult Contents Key", ".pulumi/stacks/palisade/dev.json"),
  "autoscaling:DescribeInstanceRefreshes": () => nest("Response DescribeInstanceRefreshesResult InstanceRefreshes", ""),
};
let aws: AwsApi;

function init(environment: string): void {
  const answers = ["--account", ACCOUNT, "--region", "eu-west-1", "--alarm-email", "ops@example.com"];
  done(run(project, ["npx", "palisade", "init", environment, ...answers, "--yes", "--offline"]));
}

function edit(file: string, from: string | RegExp, to: string): void {
  const text = read("head", PROJECT, file);
  expect(text).toMatch(from);
  writeFileSync(join(project, file), text.replace(from, to));
}

const OWN_RESOURCES = `import * as aws from "@pulumi/aws";
import { deploy } from "palisade";

export = async () => {
  const cluster = await deploy();
  new aws.sqs.Queue("orders", { name: "orders", sqsManagedSseEnabled: true }, { provider: cluster.aws });
  return cluster.outputs;
};
`;

beforeAll(async () => {
  aws = await AwsApi.start(ANSWERS);
  for (const folder of [project, at("head", ".git"), at("bin")]) mkdirSync(folder, { recursive: true });
  done(run(project, ["npm", "install", "--prefix", ".", pack(project)]));
  init("dev");
  renameSync(join(project, ".github"), at("head", ".github"));
  init("prod");
  writeFileSync(join(project, "index.ts"), OWN_RESOURCES);
  cpSync(at("head"), at("base"), { recursive: true, filter: (path) => !path.endsWith("node_modules") });
  const answers = `case "$1 $2" in "version ") echo v3.259.0;; "issue list" | "api --paginate" | "api repos/"*) echo "$OPEN";;
    "preview --diff") echo "+ 1 to create";; "stack export") echo "$STATE";; refresh*) echo "$EVENTS" > "$6";; esac`;
  for (const name of ["pulumi", "gh"]) {
    const log = `echo "${name} $* $PULUMI_STACK $PULUMI_BACKEND_URL" >> '${at("calls")}'`;
    writeFileSync(at("bin", name), `#!/bin/sh\n${log}\n${answers}\n`, { mode: 0o755 });
  }
});
afterAll(async () => {
  await aws.stop();
  rmSync(workspace, { recursive: true, force: true });
});

interface Job extends Ran {
  readonly calls: readonly string[];
}

/** Runs a job's commands in order, in GitHub's default shell, until one fails. */
async function runJob(name: string, id: string, cwd: string, variables: NodeJS.ProcessEnv = {}): Promise<Job> {
  const { workflow } = readWorkflows(at("head/.github/workflows")).find(({ file }) => file.includes(name)) ?? {};
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([key]) => !/^(?:npm_|INIT_CWD|PULUMI_|AWS_)/i.test(key))),
    ...workflow?.env,
    PATH: [at("bin"), dirname(process.execPath), process.env["PATH"]].join(delimiter),
    GITHUB_WORKSPACE: workspace,
    RUNNER_TEMP: workspace,
    GITHUB_STEP_SUMMARY: at("summary.md"),
    AWS_ACCESS_KEY_ID: "test",
    AWS_SECRET_ACCESS_KEY: "test",
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_ENDPOINT_URL: aws.url,
    ...variables,
  };
  for (const file of ["calls", "summary.md"]) writeFileSync(at(file), "");
  let last: Ran = { code: null, stdout: "", stderr: "the job has no command" };
  for (const { run: command, "continue-on-error": mayFail } of workflow?.jobs[id]?.steps ?? []) {
    if (command === undefined) continue;
    last = await new Promise<Ran>((resolve) => {
      const child = execFile("bash", ["-e", "-c", command], { cwd, env }, (_, stdout, stderr) =>
        resolve({ code: child.exitCode, stdout, stderr }),
      );
    });
    if (last.code !== 0 && mayFail !== true) break;
  }
  return { ...last, calls: read("calls").trim().split(/ *\n/) };
}

/** Later jobs keep the dependencies that the first one installed, which saves minutes. */
function skipInstalls(): void {
  writeFileSync(at("bin", "npm"), '#!/bin/sh\n[ "$*" = ci ]\n', { mode: 0o755 });
}

function runGate(): Promise<Job> {
  for (const folder of ["reports", "baselines"]) rmSync(at(folder), { recursive: true, force: true });
  return runJob("gate", "gate", workspace, { PALISADE_COMMIT: "0123456789abcdef" });
}

it("an unchanged project shows no change in any environment, also one that was added later", async () => {
  done(await runGate());
  skipInstalls();
  for (const environment of ["dev", "prod"]) {
    const comment = read("reports", `${environment}.md`);
    expect(comment).toContain(
      `### Palisade: ${environment} passed (commit 0123456)\n\nNo node is replaced, no data is deleted, and no port`,
    );
    expect(comment).toContain("Resources: 0 added, 0 changed, 0 removed<");
    expect(read("summary.md")).toContain(comment);
  }
});

it("a change fails for its new finding, and the comment and SARIF say what happens and where", async () => {
  const { kubernetes } = NEW_CLUSTER_VERSIONS;
  const patched = kubernetes.replace(/\d+$/, (patch) => String(Number(patch) + 1));
  edit("Pulumi.prod.yaml", `"${kubernetes}"`, `"${patched}"`);
  edit("Pulumi.prod.yaml", "retentionDays: 400", "retentionDays: 30");
  edit("index.ts", 'name: "orders", sqsManagedSseEnabled: true', 'name: "sales", sqsManagedSseEnabled: false');
  edit("Pulumi.dev.yaml", "nat: single", "nat: unknown");
  expect((await runGate()).code).toBe(1);
  const report = async (OPEN: string) =>
    (await runJob("gate", "report", workspace, { OPEN, NUMBER: "12", GH_REPO: "a/b" })).calls.at(-1);
  expect(await report("")).toBe("gh pr comment 12 --body-file comment.md");
  expect(await report("7")).toBe("gh api --method PATCH repos/a/b/issues/comments/7 -F body=@comment.md --silent");
  const comment = read("comment.md");
  expect(comment).toMatch(
    /^### Palisade: dev \*\*could not be evaluated\*\* \(commit 0123456\)\n\n.*\n.*network\.nat: /,
  );
  expect(comment).toContain("\n\n### Palisade: prod **failed** (commit 0123456)\n\n**Findings**\n");
  expect(comment).toContain(`- Kubernetes ${kubernetes} → ${patched}: replaces all 3 control plane nodes`);
  expect(comment).toContain("- sqs.Queue `orders` (`name` orders → sales): replaced, without the data");
  const lines = (JSON.parse(read("reports", "prod.sarif")) as Log).runs[0]?.results?.map(({ locations }) => {
    const { artifactLocation, region } = locations?.[0]?.physicalLocation ?? {};
    expect(artifactLocation?.uri).toMatch(/^infra\/(?:Pulumi\.prod\.yaml|index\.ts)$/);
    return read("head", artifactLocation?.uri ?? "").split("\n")[(region?.startLine ?? 0) - 1];
  });
  expect(lines).toEqual(expect.arrayContaining(["    retentionDays: 30", expect.stringContaining("aws.sqs.Queue")]));
  edit("Pulumi.dev.yaml", "nat: unknown", "nat: single");
});

it("a deleted stack file is the first line of the comment", async () => {
  renameSync(join(project, "Pulumi.prod.yaml"), at("prod.yaml"));
  await runGate();
  renameSync(at("prod.yaml"), join(project, "Pulumi.prod.yaml"));
  expect(read("summary.md")).toMatch(/^### Palisade: prod \*\*has its stack file deleted\*\*.*\n### Palisade: dev /);
});

it("the pull request that adds the project is evaluated alone, so its findings count", async () => {
  rmSync(at("base", PROJECT), { recursive: true });
  expect((await runGate()).code).toBe(1);
  expect(read("summary.md")).toContain("### Palisade: prod **failed**, not compared with a baseline: ");
});

const BACKEND = `s3://palisade-state-dev-${ACCOUNT}?region=eu-west-1`;

it("deploy runs pulumi up in the environment's backend, with the policy pack and its levels", async () => {
  // As bootstrap leaves it.
  edit("Pulumi.dev.yaml", / # unverified/g, "");
  edit("Pulumi.dev.yaml", /^config:/m, "secretsprovider: awskms://alias/dev?region=eu-west-1&context_stack=dev\n$&");
  const job = await runJob("deploy", "deploy", project, { ENVIRONMENT: "dev", COMMIT: "abc", GITHUB_SHA: "abc" });
  done(job);
  const policies = "--policy-pack policy --policy-pack-config policy/config/dev.json";
  expect(job.calls.at(-1)?.replace(/ --event-log \S+/, "")).toBe(
    `pulumi up --stack dev ${policies} --yes --non-interactive  ${BACKEND}`,
  );
  expect(job.stderr).toContain("The add-ons were not checked");
});

it("the summary has Pulumi's preview, and only its commit is deployed", async () => {
  const variables = { ENVIRONMENT: "dev", COMMIT: "abc", GITHUB_SHA: "def" };
  done(await runJob("deploy", "preview", project, variables));
  expect(read("summary.md")).toBe("### dev, commit `abc`\n\n    + 1 to create\n");
  expect(await runJob("deploy", "deploy", project, variables)).toMatchObject({ code: 1, calls: [""] });
});

it("drift changes nothing, and reports in one issue", async () => {
  const type = "aws:ec2/routeTable:RouteTable";
  const urn = `urn:pulumi:dev::palisade::palisade:aws:Network$${type}::private`;
  const outputs = { routes: [{ cidrBlock: "192.0.2.0/24" }] };
  const job = await runJob("drift", "refresh", project, {
    ENVIRONMENT: "dev",
    STATE: JSON.stringify({ version: 3, deployment: { resources: [{ urn, type, id: "rtb-1" }] } }),
    EVENTS: JSON.stringify({ resOutputsEvent: { metadata: { urn, new: { outputs } } } }),
  });
  expect(job).toMatchObject({ code: 1, stdout: expect.stringContaining("192.0.2.0/24") });
  expect(job.calls).toEqual([
    `pulumi refresh --non-interactive --preview-only --expect-no-changes --event-log ${at("refresh.json")} dev ${BACKEND}`,
    `pulumi stack export --show-secrets dev ${BACKEND}`,
  ]);
  const report = async (OPEN: string) =>
    (await runJob("drift", "issue", workspace, { OPEN, RUN: "https://example.com/run" })).calls.at(-1);
  expect(await report("")).toMatch(/^gh issue create --title Drift .*https:\/\/example.com\/run$/);
  expect(await report("7")).toMatch(/^gh issue comment 7 --body .*\/run$/);
});

describe("patches", () => {
  const git = (folder: string, ...args: readonly string[]) =>
    done(run(folder, ["git", "-c", "user.name=Team", "-c", "user.email=team@example.com", ...args]));
  const variables = { ENVIRONMENT: "dev", GH_REPO: "a/b", GITHUB_REF_NAME: "main" };

  function findPatches(): Promise<Job> {
    rmSync(at("patches"), { recursive: true, force: true });
    // A mock of dl.k8s.io, so that the job makes no request outside this machine.
    writeFileSync(at("upstream.cjs"), 'globalThis.fetch = async () => new Response("v1.36.90\\n");\n');
    return runJob("patches", "find", project, {
      ...variables,
      LOOKUP: "--offline",
      // With one of these three, the download would not use `fetch`.
      AWS_CA_BUNDLE: "",
      HTTPS_PROXY: "",
      https_proxy: "",
      NODE_OPTIONS: `--require ${at("upstream.cjs")}`,
    });
  }

  it("become one pull request with only the stack file, which the gate explains", async () => {
    skipInstalls();
    mkdirSync(at("clone", PROJECT), { recursive: true });
    cpSync(join(project, "Pulumi.dev.yaml"), at("clone", PROJECT, "Pulumi.dev.yaml"));
    git(workspace, "init", "--bare", "origin.git");
    git(at("clone"), "init");
    git(at("clone"), "remote", "add", "origin", at("origin.git"));
    git(at("clone"), "add", ".");
    git(at("clone"), "commit", "--message", "Start");
    const start = git(at("clone"), "rev-parse", "HEAD").trim();
    const propose = async (OPEN: string) => {
      git(at("clone"), "switch", "--detach", start);
      const job = await runJob("patches", "propose", at("clone"), { ...variables, OPEN });
      done(job);
      return job.calls.at(-1);
    };

    done(await findPatches());
    const body = at("body.md");
    const branch = "palisade/patches-dev";
    expect(await propose("")).toBe(`gh pr create --base main --head ${branch} --title Patch dev --body-file ${body}`);
    expect(await propose("7")).toBe(`gh api --method PATCH repos/a/b/pulls/7 -F body=@${body} --silent`);
    expect(git(at("origin.git"), "diff", "--name-only", start, branch).trim()).toBe("infra/Pulumi.dev.yaml");
    expect(git(at("origin.git"), "show", `${branch}:infra/Pulumi.dev.yaml`)).toContain("1.36.90");
    expect(read("body.md")).toMatch(/Written to Pulumi.dev.yaml.*\n### Palisade: dev .*Kubernetes \S+ → 1\.36\.90: /s);
  });

  it("open nothing if there are none", async () => {
    done(await findPatches());
    expect(existsSync(at("patches", "stack.yaml"))).toBe(false);
    expect(await runJob("patches", "propose", at("clone"), variables)).toMatchObject({ code: 0, calls: [""] });
  });
});
