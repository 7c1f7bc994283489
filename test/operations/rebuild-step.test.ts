import { readFileSync } from "node:fs";
import { join } from "node:path";
import { selectFirstEtcdMember } from "../../operations/reconcile/rebuild-step";
import { createObservation } from "../support/operations/observations";

it.each([
  ["empty empty empty", "14 14 14", "c"],
  ["empty empty silent", "14 14 14", "b"],
  ["empty empty empty", "14 13 13", "c"],
  ["empty empty empty", "13 13 14", "b"],
  ["empty silent empty", "14 13 14", undefined],
  ["empty absent isolated", "14 13 13", "a"],
])("a rebuild of %s with configurations of Talos %s starts etcd on %s", async (nodes, minors, expected) => {
  const configuration = async ({ identity }: { identity: string }) => {
    const minor = minors.split(" ")["abc".indexOf(identity)];
    return readFileSync(join(__dirname, `../golden/machine/full-1.${minor}/control-plane-a.yaml`), "utf8");
  };
  expect((await selectFirstEtcdMember({ configuration }, createObservation(nodes)))?.target.identity).toBe(expected);
});
