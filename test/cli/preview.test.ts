import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { RuleResult } from "../../cli/evaluate/verdict";
import { run } from "../support/cli/command";
import { stackCopies } from "./stack-copies";

const { stackFile, written } = stackCopies(["test-good", "test-bad"]);

describe("a valid configuration", () => {
  it("is judged, passes, and leaves state, plan and verdict", async () => {
    const ended = await run(
      "preview",
      "test-good",
      "--config",
      stackFile(() => {}, "Pulumi.prod.yaml"),
      "--json",
    );
    expect(ended.stderr).toBe("");
    expect(ended.code).toBe(0);
    const summary = JSON.parse(ended.stdout) as Record<string, unknown> & { readonly rules: readonly RuleResult[] };
    expect(summary).toMatchObject({ environment: "test-good", passed: true, counts: { inconclusive: 0 } });
    const mandatory = summary.rules.filter(({ level }) => level === "mandatory");
    expect(mandatory.filter(({ outcome }) => outcome === "fail").map(({ policy }) => policy)).toEqual([]);
    const read = (file: string) => readFileSync(join(written("test-good"), file), "utf8");
    expect(JSON.parse(read("preview.json"))).toEqual(summary);
    const state = JSON.parse(read("state.json")) as { deployment: { resources: readonly unknown[] } };
    expect(state.deployment.resources).toHaveLength(summary["resources"] as number);
    // The ciphertext of the stack file's one secret is in none of them.
    for (const file of ["state.json", "plan.json", "preview.json"]) expect(read(file)).not.toContain("dGhpc0lzTm90");
  });

  it("has the most important facts on one screen", async () => {
    const { code, stdout } = await run("preview", "staging");
    expect(code).toBe(0);
    const lines = stdout.trimEnd().split("\n");
    expect(lines.length).toBeLessThan(40);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
    expect(lines[0]).toMatch(/^PASSED staging: \d+ policies passed, 0 failed, 0 undecided$/);
    const titles = ["Nodes", "Network", "Access", "Reachable", "Cost", "Advice", "Lowered"];
    expect(titles.filter((title) => !lines.some((line) => line.startsWith(`${title} `)))).toEqual([]);
    const text = stdout.replaceAll(/\s+/g, " ");
    expect(text).toContain("from the internet: nothing");
    expect(text).toMatch(/Cost about [\d,]+ USD a month at list prices of \w+ \d{4}, without traffic/);
    // The file that lowers a policy is named.
    expect(text).toContain("policy/config/staging.json");
  });
});

describe("a configuration that cannot be judged", () => {
  it("gives every problem, exit code 2, no stack trace and no files", async () => {
    const file = stackFile((config) => {
      config["palisade:controlPlane"] = { count: 4, instanceType: "m7i.large" };
      config["palisade:access"] = { bastion: { image: { id: "ami-0123456789abcdef0" } }, adminCidrs: ["0.0.0.0/0"] };
      config["palisade:netwrok"] = {};
      config["palisade:alarmWebhook"] = "https://hooks.example.com/value-of-a-secret";
    });
    const ended = await run("preview", "test-bad", "--config", file);
    expect(ended.code).toBe(2);
    expect(ended.stdout).toBe("");
    expect(ended.stderr).toContain('palisade: configuration of stack "test-bad" has');
    for (const path of ["controlPlane.count", "access.adminCidrs[0]", "netwrok", "alarmWebhook"]) {
      expect(ended.stderr).toContain(`  palisade:${path}: `);
    }
    expect(ended.stderr).not.toContain("value-of-a-secret");
    expect(ended.stderr).not.toMatch(/^ +at /m);
    expect(existsSync(written("test-bad"))).toBe(false);
  });

  it.each<[string, readonly string[], string]>([
    ["no such stack file", ["preview", "nowhere"], "Pulumi.nowhere.yaml: there is no such stack file"],
    ["a name that leads out of the folder", ["preview", "../x"], 'stack "../x" has 1 problem'],
    ["no such file", ["preview", "staging", "--config", "/nowhere.yaml"], "--config: the file cannot be read (ENOENT)"],
    ["an unknown command", ["previw"], "unknown command 'previw'"],
    ["an unknown option", ["preview", "--jsno"], "unknown option '--jsno'"],
  ])("%s", async (_, args, message) => {
    const ended = await run(...args);
    expect(ended.code).toBe(2);
    expect(ended.stdout).toBe("");
    expect(ended.stderr).toContain(message);
    expect(ended.stderr).not.toMatch(/^ +at /m);
  });
});
