/** Compares a report with an earlier one. New and worse findings fail the gate. */

import { z } from "zod";
import { visible } from "../../../config/read/visible-text";
import { configurationSchema } from "../../../model/change/configuration";
import { defined } from "../../../model/defined";
import { grouped } from "../../../model/grouped";
import { attempt } from "../../../pki/attempt";
import { spellCommand } from "../../../policy/spelling";
import { isFromStackFile } from "../../../policy/stack/origin";
import { COMPILE_POLICY, typeCheckSchema } from "../../evaluate/type-check";
import { failing } from "../../evaluate/verdict";
import { count } from "../../lib/render/findings";
import { expandCharts } from "./charts";
import { assessImpact, type Impact } from "./impact";
import { chartSchema, followAliases, lifecycleSchema } from "./lifecycle";
import { type MachineDifference, machineDifference } from "./machine-fields";
import { mockedSchema } from "./mocks";
import { type GateReport, REPORT_VERSION, type ReportedFinding } from "./report";
import { type ResourceDifference, resourceDifference } from "./resource-changes";

const SEVERITIES = ["low", "medium", "high", "critical"] as const;

/**
 * Items whose findings always count as new. CMP-04: an accepted finding may have expired, which depends on the date and not on the change. CMP-09: nothing was
 * checked, so nothing can be compared.
 */
const ALWAYS_NEW: ReadonlySet<string> = new Set<ReportedFinding["id"]>(["CMP-04", "CMP-09"]);

/** The part of a report that a comparison needs. The rest may differ between versions. */
const baselineSchema = z.object({
  reportVersion: z.literal(REPORT_VERSION),
  stack: z.string(),
  rules: z.array(z.object({ policy: z.string(), level: z.enum(["mandatory", "advisory"]), outcome: z.string() })),
  findings: z.array(
    z.object({
      policy: z.string(),
      urn: z.string(),
      fingerprint: z.string(),
      severity: z.enum(SEVERITIES),
      outcome: z.enum(["fail", "inconclusive"]),
      level: z.enum(["mandatory", "advisory"]),
      message: z.string(),
      digest: z.string().optional(),
      suppression: z.object({ expires: z.string().optional() }).optional(),
    }),
  ),
  resources: z.record(z.string(), z.string()),
  // Older reports don't have these.
  properties: z.record(z.string(), z.record(z.string(), z.string())).optional(),
  flows: z.array(z.string()).optional(),
  machines: z.record(z.string(), z.record(z.string(), z.string())).optional(),
  lifecycles: z.record(z.string(), lifecycleSchema).optional(),
  charts: z.record(z.string(), chartSchema).optional(),
  release: z.string().optional(),
  notEvaluated: z.object({ values: z.array(z.string()).readonly().optional() }).optional(),
  warnings: z.array(z.string()).optional(),
  secrets: z.string().optional(),
  encryption: z.record(z.string(), z.string()).optional(),
  // What another version of Palisade describes in another form is unknown, and the findings can still be compared.
  configuration: configurationSchema.required().optional().catch(undefined),
  monthlyCost: z.number().optional(),
  types: typeCheckSchema.optional().catch(undefined),
  mocked: mockedSchema.optional().catch(undefined),
});

export type Baseline = z.infer<typeof baselineSchema>;

export interface Difference {
  /** New findings, which fail the gate. */
  readonly fresh: readonly ReportedFinding[];
  /** Findings that got worse, which fail the gate too. */
  readonly worsened: readonly ReportedFinding[];
  /** Those of `worsened` that are the same as before, beside a new one about their resource. */
  readonly repeated: readonly ReportedFinding[];
  /** Findings that the baseline has too. They don't fail the gate. */
  readonly known: readonly ReportedFinding[];
  /** Findings that are gone, though their policy still is mandatory. */
  readonly fixed: readonly Pick<ReportedFinding, "policy" | "urn">[];
  /** Findings that are accepted now, or for longer than in the baseline. */
  readonly accepted: readonly ReportedFinding[];
  readonly lowered: readonly LoweredPolicy[];
  /** What the policies that the change disables would have found. */
  readonly hidden: readonly ReportedFinding[];
  /** New findings of advisory policies, and new warnings. They fail nothing. */
  readonly advice: readonly ReportedFinding[];
  readonly warnings: readonly string[];
  readonly resources: ResourceDifference;
  /** Missing if the baseline doesn't have them. */
  readonly flows?: { readonly added: readonly string[]; readonly removed: readonly string[] };
  readonly machines?: MachineDifference;
  readonly impact: Impact;
}

