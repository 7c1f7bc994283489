/** What the program asks during a deployment, and what it does with the answers. A stand-in replaces the engine, and with it Lambda. */
import * as pulumi from "@pulumi/pulumi";
import { ClusterWatch } from "../../components/run/cluster-watch";
import { startClusterWatch } from "../../components/run/preparation";
import { failPulumiRunAtExit } from "../../components/run/unfinished";
import { ACCIDENTS } from "../../model/change/accidents";
import { readDeployedEnvironment } from "../../model/change/deployed";
import type { ClusterStatus, ControlPlaneNodeState } from "../../model/control-plane/cluster-target";
import { buildPlan } from "../../model/plan";
import { addCommandSkips } from "../../operations/skipped-checks";
import { prodConfig } from "../support/model/environments";

jest.mock("../../components/run/unfinished", () => ({
  ...jest.requireActual("../../components/run/unfinished"),
  failPulumiRunAtExit: jest.fn(),
}));

const plan = buildPlan(prodConfig);
const MINUTES = 60_000;

/** The next answers. The last one is repeated. */
let answers: (ClusterStatus | string | Error)[];
let questions: unknown[];
/** IDs of control planes from the release without the function, and from a later one. */
let earlier: readonly string[];
let later: readonly string[];

function status(states: readonly ControlPlaneNodeState[], more: Partial<ClusterStatus> = {}): ClusterStatus {
  const isWhole = states.every((state) => state === "voting");
  return {
    version: 1,
    cluster: isWhole ? "whole" : "degraded",
    settled: isWhole,
    apiReady: true,
    controlPlanes: states.map((state, index) => ({ identity: "abc"[index] ?? "", state })),
    extraMembers: [],
    guardsMembers: true,
    ...more,
  };
}

const HEALTHY = status(["voting", "voting", "voting"]);
const LEARNING = status(["voting", "learning", "voting"]);
const ABSENT = "invoking Lambda Function (x): ResourceNotFoundException: Function not found";
const UNREADABLE = { step: "read-configuration", message: "access denied", next: "run npx palisade up" };
const PENDING = "ResourceConflictException: The function is currently in the following state: Pending";

async function engine(isPreview: boolean): Promise<void> {
  await pulumi.runtime.setMocks(
    {
      call: ({ inputs, token }) => {
        if (token === "aws:ec2/getInstances:getInstances") {
          return { ids: JSON.stringify(inputs.filters).includes("tag-key") ? later : [...earlier, ...later] };
        }
        questions.push(JSON.parse(inputs.input));
        const answer = answers.length > 1 ? answers.shift() : answers[0];
        // This is how gRPC returns the provider's message.
        if (answer instanceof Error) throw answer;
        if (typeof answer === "string") throw Object.assign(new Error(), { details: answer });
        return { result: JSON.stringify(answer) };
      },
      // With --continue-on-error, the engine gives a skipped resource no ID, and a failed one unknown outputs.
      newResource: ({ name, inputs }) => ({
        id: name === "skipped" ? undefined : name,
        state: name === "failed" ? { arn: pulumi.unknown } : inputs,
      }),
    },
    "palisade",
    "prod",
    isPreview,
  );
}

class TestResource extends pulumi.CustomResource {
  constructor(name: string) {
    super("test:index:Made", name, { arn: undefined });
  }
}

const begin = () => ClusterWatch.begin(plan, {});
const wait = (watch: ClusterWatch) =>
  watch.asPlanned([new TestResource("a"), new TestResource("b"), new TestResource("c")], new TestResource("f"));

/** The error's message, if there is an error within `minutes` of fake time. */
async function failure(work: Promise<unknown>, minutes: number): Promise<string | undefined> {
  let message: string | undefined;
  const ended = work.catch((error: Error) => {
    message = error.message;
  });
  for (let second = 0; second < minutes * 60 && message === undefined; second += 2)
    await jest.advanceTimersByTimeAsync(2_000);
  if (message !== undefined) await ended;
  return message;
}

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "queueMicrotask"] });
  questions = [];
  jest.mocked(failPulumiRunAtExit).mockClear();
  [earlier, later] = [[], []];
  jest.spyOn(pulumi.log, "info").mockResolvedValue();
  jest.spyOn(pulumi.log, "warn").mockResolvedValue();
  answers = [HEALTHY];
  await engine(false);
});

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

