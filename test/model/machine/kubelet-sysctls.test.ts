import type { TalosMinorVersion } from "../../support/model/machine/clusters";
import { createDocumentPatch } from "../../support/model/machine/merge-cases";
import { planPatchedMachines } from "../../support/model/machine/patched-plans";

const inMain = (params: string): string => `machine: {sysctls: {${params}}}`;
const inDocument = (params: string): string => createDocumentPatch("SysctlConfig", `params: {${params}}`);

describe.each<[TalosMinorVersion, (params: string) => string]>([
  ["1.13", inMain],
  ["1.14", inMain],
  ["1.14", inDocument],
])("%s, %p", (contract, createPatch) => {
  it.each([
    ["vm.overcommit_memory", "2", "1"],
    ["vm.panic_on_oom", "1", "0"],
    ["kernel.panic", "60", "10"],
    ["kernel.panic_on_oops", "0", "1"],
    ["kernel.keys.root_maxkeys", "2000000", "1000000"],
    ["kernel.keys.root_maxbytes", "50000000", "25000000"],
    ["vm/panic_on_oom", "1", "0"],
  ])("rejects %s: %s, and accepts %s", (name, wrong, required) => {
    expect(planPatchedMachines(contract, { pool: [createPatch(`${name}: "${wrong}"`)] }).problems).toEqual([
      `palisade:workers[0].patches[0] (line 1): ${name} must be ${required}, got "${wrong}"; remove it: the kubelet does not start with another value`,
    ]);
    expect(planPatchedMachines(contract, { all: [createPatch(`${name}: ${required}`)] }).problems).toEqual([]);
  });
});

it.each<[string, readonly string[]]>([
  ["a similar name", [inDocument("kernel.panic_on_warn: 1")]],
  ["a value that a later patch corrects", [inDocument("kernel.panic: 60"), inDocument("kernel.panic: 10")]],
  ["a value that SysctlConfig overrides", [inDocument("kernel.panic: 10"), inMain("kernel.panic: 60")]],
  ["a spelling that Talos overwrites with its default", [inDocument("kernel/panic: 60")]],
  [
    "a kubelet that sets the value itself",
    [
      inDocument("kernel.panic: 60"),
      createDocumentPatch("KubeletConfig", 'extraArgs: {protect-kernel-defaults: "false"}'),
    ],
  ],
])("accepts %s", (_, all) => {
  expect(planPatchedMachines("1.14", { all }).problems).toEqual([]);
});

it("names the patch that sets the value", () => {
  const { problems } = planPatchedMachines("1.14", {
    all: [inDocument("kernel.panic: 60"), inDocument("vm.swappiness: 1")],
  });
  expect(problems).toEqual([expect.stringMatching(/^palisade:talos\.patches\[0\] /)]);
});
