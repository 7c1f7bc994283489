/** The real decisions on a mock cluster whose data is one word. test/e2e/lab runs them on real nodes. */
import { loadEnvironment } from "../../cli/lib/environment";
import { NoBackupError } from "../../operations/backup/source";
import { planRebuild, type RebuildOperations } from "../../operations/incidents/rebuild";
import {
  createRebuildOperations,
  ensureEtcdBootstrappedMarker,
  mergeLocalAndLambdaNodeStatus,
} from "../../operations/incidents/rebuild-operations";
import { type RebuildProgress, readRebuildProgress } from "../../operations/incidents/rebuild-progress";
import type { RebuildOptions, RestorableSnapshot } from "../../operations/incidents/rebuild-source";
import { toClusterStatus } from "../../operations/reconcile/cluster-status";
import type { NodeObservation } from "../../operations/reconcile/observation";
import { createObservation } from "../support/operations/observations";
import { LATER_DAYS } from "../support/setup/support-date";

jest.mock("node:timers/promises", () => ({
  setTimeout: async (milliseconds: number) => jest.advanceTimersByTime(milliseconds),
}));

let nodes: string[];
/** Newest first. The ID names the data: "old", "live", "restored", or a survivor's letter. */
let backups: RestorableSnapshot[];
let files: RestorableSnapshot[];
let events: string[];
let tag: string | undefined;
let uploaded: string;
let fails: (event: string) => boolean;
let hadMembers: boolean;

function act(event: string): void {
  jest.advanceTimersByTime(1000);
  if (fails(event)) throw new Error(`${event} failed`);
  if (!/^(?:tag|marker|configure|upload|copy)/.test(event)) events.push(event);
}

function getState(node: NodeObservation): string {
  return nodes["abc".indexOf(node.target.identity)] ?? "";
}

function createSnapshot(node: NodeObservation | undefined): RestorableSnapshot {
  const [state, index = 1] = node === undefined ? ["voter"] : getState(node).split(":");
  const running = events.join().includes("restore ") ? "restored" : "live";
  return { id: state === "voter" ? running : node?.target.identity, raftIndex: Number(index) } as RestorableSnapshot;
}

const EFFECTS: RebuildOperations = {
  environment: "prod",
  hasBackups: true,
  log: () => {},
  moveDns: async () => {},
  observe: async () => createObservation(nodes.join(" ")),
  readProgress: () => {
    const Reservations = [{ Instances: [{ Tags: [{ Key: "palisade:rebuild", Value: tag }] }] }];
    return readRebuildProgress({
      own: () => ({}),
      ec2: { describeInstances: async () => ({ Reservations }) },
    } as never);
  },
  recordProgress: async (stage: RebuildProgress["stage"], id) => {
    act("tag");
    tag = `${new Date().toISOString()} ${stage} ${id}`;
  },
  clearProgress: async () => {
    act("tag");
    tag = undefined;
  },
  load: async (wanted, since) => {
    const found =
      backups.find(({ id, taken = 0 }) => id === (wanted ?? id) || (since && taken > since)) ??
      files.find(({ id }) => id === wanted);
    if (found === undefined) throw new NoBackupError("no backup");
    if (fails(`read ${found.id}`)) throw new Error("unreadable");
    return found;
  },
  describeNewest: async () => {
    const [newest] = backups;
    if (newest === undefined) throw new NoBackupError("no backup");
    if (fails("read manifest")) throw new Error("unreadable");
    return newest;
  },
  takeBackup: async (node) => {
    const snapshot = createSnapshot(node);
    act(`save ${snapshot.id}`);
    backups.unshift({ ...snapshot, taken: new Date() });
    return snapshot.id;
  },
  verifyNewBackup: async (id) => {
    if (fails(`read ${id}`)) throw new Error("unreadable");
  },
  copyData: async (node) => {
    act(`copy ${node.target.identity}`);
    return createSnapshot(node);
  },
  keep: async (copy) => {
    act(`keep ${copy.id}`);
    files.push(copy);
    return copy.id;
  },
  readStamp: async (node) => (node.isReadyForEtcd ? undefined : getState(node)),
  ensureMarker: () =>
    ensureEtcdBootstrappedMarker({
      plan: { reconcile: {} },
      session: async () => ({ records: { recordFirstMember: async () => act("marker") } }),
      invoke: async () => toClusterStatus(createObservation(nodes.join(" "), { hadMembers })),
    } as never),
  wipe: async (id) => {
    act(`wipe ${id.slice(2)}`);
    nodes["abc".indexOf(id.slice(2))] = "empty";
  },
  upload: async ({ id }) => {
    act("configure");
    if (!nodes.includes("ready")) nodes[nodes.indexOf("empty")] = "ready";
    act("upload");
    uploaded = id;
    return "";
  },
  bootstrap: async () => {
    act(`restore ${uploaded}`);
    nodes.fill("voter");
  },
  joinOthers: async () => {},
  restartClients: async () => [],
  repairVolumes: async () => [],
  proveWrite: async () => act("write"),
  awaitApiServers: async () => {},
};

