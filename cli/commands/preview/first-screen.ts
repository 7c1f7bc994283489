/** Renders the summary of a preview in under 40 lines. `--full` prints the rest. */

import { nameMockFile } from "../../../config/read/mock-file";
import { grouped } from "../../../model/grouped";
import { hasCentralEgress } from "../../../model/network/central-egress";
import type { NetworkPlan } from "../../../model/network/network";
import type { Plan } from "../../../model/plan";
import { resourceName } from "../../../model/state";
import { describeUncoveredTypes } from "../../../policy/coverage";
import { LEVELS_FOLDER } from "../../../policy/levels";
import type { Proof } from "../../../policy/reachability/proof";
import { spellCommand } from "../../../policy/spelling";
import type { ReachableFlow } from "../../evaluate/flows";
import { describeReads } from "../../evaluate/not-evaluated";
import { failing, isAdvice, type Verdict } from "../../evaluate/verdict";
import { splitWarnings } from "../../evaluate/warnings";
import { type Cost, costAdvice } from "../../lib/cost/cost";
import { countVcpus } from "../../lib/instances";
import { costLine } from "../../lib/render/cost";
import { alikeFindings, count, firstNames, worstFirst } from "../../lib/render/findings";
import { describeOlderPin } from "../../lib/render/pin";
import { paint, WIDTH, wrapped } from "../../lib/terminal";

export interface FirstScreen {
  readonly plan: Plan;
  /** The name of the stack file. */
  readonly source: string;
  readonly verdict: Verdict;
  readonly flows: readonly ReachableFlow[];
  readonly proof: Pick<Proof, "matrix" | "differences">;
  readonly cost: Cost;
  /** The folder to which the preview wrote its files. */
  readonly folder: string;
}

type Row = readonly [title: string, ...texts: readonly string[]];

const TITLE = 11;
/** The most lines that failed policies may take up. The first failure is shown even if it is longer. */
const ROOM = 14;

export function renderFirstScreen(screen: FirstScreen): string {
  const { plan, source, verdict, cost, folder } = screen;
  const { environment, account, versions } = plan;
  const vcpus = countVcpus(plan);
  const warnings = splitWarnings(verdict.warnings);
  const rows: readonly Row[] = [
    [
      "Cluster",
      `Talos ${versions.talos}, Kubernetes ${versions.kubernetes}${vcpus === undefined ? "" : `, ${vcpus} vCPUs`}`,
    ],
    ["Account", `${account.id}, ${account.region}, as ${source} says`],
    ["Nodes", ...nodes(plan)],
    ["Network", summarizeNetwork(plan)],
    ["Access", ...waysIn(plan)],
    ["Reachable", ...reachable(screen)],
    ["Cost", costLine(cost, account.region, firstNames)],
    ["Warnings", ...few(warnings.others, 3)],
    ["Standby", ...warnings.standby],
    ["Assumed", ...summarizeAssumptions(plan.network)],
    [
      "Unchecked",
      ...describeReads(verdict.notEvaluated).map(
        (text) => `${text}. If a policy needs a value, add it to ${nameMockFile(plan.environment)}`,
      ),
      ...describeUncoveredTypes(verdict.notEvaluated, (types) => firstNames(types, 4)),
    ],
    // Advice is shown only if the stack passed, because otherwise the failures are enough to read.
    ...(verdict.passed ? [["Advice", ...few([...costAdvice(plan), ...advice(verdict)], 3)] as const] : []),
    ["Pin", ...describeOlderPin(verdict)],
    ["Lowered", ...lowered(environment, verdict)],
    ["Suppressed", ...accepted(verdict)],
  ];
  return `${[
    headline(plan, verdict),
    ...failures(verdict),
    "",
    ...rows.filter((row) => row.length > 1).flatMap(renderRow),
    "",
    ...wrapped(`Add --full for everything else. Files: ${folder}`, WIDTH).map(paint.dim),
  ].join("\n")}\n`;
}

/**
 * Renders the PASSED or FAILED line with the policy counts. Advice, lowered policies and suppressions have their own
 * rows.
 */
function headline({ environment, facts }: Plan, { passed, counts }: Verdict): string {
  const word = passed ? paint.green("PASSED") : paint.red("FAILED");
  const assumed = counts.assumed === 0 ? "" : `, ${counts.assumed} assumed`;
  const counted = `${counts.pass} policies passed, ${counts.fail} failed, ${counts.inconclusive} undecided${assumed}`;
  const disposable = facts.disposable ? "\n  disposable: nothing is protected from deletion" : "";
  return `${word} ${environment}: ${counted}${disposable}`;
}

