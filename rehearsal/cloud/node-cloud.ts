/** Answers AWS API calls from the rehearsal's cloud, while its instances are nodes in the lab. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { BUNDLE_SECRET } from "../../model/secrets";
import type { CloudFacts, InstanceFacts } from "../aws-api/cloud-facts";
import type { Lab } from "../lab/lab";
import { labConfig } from "../lab/lab-config";
import { Cloud, type CloudResource } from "./cloud";
import { consoleOf } from "./node-consoles";

export const INSTANCE = "aws:ec2/instance:Instance";
const SECRET_VERSION = "aws:secretsmanager/secretVersion:SecretVersion";

export type Tags = Readonly<Record<string, string>>;

export class NodeCloud implements CloudFacts {
  private readonly folder: string;
  private readonly lab: Pick<Lab, "nodes" | "console">;

  /** `folder` is the cloud's. The objects of all buckets are files in it. */
  constructor(folder: string, lab: Pick<Lab, "nodes" | "console">) {
    this.folder = folder;
    this.lab = lab;
  }

  instances(): readonly InstanceFacts[] {
    const { nodes } = this.lab;
    const instances = this.resources(INSTANCE).map(({ id, inputs }): InstanceFacts => {
      const tags = inputs["tags"] as Tags;
      const node = nodes[tags["Name"] ?? ""];
      if (node === undefined) return { id, state: "pending", launched: new Date(), tags };
      return {
        id,
        state: "running",
        launched: new Date(node.launched),
        address: node.address.replace(/\/.*/, ""),
        tags,
      };
    });
    // The lab names a worker after its Auto Scaling group.
    const workers = this.resources("aws:autoscaling/group:Group").flatMap(({ inputs }): readonly InstanceFacts[] => {
      const group = String(inputs["name"]);
      const node = nodes[group];
      if (node === undefined) return [];
      const tags = {
        "palisade:environment": instances[0]?.tags["palisade:environment"] ?? "",
        "palisade:role": "worker",
        "aws:autoscaling:groupName": group,
      };
      return [
        {
          id: node.instance,
          state: "running",
          launched: new Date(node.launched),
          address: node.address.replace(/\/.*/, ""),
          tags,
        },
      ];
    });
    return [...instances, ...workers];
  }

  console(instanceId: string): string | undefined {
    const instance = this.instances().find(({ id }) => id === instanceId);
    return instance && consoleOf(this.lab, instance.tags["Name"] ?? "");
  }

  secret(arn: string): string | undefined {
    const text = this.resources(SECRET_VERSION).find(({ inputs }) => inputs["secretId"] === arn)?.inputs[
      "secretString"
    ];
    if (typeof text !== "string") return undefined;
    return arn.includes(BUNDLE_SECRET) ? text : labConfig(text);
  }

  listSecrets(prefix: string): readonly string[] {
    return this.resources(SECRET_VERSION)
      .map(({ inputs }) => String(inputs["secretId"]))
      .filter((arn) => arn.includes(`:secret:${prefix}`));
  }

  object(path: string): string | undefined {
    const file = this.objectFile(path);
    return existsSync(file) ? readFileSync(file, "utf8") : undefined;
  }

  putObject(path: string, text: string): void {
    const file = this.objectFile(path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }

  private objectFile(path: string): string {
    return join(this.folder, "objects", path);
  }

  private resources(type: string): readonly CloudResource[] {
    return new Cloud(this.folder).resources.filter((resource) => resource.type === type);
  }
}