beforeEach(() => {
  jest.useFakeTimers();
  [files, events, tag, fails, hadMembers] = [[], [], undefined, () => false, true];
  backups = [{ id: "old", raftIndex: 10, taken: new Date() } as RestorableSnapshot];
});
afterEach(() => jest.useRealTimers());

/** Returns the problems. `meanwhile` runs while the user reads the plan. */
async function rebuild(options: RebuildOptions = {}, meanwhile = (): void => {}, effects = EFFECTS): Promise<string> {
  const problems: string[] = [];
  try {
    const { steps } = await planRebuild(effects, options);
    meanwhile();
    for (const { run } of steps) await run((problem) => problems.push(problem));
  } catch (error) {
    problems.push(String(error));
  }
  return problems.join();
}

it("compares a survivor with the newest intact backup before it asks which to restore", async () => {
  nodes = ["survivor:11"];
  const effects = { ...EFFECTS, describeNewest: async () => ({ id: "damaged", raftIndex: 12 }) };
  expect((await planRebuild(effects, {})).situation.join()).toContain(
    "The data of control plane node a will be restored",
  );
});

it("restores a survivor from a file if its new backup can't be read", async () => {
  [nodes, fails] = [["survivor:11"], (event) => event === "read a" && files.length === 0];
  expect(await rebuild({ backup: "survivor" })).toBe("");
  expect(events.join(", ")).toContain("save a, keep a, wipe a, restore a");
});

it("wipes no survivor whose data can be read from neither a backup nor a file", async () => {
  [nodes, fails] = [["survivor:11"], (event) => event === "read a"];
  expect(await rebuild({ backup: "survivor" })).toContain("unreadable");
  expect(events).toEqual(["save a", "keep a"]);
});

it.each(LATER_DAYS)("rebuilds on %s, after the end of support", async (day) => {
  jest.setSystemTime(new Date(day));
  nodes = ["survivor:11", "survivor:12", "silent"];
  expect(await rebuild()).toBe("");
  expect(events).toContain("restore b");
});

const REPLACE = { replaceRunning: true } as const;
const DISCARD = { discardUnsaved: true } as const;
const listEvents = (verb: string): string[] => events.filter((event) => event.startsWith(verb));

it.each<[string, RebuildOptions, string, string]>([
  ["survivor:11 survivor:12 silent", {}, "", "save b, wipe a, wipe b, wipe c, restore b"],
  ["survivor:11", {}, "read old", "save a, wipe a, restore a"],
  ["survivor:4", { backup: "survivor" }, "read manifest|read old", "save a, wipe a, restore a"],
  ["survivor:4", { backup: "old" }, "", "save a, wipe a, restore old"],
  ["survivor:11", { region: "eu-west-1" }, "", "save a, wipe a, restore old"],
  ["voter", REPLACE, "", "save live, wipe a, restore old"],
  ["voter", { ...REPLACE, ...DISCARD }, "save live|keep live", "wipe a, restore old"],
  ["restarted:11 absent", {}, "", "keep a, wipe a, restore a"],
  ["restarted:11 silent", { backup: "old" }, "", "keep a, wipe a, wipe b, restore old"],
  ["survivor:11 restarted:12", {}, "", "keep b, save a, wipe a, wipe b, restore b"],
  ["survivor:12 restarted:11", {}, "", "save a, keep b, wipe a, wipe b, restore a"],
  ["survivor:11", {}, "save a", "keep a, wipe a, restore a"],
  ["survivor:11", { backup: "old" }, "read a", "save a, keep a, wipe a, restore old"],
  ["voter", REPLACE, "read live", "save live, keep live, wipe a, restore old"],
  ["restarted isolated", DISCARD, "copy a", "wipe a, restore old"],
  ["empty absent", { region: "eu-west-1" }, "marker", "restore old"],
])("rebuilds %s with %j (fault: %j)", async (state, options, fault, expected) => {
  [nodes, fails] = [state.split(" "), (event) => fault.split("|").includes(event)];
  expect(await rebuild(options)).toBe("");
  expect([events.join(", "), tag]).toEqual([`${expected}, write, save restored`, undefined]);
});

