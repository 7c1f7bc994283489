/** The workflows: pinned, with the least rights. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { WORKFLOWS } from "./steps";

const jobs = WORKFLOWS.flatMap(({ file, text, workflow }) =>
  Object.entries(workflow.jobs).map(([name, job]) => ({ place: `${file} ${name}`, file, text, job })),
);

describe("every job", () => {
  test.each(jobs)("$place has a timeout, declares its permissions, and pins actions by digest", ({ text, job }) => {
    // A job with AWS credentials may run for as long as they are valid.
    const session = job.steps.map((step) => step.with?.["role-duration-seconds"]).find(Boolean) ?? 3600;
    // The scripts in .ci/ build Go programs, and may use all the time that GitHub gives a job.
    const isSuite = job.steps.some(({ run }) => run?.startsWith(".ci/"));
    expect(job["timeout-minutes"]).toBeLessThanOrEqual(isSuite ? 360 : Number(session) / 60);
    if (isSuite) expect(job.permissions).toEqual({ contents: "read" });
    expect(Object.keys(job.permissions ?? {})).not.toEqual([]);
    for (const { uses, with: inputs } of job.steps) {
      if (uses === undefined) continue;
      expect(uses).toMatch(/^[\w./-]+@[0-9a-f]{40}$/);
      expect(text).toMatch(new RegExp(`uses: ${uses} # v\\d+\\.\\d+\\.\\d+\\n`));
      if (uses.startsWith("actions/checkout@")) expect(inputs).toMatchObject({ "persist-credentials": false });
    }
  });

  test("has no permission that its workflow gives to all jobs", () => {
    for (const { workflow } of WORKFLOWS) expect(workflow.permissions).toEqual({});
  });

  test("puts no text by others into a command", () => {
    for (const { job } of jobs) for (const { run } of job.steps) expect(run ?? "").not.toContain("${{");
  });
});

test.each(["palisade-gate.yml", "ci.yml"])(
  "%s gives a pull request's code no write permission, secret or role",
  (name) => {
    const pullRequest = WORKFLOWS.find(({ file }) => file === name);
    expect(pullRequest?.text).toMatch(/\bpull_request:?\n/);
    expect(pullRequest?.text).not.toMatch(/secrets\.|id-token|pull_request_target/);
    for (const job of Object.values(pullRequest?.workflow.jobs ?? {})) {
      const runsIt = job.steps.some(({ uses, run }) => uses?.startsWith("actions/checkout@") || run?.includes("npm"));
      if (runsIt) expect(job.permissions).toEqual({ contents: "read" });
    }
  },
);

test("the weekly patches use no deploy role, and the job that may write runs no code of the project", () => {
  const { text, workflow } = WORKFLOWS.find(({ file }) => file === "palisade-patches.yml") ?? {};
  const { find, propose } = workflow?.jobs ?? {};
  expect(text).not.toMatch(/secrets\.|DEPLOY_ROLE_ARN/);
  expect(find?.permissions).toEqual({ contents: "read", "id-token": "write" });
  expect(propose?.permissions).toEqual({ contents: "write", "pull-requests": "write" });
  expect(JSON.stringify(propose?.steps)).not.toMatch(/\b(?:npm|npx|node)\b/);
});

test("the weekly patches start only from the default branch", () => {
  const condition =
    "&& (github.event_name == 'schedule' || github.ref == format('refs/heads/{0}', github.event.repository.default_branch))";
  expect(jobs.filter(({ file }) => file === "palisade-patches.yml").map(({ job }) => job.if)).toEqual([
    expect.stringContaining(condition),
    expect.stringContaining(condition),
  ]);
});

test("a job that needs AWS runs only after a repository variable has turned it on", () => {
  const withRole = jobs.filter(({ job }) => job.permissions?.["id-token"] !== undefined);
  expect(withRole).toHaveLength(4);
  for (const { job } of withRole) expect(job.if).toMatch(/^\$\{\{ vars\.[A-Z_]+ != '' (?:&& .* )?\}\}$/s);
});

test.each(["ci.yml", "long.yml", "release.yml"])("every job of %s waits for the test for a team's clone", (name) => {
  const [first, ...others] = jobs.filter(({ file }) => file === name).map(({ job }) => job);
  expect(first?.steps.at(-1)?.run).toMatch(/^if .github\/is-team-clone.sh; then exit 0; fi\n/);
  // The job `publish` needs the job `pack`, and is skipped with it.
  for (const job of others.filter(({ needs }) => needs !== "pack"))
    expect(job.if).toMatch(new RegExp(`^\\$\\{\\{ needs.${job.needs}.outputs.\\w+ != '' \\}\\}$`));
});

test("npx downloads no package if Palisade is not installed", () => {
  const withNpx = WORKFLOWS.filter(({ text }) => text.includes("npx palisade"));
  expect(withNpx.map(({ workflow }) => workflow.env?.["npm_config_yes"])).toEqual(Array(5).fill("false"));
});

test("deployments of an environment run one at a time, and none is cancelled", () => {
  const ups = jobs.filter(({ job }) => job.steps.some(({ run }) => run?.includes("palisade up ")));
  expect(ups).toHaveLength(1);
  expect(ups[0]?.job.concurrency).toEqual({
    group: expect.stringMatching(/^deploy-\$\{\{ matrix\.environment \}\}$/) as unknown,
    "cancel-in-progress": false,
  });
});

test("the Pulumi CLI is the one that the program is tested on", () => {
  const [, version] =
    /pulumi\/pkg\/v3 v(\S+)/.exec(readFileSync(join(PALISADE_ROOT, "dev", "tools", "pulumi", "go.mod"), "utf8")) ?? [];
  const installed = jobs.flatMap(({ job }) =>
    job.steps.filter(({ uses }) => uses?.startsWith("pulumi/actions@")).map(({ with: inputs }) => inputs),
  );
  expect(installed.length).toBeGreaterThan(0);
  for (const inputs of installed) expect(inputs).toEqual({ "pulumi-version": version });
});