describe("at the beginning", () => {
  it("a preview makes no call and waits for nothing", async () => {
    await engine(true);
    const watch = await begin();
    const instance = new TestResource("a");
    expect(watch.turnAfter("a", instance, instance)).toBe(instance);
    await wait(watch);
    expect(questions).toEqual([]);
  });

  it("without a function and without nodes there is no cluster", async () => {
    answers = [ABSENT];
    expect((await begin()).roll).toMatchObject({ clusterExists: false, held: new Set() });
  });

  it("control plane nodes from the release without the Lambda function are held, because users may have formed a cluster with them", async () => {
    answers = [ABSENT];
    earlier = ["i-1", "i-2", "i-3"];
    const watch = await begin();
    expect([...watch.roll.held]).toEqual(["a", "b", "c"]);
    answers = [HEALTHY];
    expect(await failure(wait(watch), 0.1)).toBeUndefined();
    answers = [status(["waiting", "waiting", "waiting"], { cluster: "none" })];
    expect(await failure(wait(watch), 0.1)).toContain("run npx palisade up prod again to start the cluster");
  });

  it("nodes are held until the state has their member guards", async () => {
    const { guardsMembers: _, ...released } = HEALTHY;
    answers = [released];
    expect([...(await begin()).roll.held]).toEqual(["a", "b", "c"]);
  });

  it("a node that an interrupted run deregistered is waited for", async () => {
    answers = [{ ...HEALTHY, unregistered: ["b"] }];
    expect(await failure(wait(await begin()), 61)).toContain("b is not in the load balancer yet");
  });

  it("a cluster that grows from one node keeps that node, and says so", async () => {
    answers = [status(["voting"])];
    expect([...(await begin()).roll.held]).toEqual(["a"]);
    expect(pulumi.log.warn).toHaveBeenCalledWith(expect.stringContaining("takes a run of its own"));
  });

  it("control planes are held if the function doesn't answer, which says nothing about the cluster", async () => {
    answers = ["AccessDeniedException: not authorized to perform lambda:InvokeFunction"];
    const { roll } = await begin();
    expect([...roll.held]).toEqual(["a", "b", "c"]);
    expect(roll.reason).toContain("lambda:InvokeFunction");
  });
});

describe.each([
  ["is missing", ABSENT],
  ["fails", PENDING],
  ["sees nothing", status([], { cluster: "degraded", settled: false, problem: UNREADABLE })],
])("if nodes exist and the function %s", (_, broken) => {
  let watch: ClusterWatch;
  const released = jest.fn();
  const recheck = (minutes: number) => failure(Promise.all(watch.recheck(new TestResource("f"))), minutes);

  beforeEach(async () => {
    later = ["i-1", "i-2", "i-3"];
    answers = [broken];
    released.mockClear();
    watch = await begin();
    void Promise.resolve(watch.running).then(released);
  });

  it("every node is held", () => {
    const all = new Set(["a", "b", "c"]);
    expect(watch.roll).toMatchObject({ held: all, heldConfigurations: all, reason: expect.any(String) });
  });

  it("the secrets wait for the CA that the repaired function reports", async () => {
    answers = [broken, broken, { ...HEALTHY, authority: "AB" }];
    expect(await recheck(0.2)).toBeUndefined();
    expect(released).toHaveBeenCalledWith(expect.objectContaining({ authority: "AB" }));
    expect(questions).toEqual(Array(4).fill({ request: "look" }));
  });

  it("the run does not wait for a node that was already down", async () => {
    answers = [status(["absent", "voting", "voting"])];
    await recheck(0.1);
    const done = jest.fn();
    await failure(wait(watch).then(done), 0.2);
    expect(done).toHaveBeenCalled();
  });

  it("an interrupted first run continues, with any CA", async () => {
    answers = [status(["waiting", "absent", "absent"], { cluster: "none", authority: "AB" })];
    expect(await recheck(0.1)).toBeUndefined();
    expect(released).toHaveBeenCalledWith(undefined);
  });

  it("an isolated node still stops the run", async () => {
    answers = [{ ...HEALTHY, controlPlanes: [{ identity: "b", state: "booting", isolated: true }] }];
    expect(await recheck(0.1)).toContain("control plane node b: is isolated");
    expect(released).not.toHaveBeenCalled();
  });

  it("the run stops if it stays broken", async () => {
    expect(await recheck(5)).toContain("no node or secret was changed");
    expect(released).not.toHaveBeenCalled();
  });

  it("the check can be skipped, and nodes are still held", async () => {
    jest.replaceProperty(process, "env", { ...process.env, PALISADE_SKIP_CLUSTER_CHECK: "true" });
    watch = await startClusterWatch(buildPlan(prodConfig), {});
    expect([watch.running, watch.recheck(new TestResource("f")), watch.roll.held.size]).toEqual([undefined, [], 3]);
    expect(watch.roll.heldConfigurations.size).toBe(0);
  });

  it("but without nodes the secrets don't wait, because the function needs them first", async () => {
    later = [];
    expect((await begin()).running).toBeUndefined();
  });
});

