/** Starts the policy pack: the only module that constructs one, which starts a server that the engine asks. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PolicyPack } from "@pulumi/policy";
import { RULES } from "./catalogue";
import { problemsIn } from "./levels";
import { policiesOf } from "./pack";
import { dayOf, readSuppressions } from "./suppressions";

/** `folder`: the project's `policy/`, with `suppressions.yaml` and `config/<environment>.json`. Without them nothing is accepted, and no level is changed. */
export function startPolicyPack(folder: string): void {
  const problems = problemsIn(join(folder, "config"), RULES);
  if (problems.length > 0) {
    // The engine waits for the port of a server; it prints this and stops before the program runs.
    process.stderr.write(`${problems.join("\n")}\n`);
    process.exit(1);
  }
  const file = join(folder, "suppressions.yaml");
  const accepted = existsSync(file) ? readFileSync(file, "utf8") : "";
  new PolicyPack("palisade", {
    displayName: "Palisade pre-production checklist",
    description: "What must be true of a Talos Linux cluster on AWS before production",
    enforcementLevel: "mandatory",
    policies: policiesOf(RULES, readSuppressions(accepted, RULES, dayOf(new Date())), (notice) => {
      // The engine shows a pack's standard error among the stack's diagnostics.
      process.stderr.write(`${notice}\n`);
    }),
  });
}
