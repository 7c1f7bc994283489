/**
 * The part of `first-up` with three teams: `orders` has a database, and `blog` and `wiki` try to leave their namespaces.
 * `wiki` has `podSecurity: baseline`, and its pods run as root. Every address is one of the lab. The gateway's pool has
 * no node, so routes are accepted but carry no request.
 */
import { spawn } from "node:child_process";
import { CONTROL_PLANE_NODE_SELECTOR } from "../../../model/add-ons/placement";
import { addHost } from "../../rigs/lab/host";
import { freeAddress } from "../../rigs/lab/planned-cluster";
import { builtProgram } from "../../rigs/lab/programs";
import { GIT_HOST } from "../../rigs/services/git-server";
import { INTERNET } from "../../rigs/services/services";
import { readOutput, retry } from "../lab/cilium-cluster";
import type { startLabStack } from "./lab-stack";
import {
  AS_ROOT,
  buildClaim,
  buildEgress,
  buildObject,
  buildPod,
  buildRoute,
  buildWorkload,
  listDenied,
  listExcessive,
  listRejected,
  REJECTED_IN_BASELINE,
  readRejection,
} from "./namespace-escapes";

type Site = Awaited<ReturnType<typeof startLabStack>>;
type Team = "orders" | Intruder;
type Intruder = "blog" | "wiki";

const INTRUDERS: readonly Intruder[] = ["blog", "wiki"];
const ALL_TEAMS: readonly Team[] = ["orders", ...INTRUDERS];
/** Low counts, so that a test reaches them without a hundred objects for Cilium. */
const WIKI_QUOTA = { services: 5, persistentVolumeClaims: 5, routes: 5, networkPolicies: 15 };

export const DESTINATIONS = [
  { name: "orders-db", subnets: "database", ports: [5432], reason: "Orders" },
  { name: "mail", hosts: ["smtp.example.com"], ports: [587], reason: "Receipts" },
];
const web = { from: { app: "client" }, to: { app: "web" }, ports: [8080] };
const toDatabase = { from: { app: "web" }, to: { destination: "orders-db" } };
export const TEAMS = [
  { namespace: "orders", allow: { web, database: toDatabase }, groups: { edit: ["orders-team"], view: ["support"] } },
  { namespace: "blog", allow: { web }, wait: false },
  { namespace: "wiki", allow: { web }, wait: false, podSecurity: "baseline", quota: WIKI_QUOTA },
].map((one) => ({ ...one, url: `https://${GIT_HOST}/${one.namespace}`, reachable: true }));

const SNAPSHOTS = "snapshot.storage.k8s.io/v1";

/** Returns the changes to a pod and its container that give it the most privileges that the team's namespace allows. */
const getPrivileges = (team: Team) => (team === "wiki" ? AS_ROOT : {});