describe("a cluster that has not formed yet", () => {
  const withInstances = (given: ClusterStatus): ClusterStatus => ({
    ...given,
    controlPlanes: given.controlPlanes.map((node) => ({ ...node, instance: `i-${node.identity}` })),
  });
  const starting = (state: ControlPlaneNodeState, more: Partial<ClusterStatus>) =>
    withInstances(status([state, state, state], { apiReady: false, ...more }));
  const problem = { node: "a", step: "members", message: "etcd is not running", next: "reboot the node" };
  const WAITING = starting("waiting", { cluster: "none", settled: true });
  const FORMING = starting("configured", { cluster: "forming", problem });
  const FORMED = withInstances(HEALTHY);
  const UNREADY = {
    ...FORMED,
    controlPlanes: FORMED.controlPlanes.map((node) => ({ ...node, unready: ["kube-controller-manager"] })),
  };
  const lasting = (answer: ClusterStatus, seconds: number) => Array(seconds / 2).fill(answer);

  it("gets its first node only after the function", async () => {
    answers = [ABSENT];
    const reconcile = new TestResource("f");
    expect((await begin()).beginTurns(reconcile, Promise.resolve(new TestResource("backup")))).toEqual([reconcile]);
  });

  describe.each([
    ["the first run", [], ABSENT],
    ["a run that finds nodes in maintenance mode", ["i-a"], WAITING],
    ["a run that finds etcd starting", ["i-a"], FORMING],
    ["a run that first creates the function", ["i-a"], ABSENT],
  ])("%s", (_, instances, first) => {
    async function finish(start: readonly ClusterStatus[]): Promise<string> {
      later = instances;
      answers = [first, WAITING];
      const watch = await begin();
      await failure(Promise.all(watch.recheck(new TestResource("f"))), 0.1);
      answers = [...start, FORMED];
      const done = jest.fn();
      const error = await failure(wait(watch).then(done), 8);
      expect(failPulumiRunAtExit).not.toHaveBeenCalled();
      return error ?? (done.mock.calls.length > 0 ? "ready" : "waiting");
    }

    it("passes if the control plane's pods need 100 seconds", async () =>
      expect(await finish(lasting(UNREADY, 100))).toBe("ready"));

    it("passes if etcd reports a problem for 350 seconds", async () =>
      expect(await finish(lasting(FORMING, 350))).toBe("ready"));

    it("fails if that problem lasts for more than six minutes", async () =>
      expect(await finish(lasting(FORMING, 370))).toContain("etcd is not running"));
  });

  it("keeps its configured nodes, which may have data", async () => {
    answers = [FORMING];
    expect([...(await begin()).roll.held]).toEqual(["a", "b", "c"]);
  });

  it("doesn't wait for a node in a zone that is marked as unavailable", async () => {
    const nodes = plan.controlPlane.nodes.map((node) =>
      node.identity === "c" ? { ...node, isUnavailable: true as const } : node,
    );
    answers = [status(["waiting", "waiting", "absent"], { cluster: "none" }), status(["voting", "voting", "absent"])];
    const watch = await ClusterWatch.begin({ ...plan, controlPlane: { ...plan.controlPlane, nodes } }, {});
    const done = jest.fn();
    await failure(wait(watch).then(done), 0.2);
    expect(done).toHaveBeenCalled();
  });

  describe.each([
    ["fails", PENDING],
    ["has no machine configuration to read", status([], { cluster: "degraded", settled: false, problem: UNREADABLE })],
  ])("if the function %s", (_, broken) => {
    const NEVER_DEPLOYED = readDeployedEnvironment([]);

    it.each([
      ["is new without nodes and Kubernetes resources", [], NEVER_DEPLOYED, false],
      ["is not new if a node exists", ["i-a"], NEVER_DEPLOYED, true],
      ["is not new if the state has Kubernetes resources", [], { ...NEVER_DEPLOYED, hasCluster: true }, true],
      ["is not new if the state is unknown", [], undefined, true],
    ])("%s", async (_, instances, deployed, clusterExists) => {
      later = instances;
      answers = [broken];
      const { roll } = await ClusterWatch.begin(plan, {}, { deployed });
      expect([roll.clusterExists, roll.held.size]).toEqual([clusterExists, clusterExists ? 3 : 0]);
    });
  });
});

