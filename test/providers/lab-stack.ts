/** A stack with the real TLS, random and Kubernetes providers, whose instances are Talos nodes in the lab. AWS is a mock. */
import { once } from "node:events";
import { cpSync, existsSync, symlinkSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { ROOT } from "../../cli/root";
import type { StackFile } from "../../config/stack-file";
import { CERT_MANAGER, FLUX, METRICS_SERVER, SNAPSHOT_CONTROLLER, VOLUME_DRIVER } from "../../model/add-ons/pins";
import { pathName } from "../../model/names";
import { BUNDLE_SECRET } from "../../model/secrets";
import { tellEnd } from "../../operations/access/relay";
import { readBundle } from "../../pki/bundle-yaml";
import { AwsApi, awsVariables } from "../../rehearsal/aws-api/aws-api";
import { NodeCloud } from "../../rehearsal/cloud/node-cloud";
import { REAL_NODES } from "../../rehearsal/cloud/node-model";
import { writeCharts, writeCommands } from "../../rehearsal/engine/lab-project";
import { build } from "../../rehearsal/lab";
import { addBusyBox } from "../../rehearsal/lab/add-on-images";
import { findAuthority } from "../../rehearsal/lab/authority";
import { kubeconfig } from "../../rehearsal/lab/credentials";
import { Lab } from "../../rehearsal/lab/lab";
import { plannedNetwork } from "../../rehearsal/lab/planned-cluster";
import { builtProgram } from "../../rehearsal/lab/programs";
import { findPinnedCharts, prepareCharts, startAwsMock } from "../../rehearsal/lab/real-add-ons";
import { realNodes } from "../../rehearsal/life/nodes/nodes-rehearsal";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";
import { startServices } from "./services/services";

/** Commands expect the load balancer on port 6443, so it gets a loopback address of its own. */
const BALANCER = "127.64.43.1";
/** Of the AWS mock, for commands that run in the lab. */
const AWS_PORT = 4566;

export async function startLabStack(stackFile: StackFile) {
  const charts = await findPinnedCharts(
    [METRICS_SERVER, VOLUME_DRIVER, SNAPSHOT_CONTROLLER, CERT_MANAGER, FLUX].map(({ chart }) => chart),
  );
  for (const programs of ["lab", "add-ons"]) build(programs);
  const { stack, loaded } = await onEngine(stackFile, { real: ["tls", "random", "kubernetes"] });
  const { config, plan } = loaded;
  const nodes = { ...realNodes(plan), lab: "first-up" };
  const network = plannedNetwork(plan);
  const lab = await Lab.start(nodes.lab, network, { realAddOns: true });
  writeProgram(stack.folder);
  writeCharts(join(stack.folder, "project"), plan, { ...prepareCharts(lab), ...charts });
  await startAwsMock(lab, plan);
  const services = await startServices(lab, stack, plan);
  const webImage = await services.registry.push({
    name: `${plan.account.id}.dkr.ecr.${plan.account.region}.amazonaws.com/shop/web`,
    namespace: "k8s.io",
    files: { "usr/bin/probe": { from: builtProgram("lab-probe") } },
    complete: addBusyBox,
  });
  const cloud = Object.assign(new NodeCloud(join(stack.folder, "cloud"), lab), {
    listBalancerAddresses: () => [BALANCER],
    variables(name: string) {
      const found = stack.cloud().resources.find(({ type, id }) => type.endsWith(":Function") && id === name);
      return (found?.inputs["environment"] as { variables: Record<string, string> } | undefined)?.variables;
    },
  });
  const aws = await AwsApi.start(cloud);
  const socket = join(lab.folder, "aws");
  const awsInside = await AwsApi.start(cloud, socket);
  lab.startService("relay", process.execPath, [join(ROOT, "rehearsal/drill/relay.cjs"), String(AWS_PORT), socket]);
  const door = await lab.reach(network.api.address, network.api.port);
  const balancer = createServer((client) => {
    const inner = connect(door).on("error", () => client.destroy());
    client
      .on("error", () => inner.destroy())
      .pipe(inner)
      .pipe(client);
  });
  await once(balancer.listen(network.api.port, BALANCER), "listening");

  const admin = join(lab.folder, "kubeconfig");
  async function approveCertificates() {
    const [arn = ""] = cloud.listSecrets(pathName(config, BUNDLE_SECRET));
    const read = readBundle(cloud.secret(arn) ?? "", new Date());
    if (!("bundle" in read)) throw new Error("the stack has stored no valid secrets bundle");
    writeFileSync(admin, await kubeconfig(read.bundle, plan.machines.cluster.endpoint), { mode: 0o600 });
    lab.startAddOnMocks(admin);
  }

  return {
    stack,
    lab,
    loaded,
    services,
    webImage,
    async run(operation: "preview" | "up" | "refresh" | "destroy", onStep?: (urn: string) => void) {
      let approving: Promise<void> | undefined;
      const run = await stack[operation]({
        variables: { ...aws.variables, [REAL_NODES]: JSON.stringify(nodes), SHOP_IMAGE: webImage },
        onStep(urn) {
          onStep?.(urn);
          if (operation !== "up" || !urn.endsWith("Deployment::kubelet-csr-approver") || existsSync(admin)) return;
          approving ??= approveCertificates();
        },
      });
      await approving;
      return succeeded(run);
    },
    kubectl: (...args: string[]) =>
      lab.run(builtProgram("kubectl"), ["--kubeconfig", admin, ...args], { timeout: 300_000 }),
    apply: (object: object) =>
      lab.run(builtProgram("kubectl"), ["--kubeconfig", admin, "apply", "--filename=-"], {
        input: JSON.stringify(object),
        timeout: 300_000,
      }),
    /** Runs one of Palisade's commands in the VPC. Its EC2 requests go to the moto that has the volumes. */
    command(name: string, ...words: string[]) {
      const variables = Object.entries({
        ...awsVariables(`http://127.0.0.1:${AWS_PORT}`),
        AWS_ENDPOINT_URL_EC2: `https://ec2.${plan.account.region}.amazonaws.com`,
        NODE_EXTRA_CA_CERTS: findAuthority().certificate,
      }).map((pair) => pair.join("="));
      const file = join(stack.folder, "project", `Pulumi.${plan.environment}.yaml`);
      const line = [process.execPath, join(ROOT, "cli/start.mjs"), name, plan.environment, "--config", file, ...words];
      return lab.run("env", [...variables, ...line], { timeout: 300_000 });
    },
    async stop() {
      const ends = [stack.stop(), lab.stop(), aws.stop(), awsInside.stop(), tellEnd(plan.access.kubernetes.localPort)];
      await Promise.all(ends).finally(services.stop);
      balancer.close();
      removeStacks();
    },
  };
}

/** The provider authenticates through Palisade's own credential command and relay. */
function writeProgram(folder: string) {
  const project = join(folder, "project");
  cpSync(join(__dirname, "shop-program.ts"), join(project, "test/providers/shop-program.ts"));
  writeFileSync(join(project, "index.ts"), 'export = require("./test/providers/shop-program").deployShop;\n');
  writeCommands(project);
  symlinkSync(process.execPath, join(folder, "bin/node"));
}
