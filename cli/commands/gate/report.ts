/** The gate's report on a stack, as `--format json` writes it. A later run can be compared with it. It has the stack file's values, and those of resources that values.ts selects. */

import type { Configuration } from "../../../model/change/configuration";
import { defined } from "../../../model/defined";
import { isFromStackFile } from "../../../policy/stack/origin";
import type { State } from "../../evaluate/judge";
import type { TypeCheck } from "../../evaluate/type-check";
import type { Finding, Source, Verdict } from "../../evaluate/verdict";
import type { Charts, Lifecycles } from "./lifecycle";
import type { MachineFields } from "./machine-fields";
import type { Mocked } from "./mocks";
import { digest, type Properties, propertyDigests } from "./resource-changes";
import { stabilizeInputs } from "./stable-inputs";

/** Increase it when the format below changes. */
export const REPORT_VERSION = 1;

export interface ReportedFinding extends Finding {
  /** Identifies policy and resource. It is the same in every run, even if the message changes. */
  readonly fingerprint: string;
}

export interface GateReport extends Contents, Verdict {
  readonly reportVersion: typeof REPORT_VERSION;
  /** Name of the stack. */
  readonly stack: string;
  /** Name of the stack file or of the exported state. */
  readonly from: string;
  readonly findings: readonly ReportedFinding[];
  /** Digest of each resource's inputs, by URN. The values of secrets and certificates don't count. */
  readonly resources: Readonly<Record<string, string>>;
  /** Short digests of each input and option, to find out which ones differ. */
  readonly properties: Properties;
}

/** The part of a report that is only needed for comparisons. */
export interface Contents {
  /** The possible connections, one text for each, sorted. */
  readonly flows: readonly string[];
  readonly machines: MachineFields;
  readonly lifecycles?: Lifecycles;
  readonly charts?: Charts;
  /** Palisade's version. */
  readonly release?: string;
  /** USD, without `notEvaluated.costs`. */
  readonly monthlyCost?: number;
  /** USD a month for one node of each Auto Scaling group. */
  readonly nodeCosts?: Readonly<Record<string, number>>;
  /** Missing for an exported state. */
  readonly configuration?: Configuration;
  /** Digest of the ciphertexts of the stack file's secrets in other namespaces. */
  readonly secrets?: string;
  /** Digests of `secretsprovider` and `encryptedkey`. */
  readonly encryption?: Readonly<Record<string, string>>;
  /** Missing if Pulumi checks no types. */
  readonly types?: TypeCheck;
  readonly mocked?: Mocked;
  /** "commit 1a2b3c4", if the project is in a Git repository. */
  readonly commit?: string;
}

/** Hexadecimal digits of the digests for findings and for resources' inputs. */
const DIGITS = 32;

export function gateReport(
  stack: string,
  from: string,
  state: State,
  verdict: Verdict,
  contents: Contents = { flows: [], machines: {} },
): GateReport {
  const byUrn = new Map<string, object>(state.deployment.resources.map((one) => [one.urn, one]));
  const stable = state.deployment.resources.map((one) => ({ ...one, inputs: stabilizeInputs(one.inputs) }));
  return {
    reportVersion: REPORT_VERSION,
    stack,
    from,
    passed: verdict.passed,
    requirements: verdict.requirements,
    counts: verdict.counts,
    rules: verdict.rules,
    notEvaluated: verdict.notEvaluated,
    assumptions: verdict.assumptions,
    warnings: verdict.warnings,
    findings: verdict.findings.map((finding) => {
      const source = isFromStackFile(finding.urn) ? undefined : sourceOf(byUrn.get(finding.urn));
      return {
        ...finding,
        fingerprint: digest([finding.policy, finding.urn], DIGITS),
        ...defined({ source }),
      };
    }),
    resources: Object.fromEntries(stable.map(({ urn, inputs }) => [urn, digest(inputs, DIGITS)])),
    properties: Object.fromEntries(
      stable.map((one) => [one.urn, propertyDigests({ ...one.inputs, ...optionsOf(one) })]),
    ),
    ...contents,
  };
}

/** Reads Pulumi's "project:///components/network.ts#54,12". Undefined for other texts, and for files of libraries. */
function sourceOf({ sourcePosition = "" }: { readonly sourcePosition?: string } = {}): Source | undefined {
  const [, file, line] = /^project:\/\/\/([^#]+)#(\d+)(?:,\d+)?$/.exec(sourcePosition) ?? [];
  if (file === undefined || /^\.\.\/|(?:^|\/)node_modules\//.test(file)) return undefined;
  return { file: decodeURI(file), line: Number(line) };
}

/** Resource options that can remove a protection without changing an input. */
const OPTIONS = ["protect", "retainOnDelete", "ignoreChanges"] as const;

/** The options that are set. A state leaves out the others. */
function optionsOf(resource: object): Readonly<Record<string, unknown>> {
  const given = resource as Readonly<Partial<Record<(typeof OPTIONS)[number], unknown>>>;
  const isSet = (value: unknown) => value === true || (Array.isArray(value) && value.length > 0);
  return Object.fromEntries(OPTIONS.flatMap((name) => (isSet(given[name]) ? [[`option ${name}`, given[name]]] : [])));
}
