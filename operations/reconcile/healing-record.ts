/** Defines the records of the journal that automatic healing keeps in S3. */

/** One record of the healing journal, which is a repair, an observation or a pause. */
export interface HealingRecord {
  readonly at: Date;
  /** The recorded event. It is a `HealingJournalRecordKind`, or an event of another release of Palisade, which has no effect. */
  readonly do: string;
  readonly instance?: string | undefined;
  readonly reason?: string | undefined;
  /** The length of the pause in minutes, if the record is a pause. */
  readonly minutes?: number | undefined;
}
