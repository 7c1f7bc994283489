/**
 * Collects a stack's network flows, machine configurations and cost for the gate's report, so that a later report can
 * be compared with it.
 */
import { NAMESPACE } from "../../../config/read/check";
import { describeConfiguration } from "../../../model/change/configuration";
import { defined } from "../../../model/defined";
import { resourceName } from "../../../model/state";
import { AWS_PROVIDER } from "../../../policy/stack/aws-types";
import { viewStack } from "../../../policy/stack/existing-vpc";
import { isFromStackFile } from "../../../policy/stack/origin";
import type { ResourceView } from "../../../policy/stack/stack";
import { type ReachableFlow, reachableFlows } from "../../evaluate/flows";
import type { State } from "../../evaluate/judge";
import { outputsView } from "../../evaluate/state-view";
import { costOf, type PricedResource } from "../../lib/cost/cost";
import type { LoadedEnvironment } from "../../lib/environment";
import { palisadeVersion } from "../../lib/project";
import { collectCharts } from "./charts";
import { collectLifecycles } from "./lifecycle";
import { machineFields } from "./machine-fields";
import { describeMocks } from "./mocks";
import type { Contents } from "./report";
import { digest } from "./resource-changes";

/**
 * Collects the comparison data that can be read from a stack's resources.
 *
 * @param secrets "throw-away" for a recorded program, whose secrets are new in each run.
 * @param inClear The same state with the values of its secrets.
 */
export function contentsOf(state: State, secrets: "kept" | "throw-away", inClear?: State): Contents {
  const { resources } = state.deployment;
  const views = resources.map((resource) => outputsView(resource));
  const region = String(views.find(({ type }) => type === AWS_PROVIDER)?.props["region"]);
  return {
    flows: listFlows(views),
    machines: machineFields(state, secrets),
    lifecycles: collectLifecycles(resources, secrets === "throw-away" ? inClear?.deployment.resources : []),
    charts: collectCharts(inClear ?? state),
    release: palisadeVersion(),
    monthlyCost: Math.round(costOf(resources as readonly PricedResource[], region).monthly),
    nodeCosts: priceNodes(resources as readonly PricedResource[], region),
  };
}

/** Collects the comparison data that comes from the stack file, which an exported state doesn't have. */
export function describeEnvironment(
  { config, plan, stackFile }: LoadedEnvironment,
  { deployment }: State,
): Pick<Contents, "configuration" | "secrets" | "encryption" | "mocked"> {
  const { secretsprovider, encryptedkey, ...ofSecrets } = stackFile.digests ?? {};
  const digests = Object.entries(ofSecrets);
  const isOwn = ([key]: readonly [string, string]): boolean => key.startsWith(`${NAMESPACE}:`);
  const secrets = Object.fromEntries(
    digests.filter(isOwn).map(([key, value]) => [key.slice(NAMESPACE.length + 1), value]),
  );
  const types = [...new Set(deployment.resources.map(({ type }) => type))];
  return {
    configuration: describeConfiguration(config, plan, { secrets, types }),
    ...defined({ mocked: describeMocks(stackFile) }),
    encryption: defined({ secretsprovider, encryptedkey }),
    secrets: digest(digests.filter((entry) => !isOwn(entry)).sort(), 8),
  };
}

/** Returns the monthly cost in USD of one node of each Auto Scaling group, by the group's name. */
function priceNodes(resources: readonly PricedResource[], region: string): Readonly<Record<string, number>> {
  const templates = resources.filter(({ type }) => type === "aws:ec2/launchTemplate:LaunchTemplate");
  return Object.fromEntries(
    resources
      .filter(({ type }) => type === "aws:autoscaling/group:Group")
      .map((group) => {
        const one = { ...group, inputs: { ...group.inputs, desiredCapacity: 1 } };
        return [resourceName(group.urn), costOf([...templates, one], region).monthly];
      }),
  );
}

/**
 * A public CIDR block that takes the place of a prefix list. No network uses it, because RFC 2544 reserves it for
 * benchmarks.
 */
const STAND_IN = "198.18.0.0/15";

/**
 * Returns the stack's possible network connections, one text for each.
 *
 * The policies treat the gateway's prefix list as the whole internet, which is the worst case. That would hide the
 * removal of the list from a comparison, so here the list is traced as a CIDR block of its own, and shown by its ID.
 */
function listFlows(resources: readonly ResourceView[]): readonly string[] {
  const isListed = ({ type, urn, props }: ResourceView): boolean =>
    type.endsWith(":SecurityGroupIngressRule") && isFromStackFile(urn) && typeof props["prefixListId"] === "string";
  const id = resources.find(isListed)?.props["prefixListId"];
  const traced = resources.map((one) =>
    isListed(one) ? { ...one, props: { ...one.props, prefixListId: null, cidrIpv4: STAND_IN } } : one,
  );
  const flows = reachableFlows(viewStack(traced)).map(flowText);
  return typeof id === "string" ? flows.map((text) => text.replace(STAND_IN, () => id)) : flows;
}

/**
 * Formats a flow as text, such as "admin-network to control-plane: tcp 6443 by load balancer api, transit gateway for
 * 10.200.10.0/24".
 */
function flowText({ from, to, protocol, ports, via, addresses, certain }: ReachableFlow): string {
  const what = [
    ports === "" ? protocol : `${protocol} ${ports}`,
    ...(via.length === 0 ? [] : [`by ${via.join(", ")}`]),
    ...(addresses.length === 0 ? [] : [`for ${addresses.join(", ")}`]),
  ];
  return `${from} to ${to}: ${what.join(" ")}${certain ? "" : ", perhaps"}`;
}
