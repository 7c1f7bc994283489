/** Compares the sizes that Palisade reads from names with the answers of DescribeInstanceTypes that moto has recorded. */
import { execFileSync } from "node:child_process";
import { estimateCpuAndMemory, hasKnownInstanceFamily } from "../../../config/schema/instance-type";
import { installMoto } from "../../rigs/drills/moto";

const PRINT_SIZES = `
import json
from moto.ec2.models.instance_types import INSTANCE_TYPES
print(json.dumps([[name, one["VCpuInfo"]["DefaultVCpus"], one["MemoryInfo"]["SizeInMiB"]] for name, one in INSTANCE_TYPES.items()]))`;

test("an exact size is EC2's, and any other is not above it", () => {
  const text = execFileSync(installMoto(), ["-c", PRINT_SIZES], { encoding: "utf8" });
  const types = (JSON.parse(text) as readonly [string, number, number][]).filter(([name]) =>
    hasKnownInstanceFamily(name),
  );
  const wrong = types.filter(([name, vCpus, memoryMiB]) => {
    const size = estimateCpuAndMemory(name);
    return size.isExact
      ? size.vCpus !== vCpus || size.memoryMiB !== memoryMiB
      : size.vCpus > vCpus || size.memoryMiB > memoryMiB;
  });
  expect(types.length).toBeGreaterThan(900);
  expect(wrong).toEqual([]);
});
