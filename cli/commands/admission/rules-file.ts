/**
 * Defines and reads the file with a namespace's admission rules, which the `admission-rules` command exports for an
 * application team. Later releases of Palisade must still be able to read the file.
 */
import { z } from "zod";
import { tryOrUndefined } from "../../../pki/attempt";
import { clusterFactsSchema } from "../../../policy/needs/facts";
import { ExpectedError } from "../../lib/exit";
import { formatFileNameOrStdin, readFileOrStandardInput } from "../../lib/input-text";

export const ADMISSION_RULES_FORMAT_VERSION = 1;

const namesSchema = z.array(z.string()).readonly();
const objectsSchema = z.array(z.record(z.string(), z.unknown())).readonly();

const fluxBuildSchema = z.object({
  path: z.string(),
  decrypts: z.boolean(),
  allowsRemoteBases: z.boolean(),
  /** The entries of `postBuild.substituteFrom`. A ConfigMap that the stack declares has its `data`. */
  variableSources: z
    .array(z.object({ kind: z.string(), name: z.string(), data: z.record(z.string(), z.string()).optional() }))
    .readonly(),
});

const ownedObjectSchema = z.object({
  group: z.string(),
  kind: z.string(),
  namespace: z.string().optional(),
  name: z.string(),
  owner: z.string(),
});

const admissionRulesSchema = z.object({
  admissionRulesVersion: z.literal(ADMISSION_RULES_FORMAT_VERSION),
  environment: z.string(),
  namespace: z.string(),
  /** Flux's permissions and variables. Present only if Flux deploys to the namespace. */
  flux: z
    .object({
      serviceAccount: z.string(),
      /** The resources that Flux's service account may create, as "resource.group". */
      resources: namesSchema,
      /**
       * Whether `resources` lists everything that Flux's service account may create. False if the account has a
       * ClusterRoleBinding or a wildcard permission, or is bound to a role other than `edit` that the stack doesn't
       * define.
       */
      hasOnlyKnownRoles: z.boolean(),
      /** The variables of Flux's `postBuild.substitute`. Missing if Flux substitutes nothing. */
      variables: z.record(z.string(), z.string()).optional(),
      /** How Flux builds the repository. Files of releases up to 0.5.0 lack it. */
      build: fluxBuildSchema.optional(),
    })
    .optional(),
  objects: objectsSchema,
  /** What the cluster provides. Files of releases up to 0.5.0 lack it, so needs can't be checked with them. */
  facts: clusterFactsSchema.optional(),
  /** The outlines of the stack's objects that can meet a need. They take no part in admission. */
  neighbors: objectsSchema.optional(),
  /** The objects that the stack owns in the namespace. Only a team's older CLI reads `isEnforced`, and requires it. */
  owned: z.object({ isEnforced: z.boolean(), objects: z.array(ownedObjectSchema).readonly() }).optional(),
  /** The environment's settings that the policies for workloads read, and the policies that the project disables. */
  policies: z.object({ settings: z.record(z.string(), z.unknown()), disabled: namesSchema }).optional(),
});

export type NamespaceAdmissionRules = z.infer<typeof admissionRulesSchema>;
export type FluxRules = NonNullable<NamespaceAdmissionRules["flux"]>;

/** Reads and validates a file that the `admission-rules` command wrote. Throws ExpectedError if it is invalid. */
export function readAdmissionRulesFile(file: string): NamespaceAdmissionRules {
  const fix = "name a file that the admission-rules command wrote";
  const text = readFileOrStandardInput(file, fix);
  const json: unknown = tryOrUndefined(() => JSON.parse(text));
  const parsed = admissionRulesSchema.safeParse(json);
  if (parsed.success) return parsed.data;
  const version = z.object({ admissionRulesVersion: z.number() }).safeParse(json).data?.admissionRulesVersion ?? 0;
  if (version > ADMISSION_RULES_FORMAT_VERSION) {
    throw new ExpectedError(
      `${formatFileNameOrStdin(file)}: has the format version ${version}, but this release reads version ${ADMISSION_RULES_FORMAT_VERSION}`,
      { next: "upgrade Palisade" },
    );
  }
  const problem = json === undefined ? "is not JSON" : "has no rules of a namespace";
  throw new ExpectedError(`${formatFileNameOrStdin(file)}: ${problem}`, { next: fix });
}
