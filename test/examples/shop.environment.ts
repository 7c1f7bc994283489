/** examples/shop as a project of its own: it passes the gate, and fails where a hop blocks one of its `allow` entries. */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { judge, type State } from "../../cli/judge";
import { copyExample, PALISADE } from "../../dev/example-project";
import { blockedTraffic } from "../../policy/kubernetes/blocked-traffic";
import { Draft } from "../policy/recorded";

const project = copyExample("shop");
afterAll(() => rmSync(project, { recursive: true }));

function run(...words: readonly string[]): string {
  return execFileSync(process.execPath, [...PALISADE, ...words], { cwd: project, encoding: "utf8", stdio: "pipe" });
}

test("has fewer than 100 lines", () => {
  expect(readFileSync(join(project, "index.ts"), "utf8").split("\n").length).toBeLessThanOrEqual(100);
});

test("passes the gate", () => {
  expect(run("gate")).toContain("PASSED staging");
});

describe("an allow", () => {
  let state: State;
  beforeAll(() => {
    run("preview", "staging");
    state = JSON.parse(readFileSync(join(project, ".palisade", "staging", "state.json"), "utf8")) as State;
  });

  test.each([
    [/EgressRule::.*worker-to-.*orders-db/, "5432/tcp to orders-db is blocked by the egress rules of security group"],
    [/IngressRule::.*orders-db/, "5432/tcp to orders-db is blocked by the ingress rules of security group"],
    [/NetworkAclRule::.*database/, /5432\/tcp to orders-db is blocked by the .* network ACL/],
    [/:Route::|:VpcEndpoint::/, "443/tcp to the internet is blocked by the routes of subnet"],
    [/::stock-allow-shop$/, "8080/tcp to the namespace stock is blocked by the default deny of stock"],
  ])("without %s fails, and names the hop", (removed, message) => {
    const draft = new Draft(state);
    for (const resource of state.deployment.resources.filter(({ urn }) => removed.test(urn))) draft.remove(resource);
    const { findings } = judge(draft.state, [blockedTraffic]);
    const own = findings.filter(({ urn }) => urn.includes("::shop-allow-"));
    expect(own.map((finding) => finding.message)).toEqual([expect.stringMatching(message)]);
  });
});
