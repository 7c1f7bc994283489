/** Runs a drill: a client writes while a scenario breaks the cluster and follows a runbook. */
import { setTimeout as sleep } from "node:timers/promises";
import { ExitCode } from "../../cli/exit";
import { cleanUpOnSignal } from "../../cli/run-command";
import { WIDTH, wrapped } from "../../cli/terminal";
import { type LogEntry, lineOf } from "../../operations/log";
import { messageOf } from "../../operations/step-error";
import { build } from "../lab";
import { until } from "../lab/until";
import { ApiClient } from "../life/nodes/api-client";
import { Writer } from "../life/nodes/writer";
import { findCommand } from "./runbook";
import { type Settings, Site } from "./site";

/** The exports of a file in drills/. */
export interface Scenario {
  readonly settings?: Settings;
  run(drill: Drill): Promise<void>;
}

export interface FollowOptions {
  /** The exit code that the runbook predicts. Default: 0. */
  readonly code?: number;
  /** Values that the runbook tells its reader to fill in, such as `{ "--node a": "--node b" }`. */
  readonly fill?: Readonly<Record<string, string>>;
  /** Output lines to show in the timeline. */
  readonly show?: RegExp;
}

export async function runDrill(name: string, scenario: Scenario): Promise<number> {
  build("lab");
  process.stderr.write("Starting the cluster, which takes about two minutes ...\n");
  const site = await Site.start(`drill-${name}`, scenario.settings);
  cleanUpOnSignal(() => site.stop());
  try {
    await site.form();
    await waitForNodes(site);
    const { lab, planned } = site.cluster;
    return await new Drill(site, await ApiClient.signedBy(site.secrets.certs.k8s, lab, planned.network)).run(scenario);
  } finally {
    await site.stop();
  }
}

/** A node's condition comes back with a backup, so only a lease that is renewed shows a living kubelet. */
async function waitForNodes({ cluster, instances }: Site): Promise<void> {
  const since = Date.now();
  const list = async (kind: string, path: string) =>
    (
      await cluster.kubectl(["get", kind, "--namespace=kube-node-lease", `--output=jsonpath={.items[*].${path}}`])
    ).stdout.split(" ");
  const areReady = async () =>
    (await list("leases", "spec.renewTime")).filter((time) => Date.parse(time) > since).length === instances.size &&
    (await list("nodes", 'status.conditions[?(@.type=="Ready")].status')).filter((one) => one === "True").length >=
      instances.size;
  if (!(await until(areReady, 300, 2))) throw new Error("not every node became Ready");
}

export class Drill {
  readonly site: Site;
  readonly writer: Writer;
  /** Two readings of `writer.count`. The runbook says that the writes between them may be lost. */
  mayLose: readonly [from: number, to: number] = [0, 0];
  readonly #start = Date.now();
  #steps = 0;

  constructor(site: Site, api: ApiClient) {
    this.site = site;
    this.writer = new Writer(api, (text) => this.say("client", text));
  }

  async run(scenario: Scenario): Promise<number> {
    this.say("client", "writes to the Kubernetes API, up to five times a second");
    try {
      await this.pause();
      await scenario.run(this);
      await waitForNodes(this.site);
      this.say("cluster", "every running node is Ready");
      const { count } = this.writer;
      if (!(await until(async () => this.writer.count > count, 60))) throw new Error("the final write failed");
      this.say("client", "the final write succeeded");
    } catch (error) {
      this.say("FAILED", messageOf(error));
      return ExitCode.failed;
    } finally {
      await this.writer.stop();
    }
    return await this.#report();
  }

  /** Runs the runbook's first command that contains `text`, and returns its output. Several share one shell. */
  async follow(runbook: string, text: string | readonly string[], options: FollowOptions = {}): Promise<string> {
    const commands = [text].flat().map((one) =>
      Object.entries(options.fill ?? {})
        .reduce((command, [from, to]) => command.replaceAll(from, to), findCommand(runbook, one))
        .replaceAll(/\bprod(?=\d?\b)/g, "drill"),
    );
    for (const command of commands) this.step(command);
    const { code, output } = await this.site.shell(commands.join("\n"), (line) => {
      if (options.show?.test(line)) this.say("output", line.trim());
    });
    if (code === (options.code ?? 0)) return output;
    process.stderr.write(output);
    throw new Error(`the command exited with ${code}`);
  }

  /** Invokes reconcile, as its schedule does, until every etcd member votes. */
  async waitForEtcd(): Promise<void> {
    await this.site.reconcile(undefined, this.log);
    this.say("cluster", "every etcd member votes");
  }

  /** Lets the client write. */
  async pause(seconds = 5): Promise<void> {
    await sleep(seconds * 1000);
  }

  /** Adds the completed steps in a function's log to the timeline. */
  readonly log = (line: string): void => {
    const entry = JSON.parse(line) as LogEntry;
    if (entry.what === "done") this.say("function", lineOf(entry));
  };

  /** Records a manual step. */
  step(text: string): void {
    this.#steps++;
    this.say("person", text);
  }

  say(who: string, text: string): void {
    const lead = `${String(Math.round((Date.now() - this.#start) / 1000)).padStart(4)} s  ${who.padEnd(10)}`;
    process.stdout.write(`${lead}${wrapped(text, WIDTH - lead.length).join(`\n${" ".repeat(lead.length)}`)}\n`);
  }

  async #report(): Promise<number> {
    const { writer } = this;
    const [from, to] = this.mayLose;
    const lost = [...(await writer.findings(0, from)), ...(await writer.findings(to))];
    const rows = {
      "Acknowledged writes": writer.count,
      Lost: (await writer.findings()).length,
      "Longest wait of the client": `${(writer.longestGap / 1000).toFixed(1)} s`,
      "Manual steps": this.#steps,
    };
    process.stdout.write(`\n${[...Object.entries(rows).map((row) => row.join(": ")), ...lost].join("\n")}\n`);
    return lost.length === 0 ? ExitCode.passed : ExitCode.failed;
  }
}
