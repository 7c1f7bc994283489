/**
 * Defines and reads the admission rules file that the platform project exports for a team. Later releases must still be
 * able to read it.
 */
import { z } from "zod";
import { attempt } from "../../../pki/attempt";
import { spellCommand } from "../../../policy/spelling";
import { ExpectedError } from "../../lib/exit";
import { inputName, inputText } from "../../lib/input-text";

export const RULES_VERSION = 1;

const names = z.array(z.string()).readonly();

const rulesSchema = z.object({
  admissionRulesVersion: z.literal(RULES_VERSION),
  environment: z.string(),
  namespace: z.string(),
  /** Flux's permissions and variables. Present only if Flux deploys to the namespace. */
  flux: z
    .object({
      serviceAccount: z.string(),
      /** The resources that Flux's service account may create, as "resource.group". */
      resources: names,
      /**
       * Whether `resources` is complete. False if the service account has a ClusterRoleBinding, a wildcard permission,
       * or a role that only the cluster has.
       */
      hasOnlyKnownRoles: z.boolean(),
      /** The variables of Flux's `postBuild.substitute`. Missing if Flux substitutes nothing. */
      variables: z.record(z.string(), z.string()).optional(),
    })
    .optional(),
  objects: z.array(z.record(z.string(), z.unknown())).readonly(),
});

export type NamespaceRules = z.infer<typeof rulesSchema>;

/** Reads and validates a file that the `admission-rules` command wrote. Throws ExpectedError if it is invalid. */
export function readRules(file: string): NamespaceRules {
  const fix = `name a file that ${spellCommand("admission-rules")} wrote`;
  const text = inputText(file, fix);
  const json: unknown = attempt(() => JSON.parse(text));
  const parsed = rulesSchema.safeParse(json);
  if (parsed.success) return parsed.data;
  const version = z.object({ admissionRulesVersion: z.number() }).safeParse(json).data?.admissionRulesVersion ?? 0;
  if (version > RULES_VERSION) {
    throw new ExpectedError(
      `${inputName(file)}: has the format ${version}, but this release reads ${RULES_VERSION}; upgrade Palisade`,
    );
  }
  const problem = json === undefined ? "is not JSON" : "has no rules of a namespace";
  throw new ExpectedError(`${inputName(file)}: ${problem}; ${fix}`);
}
