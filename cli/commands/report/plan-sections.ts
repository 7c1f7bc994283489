/**
 * Renders the sections of the HTML report that come from an environment's plan: the network, the port matrix, the
 * hardening of the nodes, and the expected results of kube-bench.
 */

import { expectedResults, KUBE_BENCH_KINDS } from "../../../model/add-ons/kube-bench-results";
import { grouped } from "../../../model/grouped";
import { hasCentralEgress } from "../../../model/network/central-egress";
import type { Plan } from "../../../model/plan";
import { measuresOf } from "../../lib/render/hardening";
import { listTiers, wayOut } from "../../lib/render/network";
import { portText } from "./lanes";
import { type Content, html, type Markup } from "./markup";
import { networkPicture } from "./network-picture";
import { contentsOf } from "./network-rows";
import { type Section, table } from "./section";

export function networkSection(plan: Plan): Section {
  return {
    id: "network",
    title: "Network",
    content: html`<p>On each line, a dot marks a source, and a label with the port marks a destination. All other connections are blocked.</p>
${kubeSpanWarning(plan)}${warnOfOthers(plan)}${networkPicture(plan)}
${subnetTable(plan)}`,
  };
}

function subnetTable(plan: Plan): Markup {
  return table(
    "reference",
    "Subnets",
    ["Subnet", "Zone", "Egress", "In it"],
    listTiers(plan.network).map(({ name, cidrs, subnets }) => [
      `${name} ${cidrs.join(", ")}`,
      subnets.map((subnet) => [
        subnet.id === undefined ? subnet.cidr : `${subnet.cidr} ${subnet.id}`,
        subnet.zone,
        wayOut(plan.network, subnet.segment, subnet.zoneKey),
        name === "provisioning" ? "reconcile function" : contentsOf(plan, subnet.segment, subnet.zoneKey).join(", "),
      ]),
    ]),
  );
}

export function portSection(plan: Plan): Section {
  const { flows } = plan;
  return {
    id: "ports",
    title: "Port matrix",
    content: [
      kubeSpanWarning(plan),
      warnOfOthers(plan),
      table(
        "reference",
        `${flows.length} flows; everything else is closed`,
        ["From", "Port", "Service", "Why"],
        [...grouped(flows, ({ to }) => to)].map(([to, own]) => [
          `to ${to}`,
          own.map((flow) => [flow.from, portText(flow), flow.service, flow.reason]),
        ]),
      ),
    ],
  };
}

/**
 * Renders a warning that routes are assumed and not checked, for an existing VPC or for egress through a transit
 * gateway.
 */
function warnOfOthers({ network }: Plan): Content {
  if (network.vpcId === undefined && !hasCentralEgress(network)) return [];
  const what =
    network.vpcId === undefined ? "The routes behind the transit gateway" : "The VPC's routes and network ACLs";
  return html`<p class="warning">${what} are assumed, not checked. Ports that are open for the internet are also open for the private networks that they reach.</p>`;
}

function kubeSpanWarning({ machines }: Plan) {
  return machines.cluster.kubeSpan
    ? html`<p class="warning">KubeSpan is on, so every port is open between nodes, and the matrix does not apply there.</p>`
    : [];
}

export function hardeningSection({ machines }: Plan): Section {
  return {
    id: "hardening",
    title: "Machine configurations",
    content: table(
      "reference",
      `Hardening of the nodes, Talos ${machines.cluster.contract}`,
      ["Measure", "Document and field", "Value", "Items"],
      [...grouped(measuresOf(machines), ({ section }) => section)].map(([section, measures]) => [
        section,
        measures.map(({ measure, field, value, items }) => [
          measure,
          html`<code>${field}</code>`,
          value,
          items.join(", "),
        ]),
      ]),
    ),
  };
}

/**
 * Builds the section with the results that kube-bench will report for these nodes, so that readers can tell false
 * failures from real ones.
 */
export function kubeBenchSection({ machines }: Plan): Section {
  const { contract, scrapedComponents } = machines.cluster;
  const expected = expectedResults("1.12", contract, scrapedComponents);
  return {
    id: "kube-bench",
    title: "Expected results of kube-bench",
    content: [
      html`<p>kube-bench has no profile for Talos. With benchmark 1.12 it reports these results for correct nodes. Every other failure is a real one.</p>`,
      table(
        "reference",
        `Benchmark 1.12, machine configuration ${contract}`,
        ["Controls", "Result", "Why"],
        Object.entries(KUBE_BENCH_KINDS).map(([kind, heading]) => [
          heading,
          expected
            .filter((one) => one.kind === kind)
            .map(({ ids, result, reason }) => [ids.join(", "), result, reason]),
        ]),
      ),
    ],
  };
}
