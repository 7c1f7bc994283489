/** For every AWS resource type in the program: how to find what an interrupted creation left behind. */
import { ACCOUNT_LOOKUPS } from "./account-lookups";
import type { Lookup } from "./lookup-command";
import { MACHINE_LOOKUPS } from "./machine-lookups";
import { NETWORK_LOOKUPS } from "./network-lookups";
import { STORAGE_LOOKUPS } from "./storage-lookups";

export type { Lookup } from "./lookup-command";

/**
 * By Pulumi's type token. Other types leave nothing behind: tls and random values exist only in the state, and components and providers aren't real resources.
 * Import ids are those in the "Import" sections of @pulumi/aws 7.48.
 */
export const LOOKUPS: Readonly<Record<string, Lookup>> = {
  ...NETWORK_LOOKUPS,
  ...MACHINE_LOOKUPS,
  ...STORAGE_LOOKUPS,
  ...ACCOUNT_LOOKUPS,
};