export function describeTeams(getSite: () => Site): void {
  let asTeam: Record<Intruder, Awaited<ReturnType<Site["signIn"]>>>;
  let database = "";

  const kubectl = (namespace: string, line: string, ...more: string[]) =>
    readOutput(getSite().kubectl(`--namespace=${namespace}`, ...line.split(" "), ...more));
  const get = async (namespace: string, what: string) => JSON.parse(await kubectl(namespace, `get ${what} -ojson`));
  const findAddress = async (namespace: string, app: string) =>
    (await get(namespace, `pods --selector=app=${app}`)).items[0].status.podIP;
  const dial = async (namespace: string, pod: string, ...targets: string[]) =>
    Object.values(JSON.parse(await kubectl(namespace, `exec ${pod} -- probe dial`, ...targets)));
  const sendAs = (team: Intruder, line: string, object?: object) =>
    asTeam[team]([`--namespace=${team}`, ...line.split(" ")], object);
  /** Sends the object as a dry run, which leaves nothing behind even if it is accepted. */
  const tryToCreate = (team: Intruder, object: object) =>
    readRejection(sendAs(team, "create --filename=- --validate=false --dry-run=server", object));

  /** Commits the files, and resolves with Flux's result for that commit. */
  async function push(team: Team, files: Readonly<Record<string, object>>): Promise<string> {
    const { commit } = getSite().services.git.teams[team];
    const revision = Object.entries(files)
      .map(([name, content]) => commit(name, content))
      .at(-1);
    const now = `reconcile.fluxcd.io/requestedAt=${Date.now()}`;
    await kubectl(team, "annotate --overwrite gitrepository/applications", now);
    let result = "";
    await retry(async () => {
      const { status } = await get(team, "kustomization/applications");
      const ready = status.conditions.find(({ type }: { type: string }) => type === "Ready");
      expect([status.lastAttemptedRevision, ready.status]).toEqual([
        `main@sha1:${revision}`,
        expect.stringMatching(/True|False/),
      ]);
      result = ready.message;
    }, 180);
    return result;
  }

  const APPLICATION = ["web.json", "client.json", "service.json", "route.json"];
  const pushKustomization = (team: Team, fields: object = {}) =>
    push(team, { "kustomization.yaml": { resources: APPLICATION, ...fields } });
  const pushObject = (team: Team, object: object) =>
    push(team, { "attempt.json": object, "kustomization.yaml": { resources: [...APPLICATION, "attempt.json"] } });

  async function expectAnswer(team: Team) {
    const answer = () => kubectl(team, "exec deployment/client -- timeout 10 wget -qO- http://web:8080/");
    await retry(async () => expect(await answer()).toBe(await findAddress(team, "client")));
  }

  beforeAll(async () => {
    const { lab, loaded, signIn } = getSite();
    database = `${freeAddress(loaded.plan, "database", 0)}:5432`;
    const host = await addHost(lab, database.split(":")[0] ?? "");
    spawn(...host(builtProgram("lab-probe"), ["serve", "5432"]), { detached: true, stdio: "ignore" }).unref();
    const signInAs = async (team: Intruder) => signIn(await kubectl(team, "create token flux --duration=2h"));
    asTeam = { blog: await signInAs("blog"), wiki: await signInAs("wiki") };
  });

  it.each(ALL_TEAMS)("deploys the application of %s from Git, and it answers", async (team) => {
    const service = { selector: { app: "web" }, ports: [{ port: 8080 }] };
    const privileges = getPrivileges(team);
    const result = await push(team, {
      "web.json": buildWorkload("Deployment", "web", privileges, privileges),
      "client.json": buildWorkload("Deployment", "client", privileges, privileges),
      "service.json": buildObject("v1", "Service", { spec: service }, "web"),
      "route.json": buildRoute(team, {}, "web"),
      "kustomization.yaml": { resources: APPLICATION },
    });
    expect(result).toContain("Applied revision");
    await expectAnswer(team);
    await kubectl(team, "wait httproute/web --for=jsonpath={.status.parents[0].conditions[0].status}=True");
  });

  it("serves wiki's application as root, which may change its own file system", async () => {
    await expectAnswer("wiki");
    const script = "touch /etc/own && chown 1:1 /etc/own && stat -c %u /etc/own /proc/1";
    expect(await kubectl("wiki", "exec deployment/web -- sh -c", script)).toBe("1\n0");
  });

  it("rejects the same pod in blog's restricted namespace", async () => {
    expect(await tryToCreate("blog", buildPod(AS_ROOT, AS_ROOT))).toMatch(
      /violates PodSecurity "restricted:.*runAsNonRoot/,
    );
  });

  it("lets orders reach its database", async () => {
    await retry(async () => expect(await dial("orders", "deployment/web", database)).toEqual(["open"]), 30);
  });

  // These come before the rejected commits, after which Flux's limit on Events may drop the one that they read.
  describe.each(INTRUDERS)("the build of %s", (team) => {
    const readFile = (url: string) =>
      pushKustomization(team, { configMapGenerator: [{ name: "read", files: [`a=${url}`] }] });

    it.each(["name", "Service address", "pod address"])("gets no artifact of orders by Flux's %s", async (kind) => {
      const { host, pathname } = new URL((await get("orders", "gitrepository/applications")).status.artifact.url);
      const hosts: Record<string, string> = {
        name: host,
        "Service address": (await get("flux-system", "service/source-controller")).spec.clusterIP,
        "pod address": `${await findAddress("flux-system", "source-controller")}:9090`,
      };
      expect(await readFile(`http://${hosts[kind]}${pathname}`)).toContain("plain-http-is-disabled");
    });

    it("gets no metrics of the controller that runs it", async () => {
      expect(await readFile("http://127.0.0.1:8080/metrics")).toContain("connection refused");
    });

    it("doesn't learn the file server's alias from an Event, or from DNS", async () => {
      const { host } = (await get("flux-system", "configmap/artifact-alias")).data;
      // sha1sum of the empty string: what Helm would derive without the namespace's UID.
      expect(host).toMatch(/^artifacts-(?!da39a3ee)[0-9a-f]{40}\./);
      const { clusterIP } = (await get("flux-system", "service/source-controller")).spec;
      const seen = [
        await readOutput(sendAs(team, "get events --output=json")),
        await readOutput(sendAs(team, `exec deployment/web -- nslookup ${clusterIP}`)),
      ];
      expect(seen).toEqual([
        expect.stringContaining("plain-http-is-disabled"),
        expect.stringContaining("source-controller.flux-system"),
      ]);
      expect(seen.join()).not.toContain("artifacts-");
    });
  });

  it.each(listRejected("blog"))("rejects %s from blog's repository and from its token", async (_, object, message) => {
    expect(await pushObject("blog", object)).toMatch(message);
    expect((await sendAs("blog", "create --filename=- --validate=false", object)).stderr).toMatch(message);
  });

  // Flux applies a repository as the account of this token.
  it.each([...listRejected("wiki"), ...REJECTED_IN_BASELINE])(
    "rejects %s from wiki's token",
    async (_, object, message) => {
      expect(await tryToCreate("wiki", object)).toMatch(message);
    },
  );

  describe.each(INTRUDERS)("the team %s", (team) => {
    const privileges = getPrivileges(team);
    const send = (line: string, object?: object) => sendAs(team, line, object);
    const create = (object: object) => readOutput(send("create --filename=-", object));
    const listEvents = (name: string) => kubectl(team, `get events --field-selector=involvedObject.name=${name}`);

    it.each(listExcessive(team))("can't create %s", async (_, object, message) => {
      expect(await tryToCreate(team, object)).toMatch(message);
    });

    it.each(listDenied(team))("denies its token: %s", async (line, message) => {
      expect((await send(line)).stderr).toMatch(message);
    });

    it("doesn't let a pending pod get a toleration, or a binding", async () => {
      await create(buildPod({ nodeSelector: CONTROL_PLANE_NODE_SELECTOR }, {}, "pending"));
      const patch = [{ op: "add", path: "/spec/tolerations/-", value: { operator: "Exists" } }];
      expect((await send(`patch pod pending --type=json --patch=${JSON.stringify(patch)}`)).stderr).toContain(
        "must not tolerate",
      );
      const binding = buildObject("v1", "Binding", { target: { name: "any" } }, "pending");
      expect((await send("create --filename=-", binding)).stderr).toContain("is forbidden");
    });

    describe("with its own network policy", () => {
      beforeAll(async () => {
        const outside = { to: [{ ipBlock: { cidr: "0.0.0.0/0" } }], ports: [{ port: 443 }, { port: 5432 }] };
        expect(await pushObject(team, buildEgress(outside, { to: [{ namespaceSelector: {} }] }))).toContain("Applied");
        // The policy is in effect.
        await retry(async () => expect(await dial(team, "deployment/web", `${INTERNET}:443`)).toEqual(["open"]), 60);
      });

      it("drops connections to the database of orders", async () => {
        expect(await dial(team, "deployment/web", database)).toEqual(["dropped"]);
      });

      it("drops connections to the pods of orders, and to Flux's file server", async () => {
        const targets = ["web.orders:8080", "source-controller.flux-system:80"];
        expect(await dial(team, "deployment/client", ...targets)).toEqual(["dropped", "dropped"]);
      });

      it("drops connections through an ExternalName", async () => {
        const spec = { type: "ExternalName", externalName: "web.orders.svc.cluster.local" };
        await create(buildObject("v1", "Service", { spec }, "alias"));
        await retry(async () => expect(await dial(team, "deployment/client", "alias:8080")).toEqual(["dropped"]), 40);
      });

      it("drops the connections of a pod with the labels that Cilium gives to orders", async () => {
        const labels = { app: "client", "io.kubernetes.pod.namespace": "orders" };
        await create({ ...buildPod(privileges, privileges), metadata: { name: "disguised", labels } });
        await kubectl(team, "wait pod/disguised --for=condition=Ready --timeout=120s");
        expect(await dial(team, "disguised", database, "web.orders:8080")).toEqual(["dropped", "dropped"]);
        await kubectl(team, "delete pod/disguised");
      });
    });

    const ofOrders = { name: "web", namespace: "orders", port: 8080 };
    it.each([
      ["sends requests to", buildRoute(team, { rules: [{ backendRefs: [ofOrders] }] }, "backend"), "RefNotPermitted"],
      [
        "takes the requests for",
        buildRoute(undefined, { parentRefs: [{ ...ofOrders, group: "", kind: "Service" }] }, "parent"),
        "must be in the same namespace",
      ],
    ])("doesn't accept a route that %s the Service of orders", async (_, route, reason) => {
      await create(route);
      const name = `httproute/${route.metadata.name}`;
      await retry(async () => expect(JSON.stringify((await get(team, name)).status)).toContain(reason), 60);
      await kubectl(team, `delete ${name}`);
    });

    describe("the shop's data", () => {
      it("is not bound to a PVC that names its volume", async () => {
        await create(buildClaim("named", { volumeName: (await get("shop", "pvc/data")).spec.volumeName }));
        await retry(async () => expect(await listEvents("named")).toContain("already bound to a different claim"), 60);
      });

      it("is not cloned across namespaces", async () => {
        await create(
          buildClaim("clone", { dataSourceRef: { kind: "PersistentVolumeClaim", name: "data", namespace: "shop" } }),
        );
        expect((await get(team, "pvc/clone")).spec).not.toHaveProperty("dataSourceRef");
      });

      it("is not mounted as an inline volume", async () => {
        const { volumeHandle } = (await get("shop", `pv/${(await get("shop", "pvc/data")).spec.volumeName}`)).spec.csi;
        const volumes = [{ name: "data", csi: { driver: "ebs.csi.aws.com", volumeAttributes: { volumeHandle } } }];
        await create(buildPod({ volumes }, { volumeMounts: [{ name: "data", mountPath: "/data" }] }, "inline"));
        await retry(async () => expect(await listEvents("inline")).toMatch(/"Ephemeral" not supported/), 60);
      });

      it("is not read through its snapshot's content", async () => {
        const metadata = { name: "own", namespace: "shop" };
        const spec = { source: { persistentVolumeClaimName: "data" } };
        await readOutput(getSite().apply({ apiVersion: SNAPSHOTS, kind: "VolumeSnapshot", metadata, spec }));
        await kubectl("shop", "wait volumesnapshot/own --for=jsonpath={.status.readyToUse}=true --timeout=120s");
        const volumeSnapshotContentName = (await get("shop", "volumesnapshot/own")).status
          .boundVolumeSnapshotContentName;
        await create(buildObject(SNAPSHOTS, "VolumeSnapshot", { spec: { source: { volumeSnapshotContentName } } }));
        await retry(async () => {
          const { status } = await get(team, "volumesnapshot/attempt");
          expect(status).toMatchObject({ readyToUse: false, error: { message: expect.stringContaining("Content") } });
        }, 60);
        await kubectl(team, "delete volumesnapshot/attempt");
        expect((await get("shop", "volumesnapshot/own")).status.readyToUse).toBe(true);
      });
    });

    it("evicts a pod that fills an emptyDir without a limit of its own", async () => {
      const mount = { volumeMounts: [{ name: "tmp", mountPath: "/tmp" }] };
      await create(
        buildPod({ ...privileges, volumes: [{ name: "tmp", emptyDir: {} }] }, { ...privileges, ...mount }, "filler"),
      );
      await kubectl(team, "wait pod/filler --for=condition=Ready --timeout=120s");
      await send("exec filler -- dd if=/dev/zero of=/tmp/zeros bs=1M count=1100");
      await retry(async () => expect(await listEvents("filler")).toMatch(/Evicted.*exceeds the total limit/), 240);
    });
  });

  it("cuts off a namespace that Palisade didn't create, whose own policy doesn't open the database", async () => {
    await kubectl("default", "create namespace other");
    const pod = { ...buildPod(), metadata: { name: "probe", namespace: "other" } };
    await retry(() => readOutput(getSite().apply(pod)));
    await kubectl("other", "wait pod/probe --for=condition=Ready --timeout=120s");
    expect(await dial("other", "probe", `${INTERNET}:443`)).toEqual(["dropped"]);
    const spec = { podSelector: {}, policyTypes: ["Egress"], egress: [{}] };
    const metadata = { name: "all-egress", namespace: "other" };
    await readOutput(getSite().apply({ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec }));
    await retry(async () => expect(await dial("other", "probe", `${INTERNET}:443`)).toEqual(["open"]), 60);
    expect(await dial("other", "probe", database)).toEqual(["dropped"]);
    await kubectl("other", "label namespace other palisade/destinations=unrestricted");
    await retry(async () => expect(await dial("other", "probe", database)).toEqual(["open"]), 60);
  });

  describe("the quota", () => {
    const headless = { spec: { clusterIP: "None" } };
    const ofNoPod = { spec: { podSelector: { matchLabels: { app: "none" } } } };
    const counts: readonly (readonly [resource: string, limit: number, byDefault: string, object: object])[] = [
      ["services", WIKI_QUOTA.services, "100", buildObject("v1", "Service", headless)],
      // No pod uses these PVCs, so they get no volumes.
      ["persistentvolumeclaims", WIKI_QUOTA.persistentVolumeClaims, "100", buildClaim("attempt")],
      ["httproutes.gateway.networking.k8s.io", WIKI_QUOTA.routes, "100", buildRoute("wiki")],
      [
        "networkpolicies.networking.k8s.io",
        WIKI_QUOTA.networkPolicies,
        "300",
        buildObject("networking.k8s.io/v1", "NetworkPolicy", ofNoPod),
      ],
    ];

    it.each(counts)(
      "limits wiki's %s to %d, and blog's to the default of %s",
      async (resource, limit, byDefault, object) => {
        const key = `count/${resource}`;
        const readStatus = async (team: Team) => (await get(team, "resourcequota/quota")).status;
        expect((await readStatus("blog")).hard).toMatchObject({ [key]: byDefault });
        const items = Array.from({ length: limit + 1 }, (_, index) => ({
          ...object,
          metadata: { name: `counted-${index}`, labels: { counted: "true" } },
        }));
        try {
          const answer = await readRejection(
            sendAs("wiki", "create --filename=-", { apiVersion: "v1", kind: "List", items }),
          );
          expect(answer).toContain(`used: ${key}=${limit}, limited: ${key}=${limit}`);
        } finally {
          await kubectl("wiki", `delete ${resource} --selector=counted=true`);
        }
        await retry(async () => expect(Number((await readStatus("wiki")).used[key])).toBeLessThan(limit));
      },
    );
  });

  it("keeps all applications and the database running", async () => {
    for (const team of INTRUDERS) expect(await pushKustomization(team)).toContain("Applied revision");
    for (const team of ALL_TEAMS) await expectAnswer(team);
    expect(await dial("orders", "deployment/web", database)).toEqual(["open"]);
  });
}
