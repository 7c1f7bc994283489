/**
 * Checks that no request of a drill raises alert-talos-api, with the alarm's own pattern and the files that the log
 * forwarder reads. Talos writes them every 15 seconds, so the last lines before a power cut or a new disk are missed.
 */
import { globSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { loadEnvironment } from "../../../cli/lib/environment";
import { getAlarmLinePattern } from "../../../model/monitoring/log-alarms";
import type { Site } from "./site";

const FLUSH_MILLISECONDS = 16_000;

export class TalosApiAlarm {
  readonly #site: Site;
  readonly #pattern: RegExp;
  readonly #lines = new Set<string>();

  constructor(site: Site) {
    const { config } = loadEnvironment({ environment: site.plan.environment, file: site.file("stack.yaml") });
    this.#site = site;
    this.#pattern = new RegExp(getAlarmLinePattern(config, "alert-talos-api"));
  }

  /** Keeps the lines that are on the nodes' disks now. */
  readLogs(): void {
    for (const file of globSync(this.#site.file("nodes/*/disk/var/log/apid.log*"))) {
      try {
        for (const line of readFileSync(file, "utf8").split("\n")) this.#lines.add(line);
      } catch (error) {
        // The disk is being replaced.
        if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      }
    }
  }

  /** Waits for the last lines, and returns the number of all lines. Throws if one of them raises the alarm. */
  async requireSilence(): Promise<number> {
    await sleep(FLUSH_MILLISECONDS);
    this.readLogs();
    const lines = [...this.#lines];
    if (!lines.some((line) => line.includes("MachineService/Bootstrap")))
      throw new Error(`the ${lines.length} lines of the nodes' apid.log have no Bootstrap call, so they prove nothing`);
    const raising = lines.filter((line) => this.#pattern.test(line));
    if (raising.length > 0) throw new Error(`these lines raise alert-talos-api:\n${raising.join("\n")}`);
    return lines.length;
  }
}
