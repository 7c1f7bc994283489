/** Reports warnings about input that is accepted, but ambiguous or risky. */
import * as pulumi from "@pulumi/pulumi";

/**
 * Logs warnings during a Pulumi operation, and returns them for the calling component's output `warnings`, or undefined
 * if there are none. The `preview`, `gate` and `report` commands read that output (cli/evaluate/warnings.ts). It is
 * stored in plain text, so a warning must quote no secret.
 */
export function reportWarnings(warnings: readonly string[]): readonly string[] | undefined {
  if (pulumi.runtime.hasEngine()) for (const warning of warnings) void pulumi.log.warn(warning);
  return warnings.length === 0 ? undefined : warnings;
}
