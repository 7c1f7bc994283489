import { randomBytes } from "node:crypto";
import { globSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { PRICE } from "./price";
import { renderReport } from "./report";
import { isUnsuccessful, listSteps, runSteps, type Shell } from "./steps";

const TARGET = { environment: "sandbox1a2b3", account: "111122223333", region: "eu-west-1" };
const arn = "arn:aws:sts::111122223333:assumed-role/AcmeAdmin/alice.smith";
const caller = { account: TARGET.account, arn, type: "assumed-role", name: "AcmeAdmin" };

const read = (file: string): string => readFileSync(join(PALISADE_ROOT, file), "utf8");

function report(text: string): string {
  const failed = { name: "up", status: "failed", seconds: 7, output: text, diagnosis: text } as const;
  return renderReport(TARGET, [failed], { caller, folder: "/srv/acme/project" });
}

describe("the report", () => {
  it.each([
    ["the account's ID", "s3://palisade-state-sandbox1a2b3-111122223333", /1111/],
    ["an ID that a table has broken", "arn:aws:iam::1111222\n       23333:role/x", /1111|3333/],
    ["another account's ID", "owned by 999988887777", /99998/],
    ["the tester's role and session", `${arn} is AcmeAdmin, or alice.\n   smith`, /acme|alice|smith/i],
    ["another session", "arn:aws:sts::1:assumed-role/palisade-deploy/bob", /bob/],
    ["an IAM user", "arn:aws:iam::1:user/staff/bob", /staff|bob/],
    ["an email address", "to bob@corp.example, alice.smith@corp.example", /bob|corp/],
    ["the holder of a lock", "created by bob@laptop (pid 7)", /bob|laptop/],
    ["an access key's ID", `key ${"ASIA".padEnd(20, "Q")}`, /QQQ/],
    ["an organization", "policy/o-a1b2c3d4e5/service_control_policy", /a1b2c3d4e5/],
    ["a sign-in portal", "open https://acme-corp.awsapps.com/start", /acme/],
    ["a public address", "from 203.0.113.7.", /113/],
    ["folders", `/srv/acme/project/index.ts ${PALISADE_ROOT}/cli`, new RegExp(`acme|${PALISADE_ROOT}`)],
    ["another home folder", "/mnt/c/Users/Bob Jones/bin/pulumi", /Bob|Jones/],
    ["the home folder", `${homedir()}/.pulumi`, /^ +\/.*pulumi/m],
  ])("hides %s", (_, text, identifier) => {
    expect(text.replace(/^/, " ")).toMatch(identifier);
    expect(report(text).replace(/^.*\n\n.*/, "")).not.toMatch(identifier);
  });

  it("hides a secret", () => {
    const secret = randomBytes(24).toString("hex");
    expect(report(`token=${secret}`).includes(secret)).toBe(false);
  });

  it("keeps what a maintainer needs", () => {
    const text = "ec2:CreateVpc on 10.20.0.0/16 by role/palisade-sandbox1a2b3-deploy, pause@sha256:ab, zod@4.6.7";
    expect(report(text)).toContain(`## diagnose, after up\n\n    ${text}\n`);
    expect(report(text)).toMatch(/up +failed +7 s/);
  });
});

describe("after a failed step", () => {
  /** Returns the steps that ran after `bootstrap`, and those that the report lists as failed or interrupted. */
  async function runFailing(failing: readonly string[], interruptedIn?: string) {
    const ran: string[] = [];
    const interruption = new AbortController();
    const shell: Shell = async ({ name }) => {
      ran.push(name);
      if (name === interruptedIn) interruption.abort();
      return { code: failing.includes(name) ? 1 : 0, output: "" };
    };
    const results = await runSteps(TARGET, shell, {}, interruption.signal);
    return [ran.slice(4).join(" "), results.filter(isUnsuccessful).map(({ name }) => name)];
  }

  it.each([
    [["up"], "up diagnose up-again kubeconfig kubectl verify backup rebuild second-up destroy"],
    [["up", "up-again"], "up diagnose up-again diagnose destroy"],
    [["kubectl", "verify"], "up kubeconfig kubectl diagnose verify diagnose backup rebuild second-up destroy"],
    [["backup"], "up kubeconfig kubectl verify backup diagnose destroy"],
  ])("%j fail, and the test runs %s", async (failing, ran) => {
    expect(await runFailing(failing)).toEqual([ran, failing]);
  });

  it.each([
    ["up", "up", "up diagnose destroy"],
    ["up", "diagnose", "up diagnose destroy"],
    ["kubeconfig", "diagnose", "up kubeconfig diagnose destroy"],
  ])("%s fails, and Ctrl-C in %s leaves only destroy", async (failing, interruptedIn, ran) => {
    expect(await runFailing([failing], interruptedIn)).toEqual([ran, [failing]]);
  });

  it("up is repeated with a refresh", () => {
    const [retry] = listSteps(TARGET).flatMap((step) => step.retry ?? []);
    expect(retry?.command).toBe("npx palisade up sandbox1a2b3 --yes --refresh");
  });
});

it("starts no npx inside shell, because Debian's sh, which npx uses, would not pass Ctrl-C on", () => {
  const inner = listSteps(TARGET).flatMap(({ command }) => / shell \S+ -- (\S+)/.exec(command)?.[1] ?? []);
  expect(inner).toEqual(["palisade", "palisade", "palisade"]);
});

it("states the prices of Getting started", () => {
  const page = read("docs/guides/getting-started.md").replaceAll("\n", " ");
  const prices = PRICE.match(/[\d.]+ USD (?:an hour|a month)/g) ?? [];
  expect(prices).toHaveLength(2);
  for (const price of prices) expect(page).toContain(price);
});

it("is started by no workflow, and by no part of the checks", () => {
  const files = globSync([".ci/*.mjs", ".ci/{run,long}", ".github/workflows/*"], { cwd: PALISADE_ROOT });
  expect(files).toContain(".ci/parts.mjs");
  expect(files.filter((file) => /test:sandbox|select\(\s*"sandbox"/.test(read(file)))).toEqual([]);
});