describe("an upgrade", () => {
  const to = (talos: string, kubernetes: string) => {
    answers = [{ ...HEALTHY, talos: "v1.13.9", kubernetes: "v1.35.4" }];
    return ClusterWatch.begin({ ...plan, reconcile: { ...plan.reconcile, releases: { talos, kubernetes } } }, {});
  };

  it.each([
    ["v1.14.1", "1.36.2"],
    ["v1.13.8", "1.35.1"],
  ])("may go to %s and %s", async (talos, kubernetes) => {
    expect((await to(talos, kubernetes)).roll.held.size).toBe(0);
  });

  it("is rejected with every jump at once", async () => {
    await expect(to("v1.15.0", "1.34.9")).rejects.toThrow(
      /talos.version: the change from v1.13.9 to v1.15.0 skips .* go to 1.14 first\n.*kubernetes.version: .* is an older minor/,
    );
  });

  it("is rejected while a control plane node is isolated", async () => {
    answers = [{ ...HEALTHY, controlPlanes: [{ identity: "b", state: "booting", isolated: true }] }];
    await expect(begin()).rejects.toThrow("control plane node b: is isolated");
  });

  it("stops at a control plane that votes, but whose API server doesn't come back", async () => {
    answers = [HEALTHY, { ...HEALTHY, controlPlanes: [{ identity: "a", state: "voting", apiDown: true }] }];
    const turn = (await begin()).turnAfter("a", new TestResource("a"), new TestResource("f"));
    expect(await failure(Promise.resolve(turn), 21)).toContain("a voting without an API server");
  });
});

