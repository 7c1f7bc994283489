/**
 * Renders the sections of the HTML report that come from an environment's plan: who has access, the network, the port
 * matrix, the hardening of the nodes, and the expected results of kube-bench.
 */

import { getTalosVersion } from "../../../config/schema/talos-versions";
import { KUBE_BENCH_RESULT_HEADINGS, listExpectedKubeBenchResults } from "../../../model/add-ons/kube-bench-results";
import { groupByKey } from "../../../model/grouping";
import { hasCentralEgress } from "../../../model/network/central-egress";
import type { Plan } from "../../../model/plan";
import type { AccessAnswer, AccessEntry } from "../../evaluate/access";
import { listConfiguredHardeningMeasures } from "../../lib/render/hardening";
import { describeDefaultRoute, listSubnetTiersToDisplay } from "../../lib/render/network";
import { formatFlowPorts } from "./lanes";
import { type EscapedHtml, type HtmlContent, html } from "./markup";
import { drawNetworkDiagram } from "./network-diagram";
import { listSubnetContents } from "./network-rows";
import { ACCESS_DISCLAIMER, type ReportSection, renderHtmlTable } from "./section";

const ACCESS_HEADINGS: Readonly<Record<AccessEntry["kind"], string>> = {
  deploy: "Deployments",
  deployer: "Who may deploy, as the stack file lists them (doctor compares the list with IAM)",
  talos: "Talos roles",
  "sign-on": "Single sign-on",
  binding: "Other subjects of the program's bindings",
  "service-account": "The program's service accounts that are or can become cluster-admin",
  network: "Only a network path",
  function: "Palisade's functions",
};

export function buildAccessSection(access: readonly AccessEntry[]): ReportSection {
  const renderAnswer = ({ value, reason }: AccessAnswer) => html`<b>${value}</b>${reason ? `: ${reason}` : ""}`;
  return {
    id: "access",
    title: "Who has access",
    content: html`<p>${ACCESS_DISCLAIMER}</p>
${renderHtmlTable(
  "reference",
  "Principals and groups",
  ["Principal", "Role", "Needs MFA", "Can get the CA keys"],
  [...groupByKey(access, ({ kind }) => kind)].map(([kind, entries]) => [
    ACCESS_HEADINGS[kind],
    entries.map((one) => [one.principal, one.role, renderAnswer(one.needsMfa), renderAnswer(one.getsCaKeys)]),
  ]),
)}`,
  };
}

export function buildNetworkSection(plan: Plan): ReportSection {
  return {
    id: "network",
    title: "Network",
    content: html`<p>On each line, a dot marks a source, and a label with the port marks a destination. All other connections are blocked.</p>
${renderKubeSpanWarning(plan)}${renderAssumedRoutesWarning(plan)}${renderDnsNote(plan)}${drawNetworkDiagram(plan)}
${renderSubnetTable(plan)}`,
  };
}

function renderSubnetTable(plan: Plan): EscapedHtml {
  return renderHtmlTable(
    "reference",
    "Subnets",
    ["Subnet", "Zone", "Egress", "In it"],
    listSubnetTiersToDisplay(plan.network).map(({ name, cidrs, subnets }) => [
      `${name} ${cidrs.join(", ")}`,
      subnets.map((subnet) => [
        subnet.id === undefined ? subnet.cidr : `${subnet.cidr} ${subnet.id}`,
        subnet.zone,
        describeDefaultRoute(plan.network, subnet.segment, subnet.zoneKey),
        name === "provisioning"
          ? "reconcile function"
          : listSubnetContents(plan, subnet.segment, subnet.zoneKey).join(", "),
      ]),
    ]),
  );
}

export function buildPortMatrixSection(plan: Plan): ReportSection {
  const { flows } = plan;
  return {
    id: "ports",
    title: "Port matrix",
    content: [
      renderKubeSpanWarning(plan),
      renderAssumedRoutesWarning(plan),
      renderDnsNote(plan),
      renderHtmlTable(
        "reference",
        `${flows.length} flows; everything else is closed`,
        ["From", "Port", "Service", "Why"],
        [...groupByKey(flows, ({ to }) => to)].map(([to, own]) => [
          `to ${to}`,
          own.map((flow) => [flow.from, formatFlowPorts(flow), flow.service, flow.reason]),
        ]),
      ),
    ],
  };
}

/**
 * Renders a warning that routes are assumed and not checked, for an existing VPC or for egress through a transit
 * gateway.
 */
function renderAssumedRoutesWarning({ network }: Plan): HtmlContent {
  if (network.vpcId === undefined && !hasCentralEgress(network)) return [];
  const what =
    network.vpcId === undefined ? "The routes behind the transit gateway" : "The VPC's routes and network ACLs";
  return html`<p class="warning">${what} are assumed, not checked. Ports that are open for the internet are also open for the private networks that they reach.</p>`;
}

/** Renders what the VPC's resolver lets out, because no flow of the port matrix shows that. */
function renderDnsNote({ dnsFirewall, network }: Plan): EscapedHtml {
  const unlimited =
    network.vpcId === undefined
      ? "It resolves every name"
      : "Unless the VPC's owner filters it, it resolves every name";
  const limit =
    dnsFirewall === undefined
      ? `${unlimited}, so DNS queries are a way out of the VPC.`
      : "A DNS Firewall limits it to the names that the cluster needs and those in network.dnsAllowList.";
  return html`<p>Security groups and network ACLs don't apply to the VPC's DNS resolver. ${limit}</p>`;
}

function renderKubeSpanWarning({ machines }: Plan) {
  return machines.cluster.kubeSpan
    ? html`<p class="warning">KubeSpan is on, so every port is open between nodes, and the matrix does not apply there.</p>`
    : [];
}

export function buildHardeningSection({ machines }: Plan): ReportSection {
  return {
    id: "hardening",
    title: "Machine configurations",
    content: renderHtmlTable(
      "reference",
      `Hardening of the nodes, Talos ${machines.cluster.contract}`,
      ["Measure", "Document and field", "Value", "Items"],
      [...groupByKey(listConfiguredHardeningMeasures(machines), ({ section }) => section)].map(
        ([section, measures]) => [
          section,
          measures.map(({ measure, field, value, items }) => [
            measure,
            html`<code>${field}</code>`,
            value,
            items.join(", "),
          ]),
        ],
      ),
    ),
  };
}

/**
 * Builds the section with the results that kube-bench will report for these nodes, so that readers can tell false
 * failures from real ones.
 */
export function buildKubeBenchSection({ machines }: Plan): ReportSection {
  const { contract, scrapedComponents } = machines.cluster;
  const expected = listExpectedKubeBenchResults("1.12", getTalosVersion(contract).layout, scrapedComponents);
  return {
    id: "kube-bench",
    title: "Expected results of kube-bench",
    content: [
      html`<p>kube-bench has no profile for Talos. With benchmark 1.12 it reports these results for correct nodes. Every other failure is a real one.</p>`,
      renderHtmlTable(
        "reference",
        `Benchmark 1.12, machine configuration ${contract}`,
        ["Controls", "Result", "Why"],
        Object.entries(KUBE_BENCH_RESULT_HEADINGS).map(([kind, heading]) => [
          heading,
          expected
            .filter((entry) => entry.kind === kind)
            .map(({ ids, result, reason }) => [ids.join(", "), result, reason]),
        ]),
      ),
    ],
  };
}
