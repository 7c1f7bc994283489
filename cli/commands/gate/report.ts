/**
 * Builds the gate's report on a stack, which `--format json` writes and a later run can use as its baseline. The report
 * contains the stack file's values, and the resource inputs that `readReportableValues` selects.
 */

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

/** The version of the JSON report's format. Increase it when the format changes. */
export const REPORT_VERSION = 1;

export interface ReportedFinding extends Finding {
  /** A digest of the policy's name and the resource's URN. It is the same in every run, even if the message changes. */
  readonly fingerprint: string;
}

export interface GateReport extends Contents, Verdict {
  readonly reportVersion: typeof REPORT_VERSION;
  /** The name of the stack. */
  readonly stack: string;
  /** The file name of the stack file or of the exported state. */
  readonly from: string;
  readonly findings: readonly ReportedFinding[];
  /** A digest of each resource's inputs, by URN. The values of secrets and certificates don't affect it. */
  readonly resources: Readonly<Record<string, string>>;
  /** Short digests of each resource's individual inputs and options, which show a comparison which ones differ. */
  readonly properties: Properties;
}

/** The part of a gate report that is needed only to compare it with another report. */
export interface Contents {
  /** The possible network connections, sorted, with one text for each. */
  readonly flows: readonly string[];
  readonly machines: MachineFields;
  readonly lifecycles?: Lifecycles;
  readonly charts?: Charts;
  /** The Palisade version that wrote the report. */
  readonly release?: string;
  /** The estimated monthly cost in USD, without the resource types in `notEvaluated.costs`. */
  readonly monthlyCost?: number;
  /** The monthly cost in USD of one node of each Auto Scaling group. */
  readonly nodeCosts?: Readonly<Record<string, number>>;
  /** The stack file's configuration. Missing for an exported state. */
  readonly configuration?: Configuration;
  /** A digest of the ciphertexts of the stack file's secrets outside the `palisade` namespace. */
  readonly secrets?: string;
  /** Digests of the stack file's `secretsprovider` and `encryptedkey`. */
  readonly encryption?: Readonly<Record<string, string>>;
  /** The result of the program's type check. Missing if Pulumi checks no types. */
  readonly types?: TypeCheck;
  readonly mocked?: Mocked;
  /** The evaluated commit, such as "commit 1a2b3c4", if the project is in a Git repository. */
  readonly commit?: string;
}

/** The length in hexadecimal digits of a finding's fingerprint and of the digest of a resource's inputs. */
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

/**
 * Parses a Pulumi source position such as "project:///components/network.ts#54,12". Returns undefined for any other
 * text, and for files of libraries.
 */
function sourceOf({ sourcePosition = "" }: { readonly sourcePosition?: string } = {}): Source | undefined {
  const [, file, line] = /^project:\/\/\/([^#]+)#(\d+)(?:,\d+)?$/.exec(sourcePosition) ?? [];
  if (file === undefined || /^\.\.\/|(?:^|\/)node_modules\//.test(file)) return undefined;
  return { file: decodeURI(file), line: Number(line) };
}

/** The resource options that can remove a protection without changing an input. */
const OPTIONS = ["protect", "retainOnDelete", "ignoreChanges"] as const;

/**
 * Returns those of a resource's protecting options that are set, as "option NAME". Unset ones are left out, as in a
 * state.
 */
function optionsOf(resource: object): Readonly<Record<string, unknown>> {
  const given = resource as Readonly<Partial<Record<(typeof OPTIONS)[number], unknown>>>;
  const isSet = (value: unknown) => value === true || (Array.isArray(value) && value.length > 0);
  return Object.fromEntries(OPTIONS.flatMap((name) => (isSet(given[name]) ? [[`option ${name}`, given[name]]] : [])));
}