describe("between two control planes", () => {
  const withInstances = (given: ClusterStatus, ...ids: string[]): ClusterStatus => ({
    ...given,
    controlPlanes: given.controlPlanes.map((node, index) => ({ ...node, instance: ids[index] ?? "" })),
  });

  it("a held node that was replaced by force is waited for like any other", async () => {
    answers = [
      withInstances(LEARNING, "i-1", "i-2", "i-3"),
      withInstances(status(["booting", "learning", "voting"]), "i-4", "i-2", "i-3"),
    ];
    const turn = (await begin()).turnAfter("a", new TestResource("a"), new TestResource("f"));
    expect(await failure(Promise.resolve(turn), 21)).toContain("waited 20 minutes for control plane node a");
  });

  it.each([
    ["a replacement that the function has given up on ends the run within a minute", "i-4", true],
    ["a node that only reboots gets more time", "i-1", false],
  ])("%s", async (_, instance, fails) => {
    const problem = { node: "a", step: "connect", message: "Talos does not answer", next: "read its console" };
    answers = [
      withInstances(HEALTHY, "i-1", "i-2", "i-3"),
      withInstances(status(["booting", "voting", "voting"], { problem }), instance, "i-2", "i-3"),
    ];
    const turn = (await begin()).turnAfter("a", new TestResource("a"), new TestResource("f"));
    expect((await failure(Promise.resolve(turn), 1)) !== undefined).toBe(fails);
  });

  it.each([
    ["a new instance type pauses healing before each node's turn", "t3a.large", 3],
    ["another run does not pause healing", plan.controlPlane.instanceType, 0],
  ])("%s", async (_, instanceType, pauses) => {
    const controlPlane = [{ name: "control-plane-a", place: "", instanceType }];
    const deployed = {
      configuration: { settings: {}, controlPlane },
      isEmpty: false,
      hasCluster: true,
      images: { talos: undefined, nodes: [] },
      workerGroups: {},
    };
    const [watch, made] = [await ClusterWatch.begin(plan, {}, { deployed }), new TestResource("f")];
    await Promise.all(watch.beginTurns(made, Promise.resolve(made)));
    for (const identity of "abc") await watch.turnAfter(identity, made, made);
    expect(questions.filter((one) => JSON.stringify(one).includes('"pause"'))).toHaveLength(pauses);
  });

  it("nothing waits on the first run", async () => {
    answers = [status(["waiting", "waiting", "waiting"], { cluster: "none" })];
    const [instance, watch] = [new TestResource("a"), await begin()];
    expect(watch.turnAfter("a", instance, instance)).toBe(instance);
  });

  it("the next one waits until the previous one votes, even if calls fail", async () => {
    answers = [HEALTHY, PENDING, LEARNING, LEARNING, HEALTHY];
    const [instance, watch] = [new TestResource("b"), await begin()];
    let turn: unknown;
    void Promise.resolve(watch.turnAfter("b", instance, instance)).then((resource) => {
      turn = resource;
    });
    await jest.advanceTimersByTimeAsync(4_000);
    expect(turn).toBeUndefined();
    await jest.advanceTimersByTimeAsync(4_000);
    expect(turn).toBe(instance);
    const [look, ...others] = questions.slice(1);
    expect(look).toEqual({ request: "look" });
    expect(new Set(others.map((one) => JSON.stringify(one)))).toEqual(
      new Set(['{"request":"reconcile","seconds":20}']),
    );
  });
});

describe("while a control plane node is down", () => {
  const problem = { node: "b", step: "connect", message: "Talos does not answer", next: "read its console" };
  const SILENT = status(["voting", "booting", "voting"], { problem });
  const GONE = status(["voting", "absent", "voting"]);
  const NO_QUORUM = status(["voting", "booting", "booting"], { problem });
  const STARTING = status(["voting", "booting", "voting"]);
  const REPLACED = { ...SILENT, controlPlanes: SILENT.controlPlanes.map((node) => ({ ...node, instance: "i-new" })) };

  it.each([
    ["continues if it is silent", SILENT, SILENT, true],
    ["continues if it is terminated", GONE, GONE, true],
    ["waits if it replaced the node", SILENT, REPLACED, false],
    ["waits if it created the node", GONE, REPLACED, false],
    ["waits if the node voted at its start", HEALTHY, SILENT, false],
    ["waits if the node has only just started", STARTING, STARTING, false],
    ["waits without a quorum", NO_QUORUM, NO_QUORUM, false],
    ["waits if etcd is full", GONE, { ...GONE, problem: { step: "members", message: "full", next: "act" } }, false],
    ["waits without the API", SILENT, { ...SILENT, apiReady: false }, false],
    ["waits if a member must leave before its instance is deleted", SILENT, { ...SILENT, extraMembers: ["d"] }, false],
  ])("the run %s", async (_, before, after, continues) => {
    answers = [before, after];
    const watch = await begin();
    const done = jest.fn();
    const waits = [Promise.resolve(watch.turnAfter("b", new TestResource("b"), new TestResource("f"))), wait(watch)];
    await failure(Promise.all(waits).then(done), 0.2);
    expect(done).toHaveBeenCalledTimes(continues ? 1 : 0);
    const reports = jest.mocked(failPulumiRunAtExit).mock.calls.join();
    expect(reports.includes("control plane node b: is still down")).toBe(continues);
    expect(reports.includes("--refresh")).toBe(after === GONE);
  });

  it("the run succeeds if its zone is marked as unavailable", async () => {
    answers = [SILENT];
    const nodes = plan.controlPlane.nodes.map((node) =>
      node.identity === "b" ? { ...node, isUnavailable: true as const } : node,
    );
    await wait(await ClusterWatch.begin({ ...plan, controlPlane: { ...plan.controlPlane, nodes } }, {}));
    expect(failPulumiRunAtExit).not.toHaveBeenCalled();
  });

  const alterLast = (more: object) => ({
    ...HEALTHY,
    controlPlanes: HEALTHY.controlPlanes.map((node) => (node.identity === "c" ? { ...node, ...more } : node)),
  });
  const NO_API = alterLast({ apiDown: true });

  it.each([
    ["fails if a voter stays down", NO_API, 1],
    ["succeeds if a voter is only starting", HEALTHY, 0],
  ])("the run %s", async (_, last, errors) => {
    answers = [NO_API, NO_API, NO_API, last];
    expect(await failure(wait(await begin()), 2)).toBeUndefined();
    expect(failPulumiRunAtExit).toHaveBeenCalledTimes(errors);
  });

  it("a node that breaks in place fails its turn after four minutes", async () => {
    answers = [HEALTHY, alterLast({ unready: ["kube-scheduler"] })];
    const turn = (await begin()).turnAfter("c", new TestResource("c"), new TestResource("f"));
    expect(await failure(Promise.resolve(turn), 5)).toMatch(/c is not Ready.*webhook/);
  });
});

