import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import type { DashboardPlan } from "../../model/monitoring/dashboard";
import { Component } from "../component";

/** The environment's CloudWatch dashboard. It has no tags, because the AWS provider supports none for a dashboard. */
export class Dashboard extends Component {
  constructor(name: string, dashboard: DashboardPlan, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Dashboard", name, opts);
    const dashboardBody = JSON.stringify(dashboard.body);
    new cloudwatch.Dashboard(name, { dashboardName: dashboard.name, dashboardBody }, this.child());
    this.registerOutputs({});
  }
}
