/**
 * Collects a stack's network flows, machine configurations and cost for the gate's report, so that a later report can
 * be compared with it.
 */
import { CONFIG_NAMESPACE } from "../../config/read/check";
import { buildConfigSnapshot } from "../../model/change/config-snapshot";
import { omitUndefined } from "../../model/optional-properties";
import { getResourceNameFromUrn } from "../../model/state";
import { readSettingsForPolicies } from "../../policy/stack/environment";
import { buildStackView } from "../../policy/stack/existing-vpc";
import { isFromStackFile } from "../../policy/stack/origin";
import type { ResourceView } from "../../policy/stack/stack";
import { getStackViewForPolicies, type PulumiStateForPolicies } from "../evaluate/evaluator";
import { listReachableFlows } from "../evaluate/flows";
import { toStackResourceViews } from "../evaluate/state-view";
import { estimateMonthlyCost, type PricedResource } from "../lib/cost/cost";
import type { LoadedEnvironment } from "../lib/environment";
import { readPalisadeVersion } from "../lib/project";
import { collectChartDigests } from "./charts";
import { formatNetworkFlow } from "./flow-text";
import { collectResourceDataForChangeImpact, findHomeProvider } from "./lifecycle";
import { digestMachineConfigFields } from "./machine-fields";
import { digestProgramAndMocks } from "./mocks";
import { collectObjectOwners } from "./object-claims";
import type { ReportComparisonData } from "./report";
import { computeShortDigest } from "./resource-changes";

/**
 * Collects the data from a stack's resources that is needed to compare two gate reports, such as network flows, machine
 * configurations and cost.
 *
 * @param secrets "throw-away" if the state comes from an offline run of the Pulumi program, which generates new secrets
 * each time. "kept" for an exported state.
 * @param inClear The same state as `state`, but with the values of its secrets.
 */
export function collectResourceDataForBaselineDiff(
  state: PulumiStateForPolicies,
  secrets: "kept" | "throw-away",
  inClear?: PulumiStateForPolicies,
): ReportComparisonData {
  const { resources } = state.deployment;
  const views = toStackResourceViews(resources);
  const region = String(findHomeProvider(resources)?.inputs["region"]);
  return {
    flows: listFlows(views),
    machines: digestMachineConfigFields(state, secrets),
    lifecycles: collectResourceDataForChangeImpact(
      resources,
      secrets === "throw-away" ? inClear?.deployment.resources : [],
    ),
    charts: collectChartDigests(inClear ?? state),
    owners: collectObjectOwners(inClear ?? state),
    disabledProtections: readSettingsForPolicies(getStackViewForPolicies(state)).disabledProtections ?? [],
    release: readPalisadeVersion(),
    monthlyCost: Math.round(estimateMonthlyCost(resources as readonly PricedResource[], region).monthly),
    nodeCosts: priceNodes(resources as readonly PricedResource[], region),
  };
}

/**
 * Collects the data from the stack file that is needed to compare two gate reports, such as its configuration and the
 * digests of its secrets. This data is not available when the gate evaluates an exported state.
 */
export function collectConfigDataForBaselineDiff(
  { config, plan, stackFile }: LoadedEnvironment,
  { deployment }: PulumiStateForPolicies,
): Pick<ReportComparisonData, "configuration" | "secrets" | "encryption" | "esc" | "mocked"> {
  const { secretsprovider, encryptedkey, encryptionsalt, ...secretDigests } = stackFile.digests ?? {};
  const digests = Object.entries(secretDigests);
  const isOwn = ([key]: readonly [string, string]): boolean => key.startsWith(`${CONFIG_NAMESPACE}:`);
  const secrets = Object.fromEntries(
    digests.filter(isOwn).map(([key, value]) => [key.slice(CONFIG_NAMESPACE.length + 1), value]),
  );
  const types = [...new Set(deployment.resources.map(({ type }) => type))];
  return {
    configuration: buildConfigSnapshot(config, plan, { secrets, types }),
    ...omitUndefined({ mocked: digestProgramAndMocks(stackFile), esc: stackFile.esc }),
    encryption: omitUndefined({ secretsprovider, encryptedkey, encryptionsalt }),
    secrets: computeShortDigest(digests.filter((entry) => !isOwn(entry)).sort(), 8),
  };
}

/** Returns the monthly cost in USD of one node of each Auto Scaling group, by the group's name. */
function priceNodes(resources: readonly PricedResource[], region: string): Readonly<Record<string, number>> {
  const templates = resources.filter(({ type }) => type === "aws:ec2/launchTemplate:LaunchTemplate");
  return Object.fromEntries(
    resources
      .filter(({ type, urn }) => type === "aws:autoscaling/group:Group" && isFromStackFile(urn))
      .map((group) => {
        const singleNodeGroup = { ...group, inputs: { ...group.inputs, desiredCapacity: 1 } };
        return [
          getResourceNameFromUrn(group.urn),
          estimateMonthlyCost([...templates, singleNodeGroup], region).monthly,
        ];
      }),
  );
}

/**
 * A public CIDR block that takes the place of a prefix list. No network uses it, because RFC 2544 reserves it for
 * benchmarks.
 */
const PREFIX_LIST_PLACEHOLDER_CIDR = "198.18.0.0/15";

/**
 * Returns the stack's possible network connections, with one line of text for each.
 *
 * If a security group rule of the application gateway allows a prefix list, the analysis uses a placeholder CIDR block
 * for the list, and the lines show the list's ID. The CrossGuard policies instead assume that the list contains the
 * whole internet. That assumption is not used here, because opening the gateway to everybody would then change no line.
 */
function listFlows(resources: readonly ResourceView[]): readonly string[] {
  const usesPrefixList = ({ type, urn, props }: ResourceView): boolean =>
    type.endsWith(":SecurityGroupIngressRule") && isFromStackFile(urn) && typeof props["prefixListId"] === "string";
  const id = resources.find(usesPrefixList)?.props["prefixListId"];
  const traced = resources.map((resource) =>
    usesPrefixList(resource)
      ? { ...resource, props: { ...resource.props, prefixListId: null, cidrIpv4: PREFIX_LIST_PLACEHOLDER_CIDR } }
      : resource,
  );
  const flows = listReachableFlows(buildStackView(traced)).map(formatNetworkFlow);
  return typeof id === "string" ? flows.map((text) => text.replace(PREFIX_LIST_PLACEHOLDER_CIDR, () => id)) : flows;
}
