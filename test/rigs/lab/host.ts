/** Another host in the lab's network. The lab's own address is the reconcile function's, which reaches more than users do. */
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab";
import { readState } from "./lab-state";
import { LabError } from "./programs";

/** Returns a function like `lab.inside` for a network namespace with this address. It ends with the lab. */
export async function addHost(lab: Lab, address: string): Promise<Lab["inside"]> {
  const link = `host${randomBytes(4).toString("hex")}`;
  const namespace = join(lab.folder, link);
  writeFileSync(namespace, "");
  const script = `
    unshare --net="$1" true
    ip link add "$2" type veth peer name eth0 netns "$1"
    ip link set "$2" up
    ip route add "$3/32" dev "$2"
    nsenter --net="$1" ip link set lo up
    nsenter --net="$1" ip link set eth0 up
    nsenter --net="$1" ip address add "$3/32" dev eth0
    nsenter --net="$1" ip route add default via "$4" dev eth0 onlink`;
  const router = readState(lab.folder).management;
  const { code, stderr } = await lab.run("sh", ["-ec", script, "sh", namespace, link, address, router]);
  if (code !== 0) throw new LabError(`the host ${address} could not be added: ${stderr}`);
  return (program, args) => lab.inside("nsenter", [`--net=${namespace}`, "--", program, ...args]);
}
