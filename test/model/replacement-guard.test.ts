import type { ClusterStatus, ControlPlaneState } from "../../model/control-plane/cluster-target";
import { guardOf } from "../../model/control-plane/replacement-guard";

const PLANNED = ["a", "b", "c"];

/** `states` of a, b and c. A missing one wasn't seen. */
function status(states: readonly ControlPlaneState[], more: Partial<ClusterStatus> = {}): ClusterStatus {
  const isWhole = states.length > 0 && states.every((state) => state === "voting");
  return {
    version: 1,
    cluster: isWhole ? "whole" : "degraded",
    settled: isWhole,
    apiReady: true,
    controlPlanes: states.map((state, index) => ({ identity: PLANNED[index] ?? "", state })),
    extraMembers: [],
    ...more,
  };
}

function held(states: readonly ControlPlaneState[], more?: Partial<ClusterStatus>): readonly string[] {
  return [...guardOf(status(states, more), PLANNED).held];
}

describe("control planes that a run leaves as they are", () => {
  it("are none if there is no cluster or if every member votes", () => {
    expect(guardOf(status(["waiting", "waiting", "absent"], { cluster: "none" }), PLANNED)).toEqual({
      clusterExists: false,
      held: new Set(),
      holdsWorkers: false,
    });
    expect(guardOf(status(["voting", "voting", "voting"]), PLANNED)).toEqual({
      clusterExists: true,
      held: new Set(),
      holdsWorkers: false,
    });
  });

  it.each<ControlPlaneState>(["absent", "booting", "waiting", "configured", "learning"])(
    "are the voting ones while another one is %s, which may be replaced",
    (state) => {
      expect(held(["voting", state, "voting"])).toEqual(["a", "c"]);
    },
  );

  it("are all that may have data if no majority votes", () => {
    expect(held(["voting", "booting", "configured"])).toEqual(["a", "b", "c"]);
    // A member with a certificate of another CA is reported as waiting.
    expect(held(["absent", "waiting", "voting"])).toEqual(["b", "c"]);
    // It may be b at its previous address.
    expect(held(["voting", "booting", "voting"], { extraMembers: ["ip-10-0-0-1"] })).toEqual(["a", "b", "c"]);
  });

  it("are all if nothing was seen", () => {
    expect(held([])).toEqual(PLANNED);
  });

  it("are both members of two: etcd stops when one is away", () => {
    // b was replaced in a run that ended before it got its configuration.
    expect(held(["voting", "waiting", "voting"], { settled: true })).toEqual(["a", "c"]);
    expect(held(["voting", "voting", "absent"], { settled: true })).toEqual(["a", "b"]);
  });

  it("are those that people formed a cluster with, which the function hasn't seen yet", () => {
    expect(held(["configured", "waiting", "absent"], { cluster: "none", settled: true })).toEqual(["a", "b"]);
  });

  it("include the only member until there are others", () => {
    const alone = guardOf(status(["voting"]), ["a"]);
    expect([...alone.held]).toEqual(["a"]);
    expect(alone.reason).toContain("controlPlane.count");
    expect(alone.holdsWorkers).toBe(false);
    expect(held(["voting", "absent", "absent"], { settled: true })).toEqual(["a"]);
  });

  it("are reported with what is wrong and what to do", () => {
    expect(guardOf(status(["voting", "learning", "voting"]), PLANNED).reason).toBe(
      "not every member of etcd votes (b is learning). Run npx palisade up again when every member votes",
    );
    const problem = { node: "b", step: "connect", message: "Talos does not answer", next: "read its console" };
    expect(guardOf(status(["voting", "booting", "voting"], { problem }), PLANNED).reason).toBe(
      "control plane node b: connect: Talos does not answer; read its console. Run npx palisade up again when every member votes",
    );
  });
});
