/** The tables that the `refresh` command can update, each with the file that contains it. */
export const TABLES = {
  families: "config/schema/instance-families.ts",
  regions: "config/schema/regions.ts",
  kubernetes: "config/schema/releases.ts",
  prices: "model/aws/prices.ts",
} as const;

export type Table = keyof typeof TABLES;

/** The result of updating a table. */
export interface Refreshed {
  /** The new source code of the table's file. */
  readonly text: string;
  /** Notes for the developer on what changed, or on what is left to do by hand. */
  readonly notes: readonly string[];
}
