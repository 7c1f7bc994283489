/** Lists the finders that resolve an object's references against what the stack provides. */
import type { NeedFinder } from "../need";
import { findEksRoleAnnotations, findMissingAccounts } from "./accounts";
import { findMissingClasses } from "./classes";
import { findBlockedDisruptions } from "./disruptions";
import { findClosedEntrances } from "./exposure";
import { findMissingKinds } from "./kinds";
import { findPodsWithoutNode } from "./pools";
import { findMissingBackends } from "./routes";

export const REFERENCE_FINDERS: readonly NeedFinder[] = [
  findMissingKinds,
  findMissingClasses,
  findMissingAccounts,
  findEksRoleAnnotations,
  findPodsWithoutNode,
  findClosedEntrances,
  findMissingBackends,
  findBlockedDisruptions,
];
