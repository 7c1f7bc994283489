/** EC2's power calls on lab nodes. moto answers them afterwards, and keeps the instance's state. */
import type { Lab } from "../lab/lab";
import type { AwsCall } from "./moto";

/** `instances`: IDs by node name. Returns within the clients' timeout, so a stop or reboot is a power cut. */
export async function applyPowerCall(
  lab: Lab,
  instances: ReadonlyMap<string, string>,
  { action, body }: AwsCall,
): Promise<void> {
  const [, verb] = /^ec2:(Stop|Start|Reboot)Instances$/.exec(action) ?? [];
  if (verb === undefined) return;
  const values = [...new URLSearchParams(String(body)).values()];
  for (const [name, id] of instances) {
    if (!values.includes(id)) continue;
    if (verb !== "Start") await lab.kill(name);
    if (verb !== "Stop") await lab.powerOn(name);
  }
}