it.each<[string, RebuildOptions, string, string]>([
  ["survivor:4", {}, "", "--backup survivor to use the node's data. Otherwise add --backup old"],
  ["survivor:11", {}, "save a|keep a", "--discard-unsaved"],
  ["survivor:11", {}, "read a", "unreadable"],
  ["survivor:11", {}, "read manifest", "--backup survivor"],
  ["voter", REPLACE, "save live|copy a", "--discard-unsaved"],
  ["absent isolated absent", {}, "", "no control plane node has an instance"],
  ["survivor stopped absent", {}, "", "are not running may still hold etcd's data: i-b"],
  ["restarted:4", {}, "", "--backup survivor to use the node's data. Otherwise add --backup old"],
  ["restarted absent", {}, "copy a", "--discard-unsaved"],
  ["restarted survivor:11", { backup: "old" }, "keep a", "--discard-unsaved"],
  ["silent empty", {}, "", "--discard-unsaved"],
  ["empty", { backup: "survivor" }, "", "there is no such member"],
])("wipes nothing of %s with %j (fault: %j)", async (state, options, fault, message) => {
  [nodes, fails] = [state.split(" "), (event) => fault.split("|").includes(event)];
  expect(await rebuild(options)).toContain(message);
  expect(listEvents("wipe")).toEqual([]);
});

describe("without an age identity", () => {
  const effects: RebuildOperations = { ...EFFECTS, keep: undefined };
  const ADVICE = "add --identity FILE with any age identity";

  it.each<[string, RebuildOptions, string]>([
    ["survivor:11 silent", {}, "save a, wipe a, wipe b, restore a"],
    ["voter", REPLACE, "save live, wipe a, restore old"],
    ["empty", {}, "restore old"],
  ])("rebuilds %s with %j", async (state, options, expected) => {
    nodes = state.split(" ");
    expect(await rebuild(options, undefined, effects)).toBe("");
    expect(events.join(", ")).toBe(`${expected}, write, save restored`);
  });

  it.each<[string, RebuildOptions, boolean]>([
    ["restarted:11", {}, true],
    ["restarted:11", DISCARD, true],
    ["survivor:12 restarted:11", {}, true],
    ["restarted:11", { backup: "old" }, true],
    ["restarted:11", { backup: "old", ...DISCARD }, true],
    ["survivor:11", {}, false],
  ])("asks for one before the prompt for %s with %j (backups: %s)", async (state, options, hasBackups) => {
    nodes = state.split(" ");
    await expect(planRebuild({ ...effects, hasBackups }, options)).rejects.toThrow(ADVICE);
  });

  it.each<[string, RebuildOptions, string, string]>([
    ["survivor:11", {}, "save a", "a"],
    ["survivor:11", {}, "read a", "a"],
    ["survivor:11", { backup: "old" }, "read a", "old"],
    ["voter", REPLACE, "save live", "old"],
    ["voter", REPLACE, "read live", "old"],
  ])("wipes nothing of %s with %j (fault: %j) until it gets one", async (state, options, fault, restored) => {
    [nodes, fails] = [state.split(" "), (event) => event === fault && files.length === 0];
    expect(await rebuild(options, undefined, effects)).toContain(ADVICE);
    expect(listEvents("wipe")).toEqual([]);
    expect(await rebuild(options)).toBe("");
    expect([files.length, ...listEvents("restore")]).toEqual([1, `restore ${restored}`]);
  });

  it("resumes after the disks were emptied", async () => {
    [nodes, fails] = [["survivor:11"], (event) => event === "upload"];
    expect(await rebuild({}, undefined, effects)).toContain("upload failed");
    fails = () => false;
    expect([await rebuild({}, undefined, effects), ...listEvents("restore")]).toEqual(["", "restore a"]);
  });
});

