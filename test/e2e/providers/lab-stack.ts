/** A stack with the real Kubernetes provider, whose instances are Talos nodes in the lab. AWS is a mock. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type NetConnectOpts } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { StackFile } from "../../../config/read/stack-file";
import { CERT_MANAGER_ADD_ON } from "../../../model/add-ons/cert-manager";
import { FLUX_ADD_ON } from "../../../model/add-ons/flux";
import { METRICS_SERVER_ADD_ON } from "../../../model/add-ons/metrics-server";
import type { PinnedChart } from "../../../model/add-ons/release";
import { SNAPSHOT_CONTROLLER_ADD_ON } from "../../../model/add-ons/snapshot-controller";
import { EBS_DRIVER_ADD_ON } from "../../../model/add-ons/volumes";
import { requestRelayStop } from "../../../operations/access/relay";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { printDiagnostics } from "../../rigs/drills/application/diagnostics";
import { AWS_PORT } from "../../rigs/drills/site";
import { startStackSite } from "../../rigs/drills/stack-site";
import type { RunOptions } from "../../rigs/engine/engine-stack";
import { writeCharts, writeCommands } from "../../rigs/engine/lab-project";
import { addBusyBox } from "../../rigs/lab/add-on-images";
import { writeCrashingFalcoChart } from "../../rigs/lab/crashing-falco";
import { getOrCreateLabCa } from "../../rigs/lab/lab-ca";
import type { Workloads } from "../../rigs/lab/lab-state";
import { builtProgram } from "../../rigs/lab/programs";
import { findPinnedCharts, prepareCharts } from "../../rigs/lab/real-add-ons";
import type { ProviderChoice } from "../../rigs/providers/plugins";
import { buildWorkloads, startServices } from "../../rigs/services/services";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

type Operation = "preview" | "up" | "refresh" | "destroy";

/** Commands expect the load balancer on port 6443, so it gets a loopback address of its own. */
const BALANCER = "127.64.43.1";
const BALANCER_INTERFACES = `<DescribeNetworkInterfacesResponse><networkInterfaceSet>
  <item><privateIpAddress>${BALANCER}</privateIpAddress></item>
</networkInterfaceSet></DescribeNetworkInterfacesResponse>`;

export interface LabStackOptions {
  readonly workloads: Workloads;
  /** The add-ons whose pinned charts are installed, besides those that make nodes Ready. The others start no pods. */
  readonly addOns: readonly { readonly chart: PinnedChart }[];
  readonly real: NonNullable<ProviderChoice["real"]>;
  /** Writes charts that take the place of pinned ones into a folder, and returns their paths by name. */
  readonly writeStandIns?: (folder: string) => Readonly<Record<string, string>>;
}

/** The stack of `first-up`: every add-on that the lab can build, and the program of the shop. */
export async function startLabStack(stackFile: StackFile) {
  buildWorkloads();
  const site = await connectStackToLab("first-up", stackFile, {
    workloads: "add-ons",
    addOns: [METRICS_SERVER_ADD_ON, EBS_DRIVER_ADD_ON, SNAPSHOT_CONTROLLER_ADD_ON, CERT_MANAGER_ADD_ON, FLUX_ADD_ON],
    real: ["tls", "random", "kubernetes"],
    writeStandIns: (folder) => ({ falco: writeCrashingFalcoChart(folder) }),
  });
  const program = "test/e2e/providers/shop-program.ts";
  cpSync(join(PALISADE_ROOT, program), join(site.project, program));
  writeFileSync(join(site.project, "index.ts"), `export = require("./${program.replace(/\.ts$/, "")}").deployShop;\n`);
  const { id, region } = site.loaded.plan.account;
  const webImage = await site.services.registry.push({
    name: `${id}.dkr.ecr.${region}.amazonaws.com/shop/web`,
    namespace: "k8s.io",
    files: { "usr/bin/probe": { from: builtProgram("lab-probe") } },
    complete: addBusyBox,
  });
  const run = (operation: Operation, onStep?: (urn: string) => void) =>
    site.run(operation, { variables: { SHOP_IMAGE: webImage }, ...(onStep && { onStep }) });
  return { ...site, webImage, run };
}

