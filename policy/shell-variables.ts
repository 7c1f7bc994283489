/**
 * The environment variables with which `shell` selects the policy pack for plain Pulumi. Pulumi reads the first, and
 * the pack takes the enforcement levels of the environment in the second. Pulumi's own variable for a pack's
 * configuration would make `--policy-pack policy` fail, because Pulumi needs a file for every pack or for none.
 */
export const SHELL_PACK_VARIABLES = {
  pack: "PULUMI_OPTION_POLICY_PACK",
  environment: "PALISADE_SHELL_ENVIRONMENT",
} as const;

/** Removes what `shell` has set, because Palisade's commands name the packs and their levels themselves. */
export function removeShellPackVariables(variables: NodeJS.ProcessEnv): void {
  if (variables[SHELL_PACK_VARIABLES.environment] === undefined) return;
  for (const name of Object.values(SHELL_PACK_VARIABLES)) delete variables[name];
}