it.each(["voter", "survivor:12", "restarted"])("wipes nothing if a silent node returns as %s", async (state) => {
  nodes = ["survivor:11", "silent"];
  expect(await rebuild({}, () => void nodes.splice(1, 1, state))).toMatch(
    /during this command|has changed since|--discard-unsaved/,
  );
  expect(listEvents("wipe")).toEqual([]);
});

it("wipes nothing if the Lambda function would then start an empty etcd", async () => {
  [nodes, fails, hadMembers] = [["survivor:11"], (event) => event === "marker", false];
  expect(await rebuild()).toContain("marker failed");
  expect(listEvents("wipe")).toEqual([]);
});

it("restores a survivor if there is no backup", async () => {
  [nodes, backups] = [["survivor"], []];
  expect([await rebuild(), ...listEvents("restore")]).toEqual(["", "restore a"]);
});

it("does not turn a working etcd's data into the newest backup unasked", async () => {
  nodes = ["voter"];
  expect([await rebuild(), ...events]).toEqual(["", "write"]);
});

describe.each<[string, RebuildOptions, string, number]>([
  ["voter voter", REPLACE, "old", 14],
  ["survivor:12 survivor:11", {}, "a", 13],
  ["restarted:12 restarted:11", {}, "a", 16],
])("%s with %j", (state, options, id, calls) => {
  it.each(Array.from({ length: calls }, (_, index) => index))("resumes after %d calls", async (last) => {
    let [count, first] = [0, ""];
    nodes = state.split(" ");
    fails = (event) => {
      if (event.startsWith("read") || count++ < last) return false;
      first ||= event;
      return true;
    };
    expect(await rebuild(options)).toContain("failed");
    fails = () => false;
    // Nobody can tell whether a bootstrap call that failed has started etcd.
    const isUnknown = first.startsWith("restore");
    expect(await rebuild(options)).toBe("");
    expect(listEvents("wipe")).toEqual(["wipe a", "wipe b", ...(isUnknown ? ["wipe a"] : [])]);
    expect(listEvents("restore")).toEqual([`restore ${id}`]);
  });
});

it.each<[string, string, RebuildOptions, number, string[]]>([
  ["save restored|keep restored", "voter", REPLACE, 0, []],
  ["save restored|keep restored", "survivor:0", {}, 0, ["restore a"]],
  ["save restored|keep restored", "empty", {}, 0, ["restore old"]],
  ["write", "empty", {}, 0, ["restore restored"]],
  ["write", "voter", { ...REPLACE, backup: "live" }, 0, ["restore live"]],
  ["write", "voter", { ...REPLACE, backup: "old" }, 25, ["restore old"]],
])("after %s failed, %s with %j, %d hours later: %j", async (fault, state, options, hours, expected) => {
  [nodes, fails] = [["voter"], (event) => fault.split("|").includes(event)];
  expect(await rebuild(REPLACE)).toContain(`${fault.split("|").at(-1)} failed`);
  [nodes, fails] = [[state], () => false];
  jest.advanceTimersByTime(hours * 3_600_000);
  expect(await rebuild(options)).toBe("");
  expect(listEvents("restore").slice(1)).toEqual(expected);
});

it("does not restore again when it is repeated for a volume that remained", async () => {
  nodes = ["voter"];
  jest.spyOn(EFFECTS, "repairVolumes").mockImplementationOnce(async (miss) => {
    miss("1 volume needs the commands below");
    return [];
  });
  expect([await rebuild(REPLACE), await rebuild(REPLACE)]).toEqual(["1 volume needs the commands below", ""]);
  expect([listEvents("restore"), tag]).toEqual([["restore old"], undefined]);
});