function few(texts: readonly string[], most: number): readonly string[] {
  const rest = texts.length - most;
  return rest > 0 ? [...texts.slice(0, most), `and ${rest} more`] : texts;
}

function renderRow([title, ...texts]: Row): readonly string[] {
  // If a row has several texts, their continuation lines are indented to show where each text begins.
  const indent = texts.length > 1 ? "  " : "";
  const lines = texts.flatMap((text) =>
    wrapped(text, WIDTH - TITLE - indent.length).map((line, index) => (index === 0 ? line : `${indent}${line}`)),
  );
  return lines.map((line, index) =>
    index === 0 ? `${paint.bold(title.padEnd(TITLE))}${line}` : `${" ".repeat(TITLE)}${line}`,
  );
}

function nodes({ controlPlane, workers }: Plan): readonly string[] {
  const pools = [...grouped(workers, ({ pool }) => pool)].map(([pool, groups]) => {
    const sum = (key: "size" | "max") => groups.reduce((total, group) => total + group[key], 0);
    return `${sum("size")} ${groups[0]?.instanceType} in pool ${pool}, at most ${sum("max")}`;
  });
  return [`${count(controlPlane.nodes.length, "control plane node")}, ${controlPlane.instanceType}`, ...few(pools, 4)];
}

function summarizeAssumptions(network: NetworkPlan): readonly string[] {
  if (network.vpcId !== undefined)
    return [
      `the VPC's routes, network ACLs, endpoints, flow logs and default security group: run ${spellCommand("doctor")}`,
    ];
  return hasCentralEgress(network) ? ["that the network behind the transit gateway leads to the internet"] : [];
}

function summarizeNetwork({ network: own, account, endpoints }: Plan): string {
  const { vpcId, vpcCidr, natZoneKeys, mode } = own;
  const gateways = natZoneKeys.length === 0 ? "the transit gateway" : count(natZoneKeys.length, "NAT gateway");
  const egressRoute = vpcId === undefined ? gateways : "its own routes";
  const out = mode === "isolated" ? "no internet egress" : `${egressRoute} to the internet`;
  const aws = endpoints.interfaces.length;
  return [
    `${vpcId === undefined ? "" : `existing ${vpcId}, `}${vpcCidr} in ${count(account.zones.length, "zone")}`,
    out,
    ...(aws === 0 ? [] : [`${count(aws, "interface endpoint")} to AWS`]),
  ].join(", ");
}

function waysIn({ access, facts, network: { vpcId } }: Plan): readonly string[] {
  const route = vpcId === undefined ? "the transit gateway" : "the VPC's routes";
  const ways = [
    ...(access.bastion === undefined ? [] : ["a bastion, through Session Manager"]),
    ...(access.clientVpn === undefined ? [] : ["Client VPN"]),
    ...(facts.adminCidrs.length === 0 ? [] : [`${firstNames(facts.adminCidrs)}, through ${route}`]),
    ...(facts.apiAllowListCidrs.length === 0
      ? []
      : [`${firstNames(facts.apiAllowListCidrs)}, from the internet, only to the Kubernetes API`]),
  ];
  return ways.length === 0 ? ["none: only from inside the VPC"] : ways;
}

/** The names that flows use for the cluster's own parts. */
const INSIDE = new Set([
  "control-plane",
  "worker",
  "management-function",
  "api-load-balancer",
  "api-public-load-balancer",
  "web-load-balancer",
  "web-public-load-balancer",
]);
const CALLERS: Readonly<Record<string, string>> = {
  admin: "administrators inside the VPC",
  "admin-network": "networks of access.adminCidrs",
  "api-client": "networks of access.api.cidrs",
  "web-client": "networks of applications.cidrs",
  "web-public-client": "networks of applications.allowList",
  internet: "the internet",
  "vpn-clients": "the Client VPN",
};
const SERVICES: Readonly<Record<string, string>> = {
  "6443": "Kubernetes API",
  "8443": "applications",
  "8444": "applications",
  "50000": "Talos API",
};
/** The most sources of connections that the summary names. The `reach` command lists all of them. */
const SHOWN = 5;

