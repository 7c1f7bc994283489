/** The member guard relies on when the real provider calls the function. A bucket takes the place of the instance. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseEtcdMemberGuardRequest } from "../../../operations/reconcile/request";
import { startMoto } from "../../rigs/drills/moto";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

const PROGRAM = `import { Provider } from "@pulumi/aws/provider";
import { Bucket } from "@pulumi/aws/s3";
import { ComponentResource } from "@pulumi/pulumi";
import { EtcdMemberRemovalHook } from "./components/nodes/member-guard";
const reconcile = new Provider("aws", { region: "us-east-1", s3UsePathStyle: true });
const parent = new ComponentResource("test:index:Nodes", "nodes", {}, { providers: [reconcile] });
const { id } = new Bucket("a", { bucket: "first" }, { parent, deleteBeforeReplace: true });
const controlPlane = Object.assign(parent, { instanceIds: { a: id } }) as never;
new EtcdMemberRemovalHook("guard", { controlPlane, reconcile, functionName: "reconcile" }, { providers: [reconcile] });`;

afterAll(removeStacks);

test("the function is called before a replacement, can stop it, and is not called by a destroy", async () => {
  const events: string[] = [];
  let refuses = false;
  const moto = await startMoto({ id: "111122223333", region: "us-east-1" }, undefined, ({ method, url, body }) => {
    if (method === "DELETE") events.push("terminate");
    if (!url.includes("/invocations")) return undefined;
    events.push(`${parseEtcdMemberGuardRequest(JSON.parse(String(body)))?.tf.action} guard`);
    if (!refuses) return { text: "null" };
    return { headers: { "x-amz-function-error": "Unhandled" }, text: '{"errorMessage":"etcd has no quorum"}' };
  });
  try {
    const { stack } = await onEngine("staging", { real: ["aws"], awsEndpoint: moto.address });
    writeFileSync(join(stack.folder, "project", "index.ts"), PROGRAM);
    succeeded(await stack.up({ policies: false }));
    expect(events.splice(0)).toEqual(["create guard"]);

    stack.edit({ file: "index.ts", find: '"first"', replace: '"second"' });
    refuses = true;
    expect((await stack.up({ policies: false })).printed).toContain("etcd has no quorum");
    expect(events.splice(0)).toEqual(["delete guard"]);

    refuses = false;
    succeeded(await stack.up({ policies: false }));
    expect(events.splice(0)).toEqual(["delete guard", "terminate", "create guard"]);

    succeeded(await stack.up({ policies: false, flags: { refresh: true } }));
    succeeded(await stack.destroy());
    expect(events).toEqual(["terminate"]);
  } finally {
    moto.stop();
  }
});
