/** Compares what the check of node sizes assumes with Talos' sources. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseResourceRequests, sumCpuAndMemory } from "../../../model/add-ons/requests";
import { RESERVED_NODE_RESOURCES } from "../../../model/node-size";
import { STATIC_POD_REQUESTS } from "../../../model/pod-fit";
import { pinnedSource } from "./sources";
import { CONTRACTS } from "./validator";

/** The kubelet's default of `evictionHard`, which Talos leaves as it is. */
const EVICTION = { cpu: 0, memory: 100 };

describe.each(CONTRACTS)("Talos %s", (contract) => {
  test("reserves as planned", () => {
    const machinery = pinnedSource(contract, "github.com/siderolabs/talos/pkg/machinery");
    const text = readFileSync(join(machinery, "constants/constants.go"), "utf8");
    const read = (name: string) => new RegExp(`KubeletSystemReserved${name} = "(\\w+)"`).exec(text)?.[1];
    const reserve = (role: string) =>
      sumCpuAndMemory([EVICTION, parseResourceRequests({ cpu: read("CPU"), memory: read(`Memory${role}`) })]);
    expect(RESERVED_NODE_RESOURCES).toEqual({ controlPlane: reserve("ControlPlane"), worker: reserve("Worker") });
  });

  test("requests as planned for its static pods", () => {
    const folder = join(
      pinnedSource(contract, "github.com/siderolabs/talos"),
      "internal/app/machined/pkg/controllers/k8s",
    );
    const requests = readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".go") && !file.endsWith("_test.go"))
      .flatMap((file) => [
        ...readFileSync(join(folder, file), "utf8").matchAll(/\(cfg\.Resources, "(\w+)", "(\w+)"\)/g),
      ])
      .map(([, cpu, memory]) => parseResourceRequests({ cpu, memory }));
    expect(requests).toHaveLength(3);
    expect(STATIC_POD_REQUESTS).toEqual(sumCpuAndMemory(requests));
  });
});