/** Describes who can connect to the cluster from outside its nodes, and what the nodes can reach on the internet. */
function reachable({ verdict, flows, proof: { matrix, differences } }: FirstScreen): readonly string[] {
  const out = flows.filter(({ to }) => to === "internet");
  const isPrivateToo = flows.some(({ to, assumed }) => to === "other-networks" && assumed);
  const callers = [
    ...grouped(
      flows.filter(({ from, to }) => !INSIDE.has(from) && !(to in CALLERS) && !to.startsWith("other-")),
      ({ from }) => from,
    ),
  ];
  // Public AWS resources are taken from the findings, including suppressed ones, because the flows don't cover what AWS
  // services expose themselves.
  const exposed = verdict.findings.filter(({ id, outcome }) => id === "INF-23" && outcome === "fail");
  const names = [...new Set(exposed.map(({ urn }) => resourceName(urn)))];
  const isPublic = names.length > 0 || callers.some(([from]) => ["internet", "web-public-client"].includes(from));
  return [
    ...(matrix !== undefined && differences.length > 0
      ? [paint.red(`${differences.length} differences from the port matrix: --full names them`)]
      : []),
    ...(names.length === 0 ? [] : [`public (INF-23): ${firstNames(names)}`]),
    ...(isPublic ? [] : ["from the internet: nothing"]),
    ...callers.slice(0, SHOWN).map(([from, own]) => `from ${CALLERS[from] ?? from}: ${servicesOf(own)}`),
    ...(callers.length > SHOWN ? [`from ${callers.length - SHOWN} more`] : []),
    `to the internet${isPrivateToo ? " and private networks" : ""}: ${describeEgress(out) || "nothing"}`,
  ];
}

/**
 * Describes egress, such as "443/tcp from control-plane, worker". Sources share an entry only if they reach the same
 * ports.
 */
function describeEgress(flows: readonly ReachableFlow[]): string {
  const sources = [...grouped(flows, ({ from }) => from)].map(([from, own]) => ({ from, ports: servicesOf(own) }));
  return [...grouped(sources, ({ ports }) => ports)]
    .map(([ports, same]) => `${ports} from ${same.map(({ from }) => from).join(", ")}`)
    .join("; ");
}

function servicesOf(flows: readonly ReachableFlow[]): string {
  return [...new Set(flows.map(nameService))].join(", ");
}

function nameService({ to, ports, protocol }: ReachableFlow): string {
  if (to === "endpoint" || to === "existing-endpoint" || to === "s3") return "AWS services";
  if (to.startsWith("web-")) return "applications";
  return SERVICES[ports] ?? `${ports}/${protocol}`;
}

/** The advisory policies that only `--full` shows, because every new project gets their advice. */
const OPTIONAL_HARDENING = ["volume-keys-must-not-follow-from-the-node", "images-must-be-signed-by-somebody-known"];

function advice({ rules, findings }: Verdict): readonly string[] {
  const shown = rules.filter((rule) => isAdvice(rule) && !OPTIONAL_HARDENING.includes(rule.policy));
  return shown.map(({ policy }) => {
    const about = findings.find((finding) => finding.policy === policy);
    return `${policy}: ${about?.remediation ?? ""}`;
  });
}

/**
 * Describes the lowered and disabled policies. It names the file that lowers them, because nothing else in the output
 * explains it.
 */
function lowered(environment: string, { rules }: Verdict): readonly string[] {
  const file = `${LEVELS_FOLDER}/${environment}.json`;
  const advisory = rules.filter((rule) => rule.lowered === true).map(({ policy }) => policy);
  const disabled = rules.filter(({ outcome }) => outcome === "disabled").map(({ policy }) => policy);
  return [
    ...(advisory.length === 0 ? [] : [`${firstNames(advisory)}: advice only, as ${file} says`]),
    ...(disabled.length === 0 ? [] : [`${firstNames(disabled)}: switched off, as ${file} says`]),
  ];
}

function accepted({ findings }: Verdict): readonly string[] {
  const open = findings.flatMap(({ suppression }) => (suppression === undefined ? [] : [suppression.expires]));
  if (open.length === 0) return [];
  const first = open.toSorted()[0];
  const duration = first === undefined ? "permanently" : `the first until ${first}`;
  return [`${open.length} findings, ${duration}, as policy/suppressions.yaml says`];
}

/** Renders as many failures as fit, the worst first. */
function failures(verdict: Verdict): readonly string[] {
  const groups = alikeFindings(worstFirst(failing(verdict)));
  const shown: string[] = [];
  for (const [index, { first, what, names }] of groups.entries()) {
    const verb = first.outcome === "fail" ? "" : "could not be decided: ";
    const lines = [
      "",
      ...wrapped(`${first.id} ${first.policy}: ${firstNames(names)}`, WIDTH).map(paint.red),
      ...wrapped(`${verb}${what}. ${first.remediation}`, WIDTH - 2).map((line) => `  ${line}`),
    ];
    if (index > 0 && shown.length + lines.length > ROOM) return [...shown, "", `and ${groups.length - index} more`];
    shown.push(...lines);
  }
  return shown;
}