describe.each(["failed", "skipped"])("a resource that is %s", (name) => {
  const NEW = status(["absent", "absent", "absent"], { cluster: "none" });
  const good = () => new TestResource("good");

  it.each<[string, ClusterStatus, (watch: ClusterWatch, bad: TestResource) => unknown]>([
    ["a new cluster, if it is an instance", NEW, (watch, bad) => watch.asPlanned([good(), bad], good())],
    ["a new cluster, if it is the function", NEW, (watch, bad) => watch.asPlanned([good()], bad)],
    ["a new cluster, if it leads to the API", NEW, (watch, bad) => watch.asPlanned([good()], good(), [bad])],
    ["a replaced node", HEALTHY, (watch, bad) => watch.turnAfter("a", bad, good())],
    ["the workers' turn", HEALTHY, (watch, bad) => watch.turnOfWorkers([bad], good())],
  ])("ends the wait for %s", async (_, before, start) => {
    answers = [before];
    const waiting = Promise.resolve(start(await begin(), new TestResource(name)));
    expect(await failure(waiting, 0.1)).toMatch(`Made::${name} was not deployed`);
    expect(questions).toHaveLength(1);
  });

  it("ends no wait of destroy, which accepts every accident", async () => {
    jest.replaceProperty(process, "env", { ...process.env, ...addCommandSkips("destroy", ACCIDENTS) });
    const [watch, done] = [await begin(), jest.fn()];
    expect(await failure(watch.asPlanned([good()], new TestResource(name)).then(done), 0.2)).toBeUndefined();
    expect(done).toHaveBeenCalled();
  });

  it("ends no wait that doesn't need it, so that --target can leave out a lost node or a new load balancer", async () => {
    answers = [status(["voting", "absent", "voting"])];
    const [watch, lost, done] = [await begin(), new TestResource(name), jest.fn()];
    const waits = [watch.turnAfter("b", lost, good()), watch.asPlanned([lost], good(), [new TestResource(name)])];
    expect(await failure(Promise.all(waits).then(done), 0.2)).toBeUndefined();
    expect(done).toHaveBeenCalled();
  });
});