/** Starts the lab without nodes. The caller builds the programs first, and then writes index.ts into `project`. */
export async function connectStackToLab(name: string, stackFile: StackFile, options: LabStackOptions) {
  const { workloads, addOns, real, writeStandIns } = options;
  const charts = await findPinnedCharts(addOns.map(({ chart }) => chart));
  const { stack, loaded } = await onEngine(stackFile, { real });
  const { plan } = loaded;
  const { site, fleet } = await startStackSite(name, stack, plan, { realAddOns: true, workloads });
  const { cluster } = site;
  const { lab } = cluster;
  const project = join(stack.folder, "project");
  prepareProject(stack.folder);
  writeCharts(project, plan, { ...prepareCharts(lab), ...charts, ...writeStandIns?.(stack.folder) });
  const services = await startServices(site, fleet);
  // The engine and its commands run outside the lab's network.
  const { api } = cluster.planned.network;
  const balancer = await forward(BALANCER, api.port, await lab.reach(api.address, api.port));
  const aws = await forward("127.0.0.1", 0, { path: site.file("aws") });
  const awsUrl = `http://127.0.0.1:${(aws.address() as AddressInfo).port}`;
  site.fault = ({ action }) => (action === "ec2:DescribeNetworkInterfaces" ? { text: BALANCER_INTERFACES } : undefined);
  const stackFilePath = join(project, `Pulumi.${plan.environment}.yaml`);
  let isApproving = false;

  return {
    stack,
    lab,
    loaded,
    services,
    project,
    account: site.account,
    printDiagnostics: () => printDiagnostics(site, services),
    /** The instance ID that the group's node has in the lab. */
    findWorker: (group: string) => lab.nodes[fleet.workers.get(group) ?? ""]?.instance,
    async run(operation: Operation, { variables, onStep, ...more }: RunOptions = {}) {
      const run = await stack[operation]({
        ...more,
        variables: { ...awsVariables(awsUrl), ...fleet.variables, ...variables },
        onStep(urn) {
          onStep?.(urn);
          if (operation !== "up" || !urn.endsWith("Deployment::kubelet-csr-approver") || isApproving) return;
          isApproving = true;
          cluster.startAddOns();
        },
      });
      return succeeded(run);
    },
    /** Returns what `palisade up` adds to a successful run of Pulumi. It reaches the API as the engine does. */
    async readEndOfUp(): Promise<string> {
      const program = ["--require", join(PALISADE_ROOT, "cli/loader.cjs"), join(__dirname, "end-of-up.ts")];
      const args = [...program, plan.environment, stackFilePath];
      return (await promisify(execFile)(process.execPath, args, { env: awsVariables(awsUrl) })).stderr;
    },
    kubectl: (...args: string[]) => cluster.kubectl(args, { timeout: 300_000 }),
    apply: (object: object, ...args: string[]) =>
      cluster.kubectl(["apply", "--filename=-", ...args], { input: JSON.stringify(object), timeout: 300_000 }),
    /** kubectl with a bearer token, and without the administrator's certificate. */
    async signIn(token: string) {
      const file = join(mkdtempSync(join(lab.folder, "token-")), "kubeconfig");
      const own = JSON.parse((await cluster.kubectl(["config", "view", "--raw", "--output=json"])).stdout);
      const users = own.users.map(({ name }: { name: string }) => ({ name, user: { token } }));
      writeFileSync(file, JSON.stringify({ ...own, users }), { mode: 0o600 });
      return (args: readonly string[], object?: object) =>
        lab.run(builtProgram("kubectl"), ["--kubeconfig", file, ...args], {
          input: JSON.stringify(object ?? {}),
          timeout: 300_000,
        });
    },
    helm: (...args: string[]) =>
      lab.run(builtProgram("helm"), [...cluster.credentials("kubectl"), ...args], { timeout: 300_000 }),
    /** Runs one of Palisade's commands in the VPC. Its EC2 requests go to the pods' endpoint, which records them. */
    command(name: string, ...words: string[]) {
      const variables = Object.entries({
        ...awsVariables(`http://127.0.0.1:${AWS_PORT}`),
        AWS_ENDPOINT_URL_EC2: `https://ec2.${plan.account.region}.amazonaws.com`,
        AWS_CA_BUNDLE: getOrCreateLabCa().certificate,
      }).map((pair) => pair.join("="));
      const line = [
        process.execPath,
        join(PALISADE_ROOT, "cli/start.mjs"),
        name,
        plan.environment,
        "--config",
        stackFilePath,
        ...words,
      ];
      return lab.run("env", [...variables, ...line], { timeout: 300_000 });
    },
    async stop() {
      const ends = [stack.stop(), site.stop(), requestRelayStop(plan.access.kubernetes.localPort)];
      await Promise.all(ends).finally(services.stop);
      for (const server of [balancer, aws]) server.close();
      removeStacks();
    },
  };
}

async function forward(host: string, port: number, target: NetConnectOpts) {
  const server = createServer((client) => {
    const inner = connect(target).on("error", () => client.destroy());
    client
      .on("error", () => inner.destroy())
      .pipe(inner)
      .pipe(client);
  });
  await once(server.listen(port, host), "listening");
  return server;
}

/** The provider authenticates through Palisade's own credential command and relay. */
function prepareProject(folder: string) {
  const project = join(folder, "project");
  const transformations = "test/rigs/drills/program/lab-add-ons.ts";
  cpSync(join(PALISADE_ROOT, transformations), join(project, transformations));
  writeCommands(project);
  symlinkSync(process.execPath, join(folder, "bin/node"));
}
