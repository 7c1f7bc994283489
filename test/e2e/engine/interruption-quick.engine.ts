/** The part of the sweep in interruption.engine.ts that every change must pass: one accident for each stop of `up`. */
import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { listPendingOperations } from "../../../cli/commands/recovery/pending";
import { FORCE_ACCEPT_CHANGES_ENV_VAR } from "../../../operations/skipped-checks";
import { repairState } from "../../rigs/lifecycle/recovery";
import { AccidentSite } from "./accident-site";
import { removeStacks, succeeded } from "./engine-run";

const REFRESH = { flags: { refresh: true } };
let site: AccidentSite;

beforeAll(async () => {
  site = await AccidentSite.create();
});
beforeEach(() => site.reset("deployed"));
afterAll(removeStacks);

it("stops trusting a removed administrator after the role's update has failed", async () => {
  const role = "Role::roles-talos-admin";
  await site.configure({ access: { talos: { admin: ["arn:aws:iam::444455556666:role/successor"] } } });
  expect((await site.up({ failedCall: site.findUrn(role) })).succeeded).toBe(false);
  expect(site.read(role).inputs["assumeRolePolicy"]).not.toContain("successor");

  expect(await site.followMessages()).toEqual(["pulumi refresh"]);
  expect(site.read(role).inputs["assumeRolePolicy"]).toContain("successor");
  await site.expectRepaired();
});

it("keeps the keys that are pending deletion, although a refresh has removed them from the state", async () => {
  site.deleteByHand("Key::keys-volumes");
  site.deleteByHand("Key::storage-replica-eu-west-1");
  // The run stops, but it has no preview, and so it saves its refresh.
  expect((await site.up(REFRESH)).log.errors.join()).toMatch(/KMS key keys-volumes: \S+ is pending deletion/);
  const cure = ["aws kms cancel-key-deletion", "aws kms enable-key", "pulumi import"];
  expect(await site.followMessages()).toEqual([...cure, ...cure]);
  await site.expectRepaired();
});

it("removes no etcd member with a state from before the nodes were replaced", async () => {
  const backups = join(site.stack.folder, "backend/.pulumi/backups/palisade/prod");
  await site.configure({ talos: { image: { id: "ami-00000000000000003" } } });
  succeeded(await site.up());
  const members = site.readMembers();
  const listCopies = () =>
    readdirSync(backups)
      .sort()
      .map((name) => join(backups, name));
  const stateFile = join(site.stack.folder, "backend/.pulumi/stacks/palisade/prod.json");
  cpSync(listCopies()[0] ?? "", stateFile);

  // The first run saves its refresh, so the second one finds no instance in the state.
  for (const options of [REFRESH, {}]) {
    const { log } = await site.up(options);
    expect(log.errors.join()).toContain(`control plane node a: its instance ${members["a"]} is not in the state`);
    expect(site.readMembers()).toEqual(members);
  }
  cpSync(listCopies().findLast((file) => readFileSync(file, "utf8").includes(members["a"] ?? "")) ?? "", stateFile);
  expect(await site.followMessages(REFRESH)).toEqual([]);
  await site.expectRepaired(/Instance::control-plane/);
  expect(site.readMembers()).toEqual(members);
});

it("keeps the live VPC if recover runs only after another up", async () => {
  const vpc = "Vpc::network";
  await site.reset("empty");
  // In a parallel run, a resource with a fixed name can be pending too, and fail the next run before it has a VPC.
  await site.kill("create", vpc, "after", { parallel: 1 });
  const unused = site.read(vpc).id;

  const stopped = await site.up();
  expect(stopped.log.errors.join()).toMatch(/nothing was changed:.*Vpc::network.*npx palisade recover prod\n/s);
  const accepted = await site.up({ variables: { [FORCE_ACCEPT_CHANGES_ENV_VAR]: "pending-creations" } });
  expect(succeeded(accepted).printed).toMatch(/warning: .*Vpc::network.*\n.*npx palisade recover prod\n/);
  const live = listPendingOperations(site.stack.exported()).find(({ urn }) => urn.endsWith(vpc))?.live;
  expect(live).toEqual({ id: expect.not.stringContaining(unused), isPredecessor: false });

  await repairState(site.stack);
  const before = site.stack.exported().deployment.resources?.filter((resource) => !resource.delete) ?? [];
  await site.followMessages();
  await site.expectRepaired();
  expect(site.read(vpc).id).toBe(live?.id);
  for (const { urn, id } of before.filter(({ type }) => type === "aws:kms/key:Key")) expect(site.read(urn).id).toBe(id);
});
