/**
 * Builds the compliance report as OSCAL 1.1 assessment results. Each checklist item becomes an OSCAL finding, which is
 * satisfied only if the item has passed. Each policy becomes an observation, and each suppression a risk.
 */
import { createHash } from "node:crypto";
import { describeAssumptions } from "../../../policy/assumptions";
import type { Evidence } from "../../../policy/checklist/evidence";
import { describeNotEvaluated } from "../../evaluate/not-evaluated";
import type { FindingSuppression } from "../../evaluate/verdict";
import { count } from "../../lib/render/findings";
import { type ReportedItem, type ReportedRule, reportedGroups, suppressionsOf } from "./items";
import { describePin, OWN_CHECKLIST, RESULT_NAMES, type ReportSubject } from "./section";

const OSCAL_VERSION = "1.1.3";

/** The namespace for the UUIDs in the OSCAL document. It was chosen at random. */
const NAMESPACE = "6f0d4c52-3b0e-4c38-9a55-0f6f4f9c6a1e";

/**
 * Builds the OSCAL assessment results for a stack. UUIDs are derived from the names of the stack, item and policy, so
 * that later runs use the same UUIDs. Those of the result and its observations also depend on the time.
 *
 * @param version Palisade's version.
 */
export function assessmentResults({ report, made }: ReportSubject, version: string) {
  const { stack, from } = report;
  const left = [
    ...report.warnings.map((text) => ` Warning: ${line(text)}.`),
    ...describeAssumptions(report.assumptions).map((text) => ` Assumed: ${line(text)}.`),
    ...describeNotEvaluated(report.notEvaluated).map((text) => ` Not evaluated: ${line(text)}.`),
  ];
  const time = made.toISOString();
  const id = (...names: readonly string[]) => uuidOf([stack, ...names]);
  const groups = reportedGroups(report);
  const items = groups.flatMap((group) => group.items);
  const rules = items.flatMap((item) => item.rules);
  const origins = [{ actors: [{ type: "tool", "actor-uuid": id("tool") }] }];
  const risks = rules.flatMap((rule) => suppressionsOf(rule.findings).map((risk) => ({ ...risk, rule })));
  const riskId = ({ rule, owner, expires, reason }: (typeof risks)[number]) =>
    id("risk", rule.policy, owner, expires ?? "", reason);
  return {
    "assessment-results": {
      uuid: id("results"),
      metadata: {
        title: `Pre-production checklist of ${line(stack)}`,
        "last-modified": time,
        version: time,
        "oscal-version": OSCAL_VERSION,
      },
      "import-ap": { href: `#${id("plan")}` },
      results: [
        {
          uuid: id("result", time),
          title: `Result for ${line(stack)}`,
          description: `${line(from)} with ${count(Object.keys(report.resources).length, "resource")}, evaluated by Palisade's policies. The gate ${report.passed ? "passed" : "failed"}. ${describePin(report)} ${OWN_CHECKLIST}${left.join("")}`,
          props: [{ name: "requirements-version", ns: `urn:uuid:${NAMESPACE}`, value: report.requirements }],
          start: time,
          end: time,
          "local-definitions": {
            "assessment-assets": {
              components: [
                {
                  uuid: id("tool"),
                  type: "software",
                  title: `Palisade ${version}`,
                  description: "Evaluates the resources of a Pulumi stack against the pre-production checklist.",
                  status: { state: "operational" },
                },
              ],
              "assessment-platforms": [{ uuid: id("platform"), "uses-components": [{ "component-uuid": id("tool") }] }],
            },
          },
          "reviewed-controls": {
            "control-selections": groups.map((group) => ({
              description: group.title,
              "include-controls": group.items.map((item) => ({ "control-id": controlId(item) })),
            })),
          },
          ...filled(
            "observations",
            rules.map((rule) => ({
              uuid: id("observation", rule.policy, time),
              title: rule.policy,
              description: `${rule.statement}: ${RESULT_NAMES[rule.result]}, ${count(rule.checked, "resource")} checked.`,
              methods: ["TEST"],
              origins,
              collected: time,
              ...filled("remarks", saidBy(rule)),
            })),
          ),
          ...filled(
            "risks",
            risks.map((risk) => ({
              uuid: riskId(risk),
              description: risk.reason,
              origins,
              ...describeRisk(risk.rule, risk),
            })),
          ),
          findings: items.map((item) => ({
            uuid: id("finding", item.id),
            title: item.id,
            description: item.statement,
            origins,
            target: {
              type: "objective-id",
              "target-id": controlId(item),
              status: {
                state: item.result === "passed" ? "satisfied" : "not-satisfied",
                reason: toStatusReason(item),
                remarks: reasonOf(item),
              },
            },
            ...filled(
              "related-observations",
              item.rules.map(({ policy }) => ({ "observation-uuid": id("observation", policy, time) })),
            ),
            ...filled(
              "related-risks",
              risks.filter(({ rule }) => rule.id === item.id).map((risk) => ({ "risk-uuid": riskId(risk) })),
            ),
          })),
        },
      ],
      "back-matter": {
        resources: [
          {
            uuid: id("plan"),
            title: "Pre-production checklist",
            description:
              "The assessed items, and how each is decided: policy/checklist/checklist.ts and policy/checklist/evidence.ts in Palisade.",
            rlinks: [{ href: "policy/checklist/checklist.ts" }],
          },
        ],
      },
    },
  };
}

