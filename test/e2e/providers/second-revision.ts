import type { StackFile } from "../../../config/read/stack-file";
import { changeSections } from "./every-feature";

/** Changes as many resources in place as one `pulumi up` can, and lifts the protection against a destroy. */
export function reviseStackFile(first: StackFile): StackFile {
  const pools = JSON.parse(first.values["palisade:workers"] ?? "[]") as readonly object[];
  const workers = JSON.stringify(pools.map((pool) => ({ ...pool, instanceType: "m7i.xlarge", max: 9 })));
  return changeSections(
    { ...first, values: { ...first.values, "palisade:workers": workers } },
    {
      network: { workloadBuckets: ["example-receipts", "example-invoices"] },
      access: { talos: {} },
      applications: { pool: "general" },
      backups: { everyHours: 2, keepDays: 60 },
      logs: { retentionDays: 731, trail: undefined },
      protection: { confirmRemoval: first.environment, deletionProtection: false, disposable: true },
      tags: { owner: undefined, team: "platform" },
    },
  );
}
