/** What the shop needs in the lab: images under the names in its stack file, and PostgreSQL in the place of RDS. */
import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { StackExport } from "../../../cli/offline/deployment";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";
import { copyExampleProject, linkCheckoutAsPackage, PALISADE_NODE_ARGS } from "../../../dev/example-project";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { addBusyBox, findLibraries } from "../../rigs/lab/add-on-images";
import { capture } from "../../rigs/lab/capture";
import { type Image, writeArchive } from "../../rigs/lab/images";
import type { Lab } from "../../rigs/lab/lab";
import { readableByAll } from "../../rigs/lab/node-files";
import { builtProgram, LAB_FOLDER, unpackPackages } from "../../rigs/lab/programs";
import { readOutput } from "./cilium-cluster";

const PACKAGES = ["postgresql-15", "postgresql-client-15", "libpq5"];
const PROMETHEUS = "2.34.0";
const POSTGRES = "usr/lib/postgresql/15/bin";
const LIBRARIES = "usr/lib/x86_64-linux-gnu";

/** An example's stack file, and what its program adds to the cluster, as its preview records it. */
export function recordExample(name: string): {
  readonly stackFile: StackFile;
  readonly objects: readonly KubernetesObject[];
} {
  const project = copyExampleProject(name);
  try {
    return { stackFile: readStackFile(project, "staging"), objects: recordProgram(project, "staging") };
  } finally {
    rmSync(project, { recursive: true });
  }
}

/** Returns what the program of `init --example` adds to the cluster. */
export function recordHello(): readonly KubernetesObject[] {
  const project = realpathSync(mkdtempSync(join(tmpdir(), "palisade-hello-")));
  try {
    linkCheckoutAsPackage(project);
    writeFileSync(join(project, "package.json"), "{}");
    const init = "init dev --account 123456789012 --region eu-west-1 --offline --example".split(" ");
    const env = { ...process.env, INIT_CWD: project };
    execFileSync(process.execPath, [...PALISADE_NODE_ARGS, ...init], { cwd: project, env });
    return recordProgram(project, "dev");
  } finally {
    rmSync(project, { recursive: true });
  }
}

/** Previews a project, and returns the objects that its program adds to the cluster, with the Namespaces first. */
export function recordProgram(project: string, environment: string): readonly KubernetesObject[] {
  execFileSync(process.execPath, [...PALISADE_NODE_ARGS, "preview", environment], { cwd: project });
  const state = JSON.parse(readFileSync(join(project, ".palisade", environment, "state.json"), "utf8")) as StackExport;
  return state.deployment.resources
    .filter(({ type, urn }) => type.startsWith("kubernetes:") && !urn.includes("palisade:index:Environment"))
    .map(({ inputs }) => inputs as unknown as KubernetesObject)
    .toSorted((a, b) => Number(b.kind === "Namespace") - Number(a.kind === "Namespace"));
}

/** From conda-forge, because Debian builds it without Kubernetes service discovery. */
function installPrometheus(): string {
  const prefix = join(LAB_FOLDER, "packages", `prometheus-${PROMETHEUS}`);
  const program = join(prefix, "bin", "prometheus");
  const flags = ["--quiet", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix", prefix];
  if (!existsSync(program)) execFileSync("micromamba", ["create", ...flags, `prometheus==${PROMETHEUS}`]);
  return program;
}

/** Prometheus, with the arguments of the official image. Any other name gets an HTTP server and psql. */
function describeImage(name: string): Image {
  const start = (command: string): Image["files"] => ({
    start: { text: `#!/bin/sh\nexec ${command}\n` },
    "usr/bin/probe": { from: builtProgram("lab-probe") },
  });
  if (name.includes("/prometheus@")) {
    const files = {
      ...start("prometheus --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/prometheus"),
      "usr/bin/prometheus": { from: installPrometheus() },
    };
    return { name, namespace: "k8s.io", files, complete: addBusyBox };
  }
  const packages = unpackPackages(PACKAGES);
  const psql = join(packages, POSTGRES, "psql");
  const libraries = [...findLibraries([psql], packages)].map(
    (from) => [join(LIBRARIES, basename(from)), { from }] as const,
  );
  const files = {
    ...start("probe serve 8080 9090"),
    ...Object.fromEntries(libraries),
    "usr/bin/psql": { from: psql },
    "lib64/ld-linux-x86-64.so.2": { from: "/lib64/ld-linux-x86-64.so.2" },
    lib: { link: "usr/lib" },
  };
  return { name, namespace: "k8s.io", files, complete: addBusyBox };
}

/** The lab has no registry, so the image goes straight into the node's containerd. */
export async function importImage(lab: Lab, node: string, name: string): Promise<void> {
  const scratch = mkdtempSync(join(lab.folder, "image-"));
  const archive = readableByAll(() => writeArchive(describeImage(name), scratch));
  const pid = readFileSync(join(lab.folder, "nodes", node, "pid"), "utf8").trim();
  const options = [`--address=/proc/${pid}/root/run/containerd/containerd.sock`, "--namespace=k8s.io"];
  await readOutput(lab.run(builtProgram("ctr"), [...options, "images", "import", archive], { timeout: 300_000 }));
  rmSync(scratch, { recursive: true });
}

/** Starts a server with the user `shop` on a host of the lab. It ends with the lab. */
export async function startPostgres(lab: Lab, host: Lab["inside"], password: string): Promise<void> {
  const programs = join(unpackPackages(PACKAGES), POSTGRES);
  const [data, passwordFile] = [join(lab.folder, "postgres"), join(lab.folder, "postgres-password")];
  writeFileSync(passwordFile, password, { mode: 0o600 });
  // PostgreSQL refuses to run as root.
  const asNobody = (program: string, ...args: readonly string[]): ReturnType<Lab["inside"]> =>
    host("unshare", ["--map-user=65534", "--map-group=65534", join(programs, program), "-D", data, ...args]);
  const login = ["--username=shop", `--pwfile=${passwordFile}`];
  await readOutput(capture(...asNobody("initdb", ...login, "--no-locale", "--no-sync"), { timeout: 300_000 }));
  writeFileSync(join(data, "pg_hba.conf"), "host all shop all scram-sha-256\n");
  spawn(...asNobody("postgres", "-h", "*", "-k", ""), { detached: true, stdio: "ignore" }).unref();
}
