import { loadEnvironment } from "../../cli/lib/environment";
import { listAlarmNames } from "../../model/monitoring/alarm-names";
import { type DashboardWidget, planDashboard } from "../../model/monitoring/dashboard";
import type { Plan } from "../../model/plan";
import { locateReleasedSample } from "../support/stack/released-samples";

const load = (environment: string, file: string): Plan => loadEnvironment({ environment, file }).plan;
const PLANS = {
  prod: load("prod", locateReleasedSample("prod")),
  minimal: load("dev", "examples/minimal/Pulumi.dev.yaml"),
  isolated: load("prod", "examples/air-gapped/Pulumi.prod.yaml"),
};

function listProperties(plan: Plan, type: DashboardWidget["type"]): readonly DashboardWidget["properties"][] {
  return planDashboard(plan).body.widgets.flatMap((widget) => (widget.type === type ? [widget.properties] : []));
}

describe.each(Object.entries(PLANS))("the dashboard of %s", (_, plan) => {
  const { id, region } = plan.account;
  const alarms = listAlarmNames(plan).map((name) => `arn:aws:cloudwatch:${region}:${id}:alarm:${name}`);

  test("has the state and a graph of every alarm", () => {
    expect(listProperties(plan, "alarm")).toMatchObject([{ alarms }]);
    expect(listProperties(plan, "metric")).toMatchObject(
      alarms.map((arn) => ({ region, annotations: { alarms: [arn] } })),
    );
  });

  test("shows only resources of its environment", () => {
    const labels = [{ key: "palisade:environment", value: plan.tags["palisade:environment"] }];
    expect(listProperties(plan, "explorer").length).toBeGreaterThan(2);
    for (const explorer of listProperties(plan, "explorer")) expect(explorer).toMatchObject({ labels });
  });

  test("is within the limits of the CloudWatch API Reference", () => {
    const { name, body } = planDashboard(plan);
    expect(name).toMatch(/^[\w-]{1,255}$/);
    expect(body.widgets.length).toBeLessThanOrEqual(500);
    expect(alarms.length).toBeLessThanOrEqual(100);
    expect(body.widgets.filter(({ width }) => width > 24)).toEqual([]);
  });
});

test("a dashboard has no graph of what the environment lacks", () => {
  const render = (plan: Plan): string => JSON.stringify(planDashboard(plan));
  for (const word of ["NatGateway", "alert-vpn-certificate"]) {
    expect(render(PLANS.prod)).toContain(word);
    expect(render(PLANS.isolated)).not.toContain(word);
  }
});