describe("workers", () => {
  const turn = async () => {
    const watch = await ClusterWatch.begin({ ...plan, versions: { ...plan.versions, kubernetes: "1.36.10" } }, {});
    return await failure(watch.turnOfWorkers([new TestResource("a")], new TestResource("f")), 0.1);
  };

  it("change if the API servers run their release or a newer one", async () => {
    answers = [{ ...HEALTHY, kubernetes: "v1.36.10" }];
    expect(await turn()).toBeUndefined();
    answers = [{ ...HEALTHY, kubernetes: "v1.36.11" }];
    expect(await turn()).toBeUndefined();
  });

  it("wait for an answer if a call fails", async () => {
    answers = [HEALTHY, PENDING, { ...HEALTHY, kubernetes: "v1.36.9" }];
    expect(await turn()).toContain("workers not changed");
  });

  it("stay as they are if an API server is older", async () => {
    answers = [{ ...HEALTHY, kubernetes: "v1.36.9" }];
    expect(await turn()).toContain(
      "the API servers run Kubernetes v1.36.9, and the workers' kubelets (v1.36.10) must not be newer",
    );
  });
});

describe("at the end", () => {
  it("waits for the API server of every node that had one", async () => {
    const watch = await begin();
    answers = [
      {
        ...HEALTHY,
        controlPlanes: HEALTHY.controlPlanes.map((node) => ({
          ...node,
          ...(node.identity === "c" && { apiDown: true }),
        })),
      },
    ];
    expect(await failure(wait(watch), 61)).toContain("c voting without an API server");
  });

  it("waits for the API too", async () => {
    answers = [{ ...HEALTHY, apiReady: false }, HEALTHY];
    const watch = await begin();
    answers = [{ ...HEALTHY, apiReady: false }, HEALTHY];
    expect(await failure(wait(watch), 0.1)).toBeUndefined();
    expect(questions).toHaveLength(3);
  });

  it("reports a problem that lasts for some minutes, with what to do", async () => {
    const watch = await begin();
    const problem = { node: "b", step: "connect", message: "Talos does not answer", next: "read its console" };
    answers = [{ ...LEARNING, problem }];
    expect(await failure(wait(watch), 3)).toBeUndefined();
    answers = [HEALTHY];
    await jest.advanceTimersByTimeAsync(2_000);
    answers = [{ ...LEARNING, problem }];
    expect(await failure(wait(watch), 5)).toBe(
      "waited for the cluster: control plane node b: connect: Talos does not answer; read its console",
    );
  });

  it("gives a new cluster the five minutes that a KMS alias can take", async () => {
    answers = [ABSENT, { ...status([]), settled: false, apiReady: false, problem: UNREADABLE }];
    const waiting = wait(await begin());
    expect(await failure(waiting, 5.5)).toBeUndefined();
    expect(await failure(waiting, 1)).toContain("access denied");
  });

  it("gives up after 20 minutes per control plane if there's no progress and no problem", async () => {
    const watch = await begin();
    answers = [LEARNING];
    const start = Date.now();
    expect(await failure(wait(watch), 61)).toMatch(
      /^waited 60 minutes for the cluster, and timed out\. Last control plane status: a voting, b not voting in etcd yet, c voting;/,
    );
    expect(Date.now() - start).toBeGreaterThanOrEqual(60 * MINUTES);
  });

  it("stops at once when the engine does", async () => {
    const watch = await begin();
    const ended = Object.assign(new Error(), { code: 14 });
    answers = [ended];
    expect(await failure(wait(watch), 0.1)).toContain("Resource monitor is terminating");
  });
});

describe("when the stored keys change during the run", () => {
  const [before, after] = [{ "certs.os.key": "1" }, { "certs.os.key": "2" }];
  const endTurn = async (now: Partial<ClusterStatus>) => {
    answers = [{ ...HEALTHY, keys: before }];
    const watch = await begin();
    answers = [{ ...HEALTHY, ...now }];
    return await failure(Promise.resolve(watch.turnAfter("a", new TestResource("a"), new TestResource("f"))), 0.1);
  };

  it("the next turn doesn't begin, because it would store the revoked CA", async () => {
    expect(await endTurn({ keys: after })).toContain("certs.os.key");
  });

  it("it begins if the run's own stage has changed them", async () => {
    expect(await endTurn({ keys: after, rotation: { stored: "1-issue" } })).toBeUndefined();
  });
});