/**
 * A policy that is less strict than in the baseline. `gone`: it no longer exists. `without a subject`: the change removed or hid everything that the policy
 * checked.
 */
export interface LoweredPolicy {
  readonly policy: string;
  readonly to: "advisory" | "disabled" | "gone" | "without a subject";
}

/** "is disabled", "is gone" or "has nothing to check". */
export function loweredText({ to }: LoweredPolicy): string {
  return to === "without a subject" ? "has nothing to check" : `is ${to}`;
}

/** Reads an earlier report. If the text isn't a report of this stack, `wrong` says why. */
export function readBaseline(text: string, stack: string): Baseline | { readonly wrong: string } {
  const json: unknown = attempt(() => JSON.parse(text));
  if (json === undefined) {
    if (text.trim() === "") return { wrong: "is empty" };
    return { wrong: /^\s*\{\s*"reportVersion"/.test(text) ? "is cut off or damaged" : "is not JSON" };
  }
  const parsed = baselineSchema.safeParse(json);
  if (!parsed.success)
    return { wrong: `is not a report by ${spellCommand("gate --format json")} (version ${REPORT_VERSION})` };
  if (parsed.data.stack !== stack) {
    return { wrong: `is the report of another stack, got "${visible(parsed.data.stack)}"` };
  }
  return parsed.data;
}

export interface Surroundings {
  /** The findings of some policies at their own levels. */
  evaluate?(policies: readonly string[]): readonly ReportedFinding[];
  /** The digests that suppressions name. */
  readonly reviewed?: readonly (string | undefined)[];
}

/**
 * Whatever the pin, a change may not add a finding. So the policies that are newer than the pin are mandatory on both
 * sides, if the baseline evaluated them: otherwise it is not known whether a finding is new.
 */
function enforceDeferred(report: GateReport, baseline: Baseline): readonly [GateReport, Baseline] {
  const evaluated = new Set(baseline.rules.flatMap(({ policy, outcome }) => (outcome === "disabled" ? [] : policy)));
  const deferred = new Set(report.findings.flatMap(({ policy, deferred }) => (deferred === undefined ? [] : policy)));
  const enforce = <Found extends Baseline["findings"][number]>(finding: Found): Found =>
    deferred.has(finding.policy) && evaluated.has(finding.policy) ? { ...finding, level: "mandatory" } : finding;
  return [
    { ...report, findings: report.findings.map(enforce) },
    { ...baseline, findings: baseline.findings.map(enforce) },
  ];
}

export function differenceOf(
  head: GateReport,
  earlier: Baseline,
  { evaluate, reviewed }: Surroundings = {},
): Difference {
  const [report, baseline] = enforceDeferred(head, earlier);
  const before = byFingerprint(failing(baseline));
  const isSameRelease = baseline.release === undefined || baseline.release === report.release;
  const now = byFingerprint(failing(report));
  const [fresh, worsened, known]: [ReportedFinding[], ReportedFinding[], ReportedFinding[]] = [[], [], []];
  for (const [fingerprint, findings] of now) {
    const old = before.get(fingerprint);
    if (old === undefined || findings.some(({ id }) => ALWAYS_NEW.has(id))) fresh.push(...findings);
    else if (isWorse(findings, old, isSameRelease)) worsened.push(...findings);
    else known.push(...findings);
  }
  const unreviewed = reviewed === undefined ? [] : findUnreviewed(report, baseline, reviewed);
  worsened.push(...unreviewed.map(({ suppression: _, ...finding }) => finding));
  const { flows, machines, properties, lifecycles } = baseline;
  const moved = report.lifecycles ?? {};
  const renamed = {
    ...baseline,
    resources: followAliases(baseline.resources, moved),
    properties: properties && followAliases(properties, moved),
    lifecycles: lifecycles && followAliases(lifecycles, moved),
    charts: followAliases(baseline.charts ?? {}, moved),
  };
  const [current, base] = [expandCharts(report, renamed), expandCharts(renamed, report)];
  const changes = {
    resources: resourceDifference(current, base),
    ...defined({
      flows: flows && flowsOf(report.flows, flows),
      machines: machines && machineDifference(report.machines, machines),
    }),
  };
  const lowered = loweredOf(report, baseline);
  const disabled = lowered.flatMap(({ policy, to }) => (to === "disabled" ? [policy] : []));
  // Palisade's resources repeat the advice on a key, so a new pool or zone brings none.
  const identify = ({ policy, urn, message }: Baseline["findings"][number]): string =>
    JSON.stringify(isFromStackFile(urn) ? [policy, message.replace(/^[\w.-]+: /, "")] : [policy, urn, message]);
  const advised = new Set(baseline.findings.filter(({ level }) => level === "advisory").map(identify));
  return {
    fresh,
    worsened,
    repeated: [...byFingerprint(worsened)].flatMap(([fingerprint, findings]) => {
      const same = findings.filter((finding) => !saysMore([finding], before.get(fingerprint) ?? []));
      return same.length < findings.length ? same : [];
    }),
    known,
    fixed: fixedOf(report, before),
    accepted: acceptedOf(report, baseline).filter((finding) => !unreviewed.includes(finding)),
    lowered,
    hidden: disabled.length === 0 ? [] : (evaluate?.(disabled) ?? []),
    advice: report.findings.filter((finding) => finding.level === "advisory" && !advised.has(identify(finding))),
    warnings: report.warnings.filter((warning) => baseline.warnings?.includes(warning) !== true),
    ...changes,
    impact: assessImpact(current, base, changes),
  };
}

/**
 * The digest of a released version covers no strings, and still matches a chart with another image. A baseline that has
 * a configuration has the current form of digests, and so shows that change.
 */
function findUnreviewed(
  { findings }: GateReport,
  baseline: Baseline,
  reviewed: readonly (string | undefined)[],
): readonly ReportedFinding[] {
  if (baseline.configuration === undefined) return [];
  const known = [...reviewed, ...baseline.findings.map(({ digest }) => digest)];
  return findings.filter(
    (finding) => isAccepted(finding) && finding.digest !== undefined && !known.includes(finding.digest),
  );
}

function byFingerprint<Found extends { readonly fingerprint: string }>(findings: readonly Found[]) {
  return grouped(findings, ({ fingerprint }) => fingerprint);
}

/** Findings that are gone although their policy is still mandatory. Accepted findings and those of lowered policies aren't fixed. */
function fixedOf(
  { rules, findings }: GateReport,
  before: ReadonlyMap<string, Baseline["findings"]>,
): Difference["fixed"] {
  const strict = new Set(rules.filter(({ level }) => level === "mandatory").map(({ policy }) => policy));
  const found = new Set(findings.map(({ fingerprint }) => fingerprint));
  return [...before].flatMap(([fingerprint, [first]]) =>
    first === undefined || found.has(fingerprint) || !strict.has(first.policy)
      ? []
      : [{ policy: first.policy, urn: first.urn }],
  );
}

function acceptedOf(report: GateReport, baseline: Baseline): readonly ReportedFinding[] {
  const before = byFingerprint(baseline.findings.filter(isAccepted));
  return [...byFingerprint(report.findings.filter(isAccepted))].flatMap(([fingerprint, findings]) => {
    const old = before.get(fingerprint);
    return old === undefined || isWorse(findings, old) || lastDay(findings) > lastDay(old) ? findings : [];
  });
}

function isAccepted({ level, suppression }: Pick<Baseline["findings"][number], "level" | "suppression">): boolean {
  return level === "mandatory" && suppression !== undefined;
}

/** Days are "YYYY-MM-DD", so they can be compared as text. */
function lastDay(findings: readonly Pick<Baseline["findings"][number], "suppression">[]): string {
  const days = findings.map(({ suppression }) => suppression?.expires ?? "9999-12-31");
  return days.toSorted().at(-1) ?? "";
}

const STRICTNESS = { mandatory: 2, advisory: 1, disabled: 0, gone: 0 } as const;

function loweredOf({ rules }: GateReport, baseline: Baseline): readonly LoweredPolicy[] {
  const now = new Map(rules.map((rule) => [rule.policy, rule]));
  return baseline.rules.flatMap((rule): readonly LoweredPolicy[] => {
    // A report has this rule only while it fails.
    if (rule.policy === COMPILE_POLICY) return [];
    const current = now.get(rule.policy);
    const to = current === undefined ? "gone" : strictnessOf(current);
    if (to === "mandatory" && current?.outcome === "not-applicable" && hadSubject(rule)) {
      return [{ policy: rule.policy, to: "without a subject" }];
    }
    return to === "mandatory" || STRICTNESS[to] >= STRICTNESS[strictnessOf(rule)] ? [] : [{ policy: rule.policy, to }];
  });
}

function hadSubject({ outcome }: Baseline["rules"][number]): boolean {
  return outcome !== "not-applicable" && outcome !== "disabled";
}

function strictnessOf({ level, outcome }: Baseline["rules"][number]): "mandatory" | "advisory" | "disabled" {
  return outcome === "disabled" ? outcome : level;
}

/** Another release of Palisade may word the same finding differently, so only their number is compared then. */
function isWorse(findings: readonly ReportedFinding[], old: Baseline["findings"], isSameRelease = true): boolean {
  return badness(findings) > badness(old) || (isSameRelease ? saysMore(findings, old) : findings.length > old.length);
}

/** Ranks the worst of a policy's findings about one resource. */
function badness(findings: readonly Pick<ReportedFinding, "severity" | "outcome">[]): number {
  return Math.max(
    ...findings.map(({ severity, outcome }) => 2 * SEVERITIES.indexOf(severity) + (outcome === "fail" ? 1 : 0)),
  );
}

/** What objects need of a quota. A known excess may shrink. */
const AMOUNT = /(?<= needs? )[\d.]+\w*(?= of \S+, above the quota)/;

/** Messages contain no other values, so a new message means a new mistake, even if the number of findings is the same. */
function saysMore(findings: readonly ReportedFinding[], old: Baseline["findings"]): boolean {
  const tally = (of: readonly { readonly message: string }[], text: string) =>
    of.filter(({ message }) => message.replace(AMOUNT, "") === text.replace(AMOUNT, "")).length;
  return findings.some(({ message }) => tally(findings, message) > tally(old, message));
}

/** "0 added, 2 changed, 0 removed". Machine configurations are secrets, so their changes don't show in the resources and are added here. */
export function resourceCounts({ resources: { added, changed, removed }, machines }: Difference): string {
  const nodes = new Set(machines?.fields.flatMap((field) => field.nodes)).size;
  const configurations = nodes === 0 ? "" : `, plus the configurations of ${count(nodes, "node")}`;
  return `${added.length} added, ${changed.length} changed, ${removed.length} removed${configurations}`;
}

function flowsOf(now: readonly string[], before: readonly string[]): NonNullable<Difference["flows"]> {
  const [current, former] = [new Set(now), new Set(before)];
  return {
    added: now.filter((flow) => !former.has(flow)),
    removed: before.filter((flow) => !current.has(flow)),
  };
}
