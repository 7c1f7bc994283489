import * as guardduty from "@pulumi/aws/guardduty";
import type * as pulumi from "@pulumi/pulumi";
import { Component, tagged } from "../component";

export interface ThreatDetectionArgs {
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * Enables GuardDuty for the account in the home region. A GuardDuty detector has no name, and AWS rejects a second one
 * in the same account and region.
 */
export class ThreatDetection extends Component {
  constructor(name: string, args: ThreatDetectionArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ThreatDetection", name, opts);
    new guardduty.Detector(
      name,
      // `findingPublishingFrequency` is how often GuardDuty reports an ongoing threat again. AWS's default is six
      // hours.
      { enable: true, findingPublishingFrequency: "FIFTEEN_MINUTES", tags: tagged(args.tags, name) },
      this.child(),
    );
    this.registerOutputs();
  }
}
