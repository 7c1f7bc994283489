/** The tables that the `refresh` command can update, each with the file that contains it. */
export const REFRESHABLE_TABLE_FILES = {
  families: "config/schema/instance-families.ts",
  regions: "config/schema/regions.ts",
  kubernetes: "config/schema/releases.ts",
  prices: "model/aws/prices.ts",
} as const;

export type RefreshableTableName = keyof typeof REFRESHABLE_TABLE_FILES;

/** The result of updating a table. */
export interface TableRefreshResult {
  /** The new source code of the table's file. */
  readonly text: string;
  /** Notes for the developer on what changed, or on what is left to do by hand. */
  readonly notes: readonly string[];
}
