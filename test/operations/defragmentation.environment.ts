/** Runs the decision once a minute for days, on a model of the members' database files. Sizes are in percent of the quota. */
import { decideHealing } from "../../operations/reconcile/healing-decision";
import type { HealingRecord } from "../../operations/reconcile/healing-record";
import { createObservation } from "../support/operations/observations";

const DAY = 24 * 60;

class Etcd {
  readonly records: HealingRecord[] = [];
  isFull = false;
  #minute = 0;
  readonly #sizes: number[];

  constructor(members: number) {
    this.#sizes = Array(members).fill(0);
  }

  /** Returns the number of defragmentations. */
  run(minutes: number, getData: (minute: number) => number): number {
    const first = this.records.length;
    for (const end = this.#minute + minutes; this.#minute < end; this.#minute++) {
      const data = getData(this.#minute);
      const seen = createObservation(this.#sizes.map(() => "voter").join(" "), { now: this.#now });
      this.isFull ||= data >= 100;
      for (const [index, { etcd }] of seen.nodes.entries()) {
        const dbSize = Math.max(this.#sizes[index] ?? 0, data);
        this.#sizes[index] = dbSize;
        const errors = this.isFull ? ["NOSPACE"] : [];
        Object.assign(etcd ?? {}, { dbSize, dbSizeInUse: this.isFull ? dbSize : data, errors });
      }
      const decision = decideHealing(seen, this.#journal, 100);
      if (!("node" in decision)) continue;
      const record = { at: seen.now, do: decision.do, instance: decision.node.instance?.id };
      this.records.push(record);
      if (decision.do === "disarm") this.isFull = false;
      if (decision.do !== "defragment") continue;
      this.#sizes[seen.nodes.indexOf(decision.node)] = data;
      this.records.push({ ...record, do: "recovered" });
    }
    return this.records.slice(first).filter((record) => record.do === "defragment").length;
  }

  decideForStoppedNode(): string {
    const nodes = this.#sizes.map((_, index) => (index === 1 ? "stopped" : "voter"));
    return decideHealing(createObservation(nodes.join(" "), { now: this.#now }), this.#journal, 100).do;
  }

  get #now(): Date {
    return new Date((DAY + this.#minute) * 60_000);
  }

  /** Yesterday and today, as the function reads it. */
  get #journal(): readonly HealingRecord[] {
    return this.records.filter(({ at }) => at.getTime() >= Math.floor(this.#minute / DAY) * DAY * 60_000);
  }
}

describe.each([3, 5])("with %i members", (members) => {
  test("data that swings between compactions costs each member one defragmentation a day", () => {
    const etcd = new Etcd(members);
    expect(etcd.run(2 * DAY, (minute) => 25 + 5 * (minute % 5))).toBe(2 * members);
    expect(etcd.decideForStoppedNode()).toBe("down");
  });

  test("a full etcd that does not shrink is defragmented once, however long it stays full", () => {
    const etcd = new Etcd(members);
    expect(etcd.run(4 * DAY, () => 100)).toBe(members);
    expect(etcd.decideForStoppedNode()).toBe("down");
  });

  test("a new alarm does not wait for the next day", () => {
    const etcd = new Etcd(members);
    for (let round = 0; round < 2; round++) {
      expect(etcd.run(15, (minute) => (minute % 15 === 0 ? 100 : 20))).toBe(members);
      expect(etcd.isFull).toBe(false);
    }
  });

  test("alarms that an operator disarms again and again reach a limit that does not apply to restarts", () => {
    const etcd = new Etcd(members);
    let count = 0;
    for (let round = 0; round < 60; round++) {
      count += etcd.run(10, () => 100);
      etcd.isFull = false;
      count += etcd.run(1, () => 99);
    }
    expect(count).toBe(4 * members);
    expect(etcd.decideForStoppedNode()).toBe("down");
  });
});
