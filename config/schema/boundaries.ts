/** Defines the values of the permissions boundaries in a stack file, and their defaults. */
import { z } from "zod";
import { getShortName } from "../short-name";
import { withCustomValidation } from "./key-declaration";
import { getArnPartition } from "./regions";
import { createArnSchema } from "./value-schema";

/** The value that turns a boundary off. */
export const NO_BOUNDARY = "none";

export const boundaryArnSchema = createArnSchema(
  "iam:",
  "\\d{12}:policy/[\\w+=,.@/-]{1,128}",
  "a managed IAM policy of the account",
);

export const boundaryOrNoneSchema = withCustomValidation(z.string(), (value) =>
  value === NO_BOUNDARY || boundaryArnSchema.safeParse(value).success
    ? undefined
    : {
        wrong: `must be the ARN of a managed IAM policy of the account, or ${NO_BOUNDARY}`,
        fix: "copy the ARN from the console, or remove the key for the boundary that bootstrap creates",
      },
);

/** The keys of `account` that have a default boundary, each with the end of that policy's name. */
const POLICY_NAME_SUFFIXES = { permissionsBoundaryArn: "boundary", podBoundaryArn: "pod-boundary" } as const;

export type BoundaryKey = keyof typeof POLICY_NAME_SUFFIXES;
export const BOUNDARY_KEYS = Object.keys(POLICY_NAME_SUFFIXES) as readonly BoundaryKey[];

/** The keys of the section `account` that decide the boundaries. */
type Account = { readonly id: string; readonly region: string } & {
  readonly [Key in BoundaryKey]?: string | undefined;
};

/** Returns the ARN of the boundary that `bootstrap` creates for a key. */
export function getDefaultBoundaryArn(key: BoundaryKey, { id, region }: Account, environment: string): string {
  const name = `palisade-${getShortName(environment)}-${POLICY_NAME_SUFFIXES[key]}`;
  return `arn:${getArnPartition(region)}:iam::${id}:policy/${name}`;
}

/**
 * Returns the ARN of the boundary that a key of the stack file selects, or undefined for `none`. The schema can't apply
 * this default, because it doesn't know the environment's name.
 */
export function resolveBoundaryArn(key: BoundaryKey, account: Account, environment: string): string | undefined {
  const written = account[key];
  return written === NO_BOUNDARY ? undefined : (written ?? getDefaultBoundaryArn(key, account, environment));
}