it("moves the volumes before the backup, because applications wait for them", async () => {
  nodes = ["voter"];
  jest.spyOn(EFFECTS, "repairVolumes").mockImplementationOnce(async () => {
    act("move volumes");
    return [];
  });
  expect([await rebuild(REPLACE), ...events.slice(-2)]).toEqual(["", "move volumes", "save restored"]);
});

describe("the wait for the API servers", () => {
  const { config, plan } = loadEnvironment({
    environment: "staging",
    file: "test/support/stack/files/Pulumi.staging.yaml",
  });

  /** `listReady` gets the number of the observation, and returns the nodes whose API servers are ready. */
  function serve(state: string, listReady: (look: number) => string): void {
    let looks = 0;
    const invoke = async () => {
      const ready = listReady(++looks);
      if (events.at(-1) !== `ready ${ready}`) events.push(`ready ${ready}`);
      const observation = createObservation(state);
      const withRelease = (node: NodeObservation) =>
        ready.includes(node.target.identity) ? { ...node, apiRelease: "v1.36.2" } : node;
      return toClusterStatus({ ...observation, nodes: observation.nodes.map(withRelease) });
    };
    // The environment has no session, because only the Lambda function reaches each API server.
    const deployed = { config, plan, invoke, dependencies: { log: () => {} } };
    const { awaitApiServers } = createRebuildOperations(deployed as never, EFFECTS);
    jest.spyOn(EFFECTS, "awaitApiServers").mockImplementationOnce(awaitApiServers);
    jest.spyOn(EFFECTS, "repairVolumes").mockImplementationOnce(async () => {
      act("move volumes");
      return [];
    });
    nodes = ["voter"];
  }
  afterEach(() => jest.restoreAllMocks());

  it("follows every repair, and ends when the last running API server is ready", async () => {
    serve("voter voter voter absent isolated", (look) => "abc".slice(0, look));
    expect(await rebuild(REPLACE)).toBe("");
    expect(events.slice(-6).join(", ")).toBe("write, move volumes, save restored, ready a, ready ab, ready abc");
    expect(tag).toBeUndefined();
  });

  it("names the node whose API server never gets ready, and a second run restores nothing", async () => {
    serve("voter voter voter", () => "ac");
    expect(await rebuild(REPLACE)).toMatch(/^control plane node b: the API server is not ready.*troubleshooting\.md/);
    expect(events.slice(-3)).toEqual(["move volumes", "save restored", "ready ac"]);
    expect([await rebuild(REPLACE), ...listEvents("restore")]).toEqual(["", "restore old"]);
  });

  it.each([
    [1, /^$/],
    [Infinity, /cannot be checked: no route/],
  ])("continues after %d failed observations", async (failures, expected) => {
    serve("voter", (look) => {
      if (look <= failures) throw new Error("no route");
      return "a";
    });
    expect(await rebuild(REPLACE)).toMatch(expected);
  });
});

it("restores the copy, and saves to files, without the bucket", async () => {
  [nodes, fails] = [["voter"], (event) => /^(?:save|marker)/.test(event)];
  expect(await rebuild({ ...REPLACE, region: "eu-west-1" })).toBe("");
  expect(events.join(", ")).toBe("keep live, wipe a, restore old, write, keep restored");
});

it.each(["copy a", "keep a"])("wipes nothing if a database changes during %s", async (moment) => {
  nodes = ["restarted:11"];
  fails = (event) => {
    if (event === moment) nodes = ["restarted:12"];
    return false;
  };
  expect(await rebuild()).toMatch(/wrote to its database file|has changed/);
  expect(listEvents("wipe")).toEqual([]);
});

it("lets the function tell an empty node from a dead one and from a broken tunnel", () => {
  const merge = (inside: string): string[] =>
    mergeLocalAndLambdaNodeStatus(
      createObservation("silent silent"),
      toClusterStatus(createObservation(inside)),
    ).nodes.map(({ talos }) => talos);
  expect(merge("empty silent")).toEqual(["waiting", "silent"]);
  expect(() => merge("voter restarted")).toThrow("a, b: cannot be reached from this machine");
  expect(() => merge("empty")).toThrow("b: cannot be reached from this machine");
});
