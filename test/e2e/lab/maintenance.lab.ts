/** The boot firewall on a real node. The lab has no security groups, so nothing else blocks these connections. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { getAddressAtOffset } from "../../../model/network/cidr";
import { getTierPlan } from "../../../model/network/network";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { capture } from "../../rigs/lab/capture";
import { addHost } from "../../rigs/lab/host";
import { Lab } from "../../rigs/lab/lab";
import { freeAddress, plannedCluster } from "../../rigs/lab/planned-cluster";
import { until } from "../../rigs/lab/until";
import { loadTestEnvironment } from "../../support/stack/test-environments";

/** Connects to the Talos API of each address every 20 ms until a file exists, and prints those that accepted. */
const CLIENT = `
const [, stop, ...hosts] = process.argv;
const open = new Set();
setInterval(() => {
  if (fs.existsSync(stop)) process.stdout.write([...open].sort().join(), () => process.exit());
  for (const host of hosts.filter((one) => !open.has(one))) {
    const socket = net.connect({ host, port: 50000, timeout: 1000 }, () => open.add(host));
    socket.on("error", () => {}).on("timeout", () => socket.destroy());
  }
}, 20);`;

let lab: Lab;
afterAll(() => lab?.stop());

test("a node in maintenance mode answers only the reconcile function's subnets", async () => {
  const { plan } = loadTestEnvironment("staging");
  const { network, nodes } = plannedCluster(plan, await generateSecretsBundle(new Date()));
  const [node, control] = nodes;
  if (node === undefined || control === undefined) throw new Error("the plan has fewer than two nodes");
  const targets = network.api.targets.slice(0, 2);
  const sources = {
    function: getAddressAtOffset(plan.network.provisioning.subnets.at(-1)?.cidr ?? "", 9),
    bastion: freeAddress(plan, "management", 0),
    vpn: getAddressAtOffset(getTierPlan(plan.network, "management").subnets.at(-1)?.cidr ?? "", 9),
    worker: freeAddress(plan, "worker", 0),
    pod: getAddressAtOffset(network.podCidr, 9000),
  };
  lab = await Lab.start("maintenance", network);
  const stop = join(lab.folder, "stop");
  const answers: Promise<readonly [string, string]>[] = [];
  // The clients start before the node does, to cover the moment at which Talos opens its API.
  for (const [name, address] of Object.entries(sources)) {
    const inside = await addHost(lab, address);
    const ended = capture(...inside(process.execPath, ["-e", CLIENT, stop, ...targets]), { timeout: 400_000 });
    answers.push(ended.then(({ stdout, stderr }) => [name, stdout + stderr]));
  }
  // The second node has no firewall, which shows that every client has a route.
  await Promise.all([lab.startNode(node), lab.startNode({ name: control.name, address: control.address })]);
  for (const host of targets) {
    const connect = ["-e", "net.connect(50000, process.argv[1], () => process.exit())", host];
    expect(await until(async () => (await lab.run(process.execPath, connect)).code === 0, 180, 2)).toBe(true);
  }
  await lab.run("sleep", ["5"]);
  writeFileSync(stop, "");
  const [, open] = targets;
  expect(Object.fromEntries(await Promise.all(answers))).toEqual({
    function: targets.toSorted().join(),
    bastion: open,
    vpn: open,
    worker: open,
    pod: open,
  });
});