function describeRisk({ id, statement }: ReportedRule, { owner, expires }: FindingSuppression): object {
  if (expires === undefined) {
    return {
      title: `${id} has a permanent exception`,
      statement: `Not met: ${statement}. ${owner} has declared the resource public.`,
      status: "deviation-approved",
    };
  }
  return {
    title: `${id} is open`,
    statement: `Not met yet: ${statement}. ${owner} has suppressed this until ${expires}.`,
    status: "open",
    // A suppression applies until the end of its expiry day.
    deadline: `${expires}T23:59:59Z`,
  };
}

function controlId({ id }: Pick<ReportedItem, "id">): string {
  return id.toLowerCase();
}

function toStatusReason({ result }: ReportedItem): string {
  if (result === "passed") return "pass";
  return result === "failed" ? "fail" : "other";
}

function describeRequiredEvidence({ longestDays, what, command }: Evidence): string {
  const howToCollect = command === undefined ? "" : ` (${line(command)})`;
  return `Needs evidence, at most ${count(longestDays, "day")} old: ${what}${howToCollect}.`;
}

/** Explains why a checklist item has its result. */
function reasonOf({ result, rules, evidence, unsupported }: ReportedItem): string {
  if (unsupported !== undefined) return `Not supported: ${unsupported}.`;
  if (result === "passed") return "All its policies passed.";
  const said = rules
    .filter((rule) => rule.result !== "passed")
    .map((rule) => `${rule.policy}: ${RESULT_NAMES[rule.result]}.`);
  return [
    ...said,
    ...describeAssumptions(rules.flatMap(({ assumptions }) => assumptions)).map((text) => `Assumed: ${text}.`),
    ...(evidence === undefined ? [] : [describeRequiredEvidence(evidence)]),
    ...(result === "no-rule" ? ["There is no rule for it yet."] : []),
  ].join(" ");
}

function saidBy({ findings }: ReportedRule): string {
  return findings
    .map(({ urn, outcome, message }) => `${line(urn)}: ${outcome === "fail" ? "" : "could not be decided: "}${message}`)
    .join("\n");
}

/**
 * Returns an object with one property, or an empty object if the value is empty, because the OSCAL schema allows no
 * empty lists or strings.
 */
function filled(name: string, values: string | readonly unknown[]): object {
  return values.length === 0 ? {} : { [name]: values };
}

/** Collapses white space into single spaces, because OSCAL titles must be a single line. */
function line(text: string): string {
  return text.replace(/\s+/g, " ");
}

/** Derives a version 5 UUID, which is always the same for the same names. */
function uuidOf(names: readonly string[]): string {
  const space = Buffer.from(NAMESPACE.replaceAll("-", ""), "hex");
  const bytes = createHash("sha1").update(space).update(JSON.stringify(names)).digest().subarray(0, 16);
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x50, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
