/** The real engine with an expired VPN revocation list, and an update that moves the gateway's health check. */
import { getAtDottedPath } from "../../../config/read/schema-walk";
import type { StackFile } from "../../../config/read/stack-file";
import type { EngineStack } from "../../rigs/engine/engine-stack";
import type { SourceEdit } from "../../rigs/engine/project";
import { createRevocationList } from "../../support/pki/revocation-list";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { loadTestEnvironment, readTestStackFile } from "../../support/stack/test-environments";
import { onEngine, removeStacks, succeeded } from "./engine-run";

let stack: EngineStack;

/** The edits that make the program deploy the health check and the workers of a gateway without Envoy's drain. */
const WITHOUT_DRAIN: readonly SourceEdit[] = [
  {
    file: "components/network/web-load-balancer.ts",
    find: "args.defersHealthCheckMove ?? false",
    replace: "args.defersHealthCheckMove || true",
  },
  {
    file: "components/nodes/nodes.ts",
    find: "allowsNodePortCheck: plan.gateways.length > 0",
    replace: "allowsNodePortCheck: false",
  },
];

async function createStackFile(listDays: number, vpn: object = {}): Promise<StackFile> {
  const revocationList = await createRevocationList(listDays);
  return Object.entries({
    access: { clientVpn: { ...loadTestEnvironment("prod").config.access.clientVpn, revocationList, ...vpn } },
    applications: { exposure: "networks", pool: "general", domain: "apps.example.com" },
  }).reduce((file, [section, settings]) => changeStackFileSection(file, section, settings), readTestStackFile("prod"));
}

function readCloud() {
  const select = (pattern: RegExp) => stack.cloud().resources.filter(({ urn }) => pattern.test(urn));
  return {
    port: getAtDottedPath(select(/TargetGroup::web-load-balancer$/)[0]?.inputs, "healthCheck.port"),
    vpnSubnets: select(/:NetworkAssociation::/).length,
  };
}

afterAll(removeStacks);

it("creates an environment with an expired list, whose endpoint stays closed", async () => {
  ({ stack } = await onEngine(await createStackFile(-1)));
  for (const edit of WITHOUT_DRAIN) stack.edit(edit);
  succeeded(await stack.up());
  expect(readCloud()).toEqual({ port: "8443", vpnSubnets: 0 });
});

it("opens the endpoint with a new list, and keeps the health check in the run that adds the drain", async () => {
  for (const { file, find, replace } of WITHOUT_DRAIN) stack.edit({ file, find: replace, replace: find });
  await stack.configure(await createStackFile(90));
  expect(succeeded(await stack.up()).printed).toContain("health check stays on port 8443");
  expect(readCloud()).toEqual({ port: "8443", vpnSubnets: 3 });
});

it("keeps the endpoint open when its list has expired, and moves the health check in the next run", async () => {
  await stack.configure(await createStackFile(-1));
  succeeded(await stack.preview({ policies: false }));
  succeeded(await stack.up({ policies: false }));
  expect(readCloud()).toEqual({ port: "30043", vpnSubnets: 3 });
});

it("fails the preview of a change that replaces the endpoint while the list has expired", async () => {
  await stack.configure(await createStackFile(-1, { clientCidr: "10.61.0.0/22" }));
  const { succeeded: hasPassed, log } = await stack.preview({ policies: false });
  expect([hasPassed, log.errors.join()]).toEqual([false, expect.stringContaining("would accept revoked certificates")]);
});
