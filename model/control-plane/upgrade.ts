/** When a running cluster may change. */

import { spellCommand, spellDocs } from "../../policy/spelling";
import { listRejections } from "../change/compare";
import { defined } from "../defined";
import type { ClusterStatus, Releases } from "./cluster-target";

/** Reasons why `pulumi up` must change nothing, each with what to do. */
export function refusalsOf(status: ClusterStatus, planned: Releases): readonly string[] {
  // The status has the oldest running versions, so a roll that stopped halfway can go on or be reverted.
  const running = defined({
    "talos.version": status.talos,
    "kubernetes.version": status.kubernetes?.replace(/^v/, ""),
  });
  const settings = { "talos.version": planned.talos, "kubernetes.version": planned.kubernetes };
  return [
    ...listRejections({ settings: running }, { settings }),
    ...status.controlPlanes
      .filter(({ isolated }) => isolated)
      .map(
        ({ identity }) =>
          `control plane node ${identity}: is isolated, and this run could connect it again; first run ${spellCommand("isolate --end")} (${spellDocs("docs/runbooks/compromised-node.md")})`,
      ),
  ];
}
