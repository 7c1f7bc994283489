import * as guardduty from "@pulumi/aws/guardduty";
import type * as pulumi from "@pulumi/pulumi";
import { Component, tagged } from "../component";

export interface ThreatDetectionArgs {
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * Enables GuardDuty for the account in the home region. Only one environment in each account and region can use this
 * component, because AWS rejects a second GuardDuty detector.
 */
export class ThreatDetection extends Component {
  constructor(name: string, args: ThreatDetectionArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ThreatDetection", name, opts);
    new guardduty.Detector(
      name,
      // GuardDuty reports an ongoing threat again every 15 minutes, instead of AWS's default of every six hours.
      { enable: true, findingPublishingFrequency: "FIFTEEN_MINUTES", tags: tagged(args.tags, name) },
      this.child(),
    );
    this.registerOutputs();
  }
}
