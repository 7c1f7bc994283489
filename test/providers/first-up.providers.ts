/** From nothing to a pod that answers, in one `pulumi up`. CONTRIBUTING.md lists what is real here. */
import { netChanges } from "../../rehearsal/engine/operations";
import { until } from "../../rehearsal/lab/until";
import { changed } from "../stack/changed-settings";
import { ownStackFile } from "../stack/own-environments";
import { startLabStack } from "./lab-stack";

const SETTINGS = {
  controlPlane: { count: Number(process.env["PALISADE_CONTROL_PLANES"] ?? 1) },
  protection: { deletionProtection: false, disposable: true },
  network: { workloadBuckets: ["shop-uploads"] },
  applications: {
    exposure: "internet",
    pool: "general",
    domain: "apps.example.com",
    hostedZoneId: "Z0123456789ABCDEFGHIJ",
    images: ["public.ecr.aws/aquasecurity/"],
  },
};
const stackFile = Object.entries(SETTINGS).reduce(
  (file, [section, settings]) => changed(file, section, settings),
  ownStackFile("staging"),
);
const MILESTONES =
  /(Instance::control-plane-.|providers:kubernetes::.*|Release::.*|Namespace::shop-shop|Deployment::web)$/;

let site: Awaited<ReturnType<typeof startLabStack>>;
let start = 0;

function report(text: string) {
  process.stderr.write(`${String(Math.round((Date.now() - start) / 1000)).padStart(5)} s  ${text}\n`);
}

async function run(operation: Parameters<typeof site.run>[0], onStep?: (urn: string) => void) {
  const { log, milliseconds } = await site.run(operation, onStep);
  const changes = netChanges(log.changes).map(({ urn, change }) => `${change} ${urn.replace(/^.*:(\w+)::/, "$1 ")}`);
  report(`${operation}: ${changes.length} changes in ${Math.round(milliseconds / 1000)} s`);
  return { log, changes };
}

const get = async (...args: string[]) => JSON.parse((await site.kubectl("get", ...args, "--output=json")).stdout);
const getPod = async (app: string) => (await get("pods", "--namespace=shop", `--selector=app=${app}`)).items[0];
const exec = (app: string, ...command: string[]) =>
  site.kubectl("exec", "--namespace=shop", `deployment/${app}`, "--", ...command);
const callWeb = () => exec("client", "timeout", "10", "wget", "-qO-", "http://web:8080/");

beforeAll(async () => {
  site = await startLabStack(stackFile);
  start = Date.now();
});
afterAll(() => site?.stop());

it("deploys cluster and application in one up, with the policy pack", async () => {
  let firstCiliumObject = Infinity;
  const { log, changes } = await run("up", (urn) => {
    if (urn.includes("$kubernetes:cilium.io/")) firstCiliumObject = Math.min(firstCiliumObject, Date.now());
    const [milestone] = MILESTONES.exec(urn) ?? [];
    if (milestone !== undefined) report(`creating ${milestone}`);
  });
  expect(log.policyPacks).toHaveLength(1);
  expect(changes).toContain("create Deployment web");
  // The provider retries a missing CRD for 31 s. That is enough here, but not where nodes pull images first.
  const { metadata } = await get("crd", "ciliumclusterwidenetworkpolicies.cilium.io");
  expect(Date.parse(metadata.creationTimestamp)).toBeLessThan(firstCiliumObject);
});

it("has nodes that Cilium and the cloud controller have initialized", async () => {
  const { items } = await get("nodes");
  expect(items).toHaveLength(SETTINGS.controlPlane.count + 1);
  for (const { metadata, spec, status } of items) {
    expect(spec.providerID).toMatch(/^aws:/);
    expect(status.conditions).toContainEqual(expect.objectContaining({ type: "Ready", status: "True" }));
    expect(status.conditions).toContainEqual(expect.objectContaining({ reason: "CiliumIsUp" }));
    report(`${metadata.name}: Ready, CiliumIsUp`);
  }
});

it("answers the allowed pod on another node, and no other", async () => {
  const [web, client] = [await getPod("web"), await getPod("client")];
  expect(web.spec.nodeName).not.toBe(client.spec.nodeName);
  await until(async () => (await callWeb()).code === 0, 60, 2);
  expect(await callWeb()).toMatchObject({ code: 0, stdout: expect.stringContaining(client.status.podIP) });
  report(`web on ${web.status.hostIP} answered client on ${client.status.hostIP}`);
  expect((await exec("stranger", "probe", "dial", `${web.status.podIP}:8080`)).stdout).toContain("dropped");
});

it("gives the first pod its IAM role", async () => {
  const { env } = (await getPod("web")).spec.containers[0];
  expect(env).toContainEqual({ name: "AWS_ROLE_ARN", value: expect.stringMatching(/-pod-uploads$/) });
});

it("changes nothing in a second up", async () => {
  expect((await run("up")).changes).toEqual([]);
});

it("changes nothing after a refresh", async () => {
  await run("refresh");
  expect((await run("preview")).changes).toEqual([]);
});

it("applies a change of the stack file to the cluster", async () => {
  const images = [...SETTINGS.applications.images, "registry.example.com/shop/"];
  await site.stack.configure(changed(stackFile, "applications", { images }));
  expect((await run("up")).changes).toEqual([expect.stringMatching(/^update ValidatingAdmissionPolicy /)]);
  expect(JSON.stringify(await get("validatingadmissionpolicies"))).toContain("registry.example.com/shop/");
});

it("destroys everything", async () => {
  await run("destroy");
  expect(site.stack.exported().deployment.resources ?? []).toEqual([]);
  expect(site.stack.cloud().resources).toEqual([]);
  expect(site.lab.nodes).toEqual({});
});
