/** An entry of the healing journal: a repair or a pause. */

export interface HealingRecord {
  readonly at: Date;
  /** A HealingEvent, or an event of another release, which has no effect. */
  readonly do: string;
  readonly instance?: string | undefined;
  readonly reason?: string | undefined;
  /** The length of a pause. */
  readonly minutes?: number | undefined;
}
