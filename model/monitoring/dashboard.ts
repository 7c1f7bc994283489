/**
 * Plans the environment's CloudWatch dashboard, in the format of "Dashboard Body Structure and Syntax" in the
 * CloudWatch API Reference. The dashboard refers to alarms by name and to resources by tag, so it contains no resource
 * ID, and stays the same when nodes are replaced.
 */

import { getArnPartition } from "../../config/schema/regions";
import { ENVIRONMENT_TAG } from "../deploy-role/grant";
import type { Plan } from "../plan";
import { listAlarmNames } from "./alarm-names";
import { listHealthAlarms } from "./health";

export interface DashboardWidget {
  readonly type: "alarm" | "explorer" | "metric";
  readonly width: number;
  readonly height: number;
  readonly properties: Readonly<Record<string, unknown>>;
}

export interface DashboardPlan {
  readonly name: string;
  readonly body: { readonly start: string; readonly widgets: readonly DashboardWidget[] };
}

interface ResourceGraphs {
  readonly title: string;
  readonly resourceType: string;
  /** The statistic to show for each metric, by the metric's name. */
  readonly metrics: Readonly<Record<string, "Average" | "Maximum" | "Sum">>;
  readonly exists?: (plan: Plan) => boolean;
}

const GRID_COLUMNS = 24;
const GRAPH = { width: 6, height: 6 } as const;

/**
 * The dashboard's graphs for each type of resource. AWS publishes these metrics by default, so nothing has to be turned
 * on.
 */
const RESOURCE_GRAPHS: readonly ResourceGraphs[] = [
  {
    title: "Instances",
    resourceType: "AWS::EC2::Instance",
    metrics: { CPUUtilization: "Average", StatusCheckFailed: "Maximum", NetworkIn: "Sum", NetworkOut: "Sum" },
  },
  {
    title: "Load balancers",
    resourceType: "AWS::ElasticLoadBalancingV2::LoadBalancer/NetworkELB",
    metrics: { ActiveFlowCount: "Average", NewFlowCount: "Sum", ProcessedBytes: "Sum", TCP_Target_Reset_Count: "Sum" },
  },
  {
    title: "NAT gateways",
    resourceType: "AWS::EC2::NatGateway",
    metrics: {
      BytesOutToDestination: "Sum",
      BytesInFromDestination: "Sum",
      ErrorPortAllocation: "Sum",
      PacketsDropCount: "Sum",
    },
    exists: ({ network }) => network.natZoneKeys.length > 0,
  },
  {
    title: "Lambda functions",
    resourceType: "AWS::Lambda::Function",
    metrics: { Invocations: "Sum", Errors: "Sum", Duration: "Maximum", Throttles: "Sum" },
  },
];

export function planDashboard(plan: Plan): DashboardPlan {
  const { id, region } = plan.account;
  const names = listAlarmNames(plan);
  const toAlarmArn = (name: string): string =>
    `arn:${getArnPartition(region)}:cloudwatch:${region}:${id}:alarm:${name}`;
  const states: DashboardWidget = {
    type: "alarm",
    width: GRID_COLUMNS,
    height: GRAPH.height,
    // This sort order puts the alarms that are firing at the top.
    properties: { title: "Alarms", alarms: names.map(toAlarmArn), sortBy: "stateUpdatedTimestamp" },
  };
  // Each alarm gets a graph. A graph that has an alarm as its annotation shows that alarm's metric and threshold.
  const graphs = names.map((name): DashboardWidget => {
    const key = name.slice(plan.prefix.length + 1);
    const metric = listHealthAlarms(plan).find((alarm) => alarm.key === key)?.metric;
    const title = metric === undefined ? key : `${key}: ${metric}`;
    const annotations = { alarms: [toAlarmArn(name)] };
    return { type: "metric", ...GRAPH, properties: { title, region, view: "timeSeries", annotations } };
  });
  const resources = RESOURCE_GRAPHS.filter(({ exists }) => exists?.(plan) ?? true).map((resourceGraphs) =>
    planExplorer(plan, resourceGraphs),
  );
  return { name: plan.prefix, body: { start: "-PT12H", widgets: [states, ...resources, ...graphs] } };
}

/** Plans a metrics explorer widget, which shows the resources of one type that have the environment's tag. */
function planExplorer({ environment }: Plan, { title, resourceType, metrics }: ResourceGraphs): DashboardWidget {
  return {
    type: "explorer",
    width: GRID_COLUMNS,
    height: GRAPH.height + 1,
    properties: {
      title,
      metrics: Object.entries(metrics).map(([metricName, stat]) => ({ metricName, resourceType, stat })),
      labels: [{ key: ENVIRONMENT_TAG, value: environment }],
      period: 300,
      widgetOptions: { view: "timeSeries", rowsPerPage: 1, widgetsPerRow: GRID_COLUMNS / GRAPH.width },
    },
  };
}
