/**
 * Describes the GuardDuty detector's resource type, and the deploy role's permissions for it. The permissions cover the
 * region's one detector whoever owns it, because its ID isn't known in advance, and AWS doesn't check tags on an
 * existing detector.
 */

import {
  createServiceGrantBuilder,
  limitTaggingToNewResources,
  requireEnvironmentRequestTag,
} from "../deploy-role/grant";
import { buildArn } from "../names";
import { buildJmesPathFieldQuery } from "./lookup-queries";
import { type AwsResourceTypes, type AwsService, listSameServiceIamActionsForTypes } from "./service";

const TYPES: AwsResourceTypes = {
  "aws:guardduty/detector:Detector": {
    calls: {
      create: ["CreateDetector", "TagResource", "iam:CreateServiceLinkedRole", "iam:GetRole"],
      read: ["GetDetector"],
      update: ["UpdateDetector", "TagResource", "UntagResource", "iam:GetRole"],
      delete: ["DeleteDetector"],
    },
    form: { form: /^[0-9a-f]{32}$/, example: "00b00fd5aecc0ab60a708659477e9617" },
    mockId: ({ hex }) => hex.slice(0, 32),
    lookup: { identity: [], command: "guardduty list-detectors", query: buildJmesPathFieldQuery("DetectorIds", "@") },
  },
};

const grant = createServiceGrantBuilder("services", "guardduty");

export const GUARDDUTY_SERVICE: AwsService = {
  prefix: "guardduty",
  types: TYPES,
  grants: (config) => [
    grant("DetectorMake", ["CreateDetector"], "*", requireEnvironmentRequestTag(config)),
    grant("DetectorTagMade", ["TagResource"], "*", limitTaggingToNewResources(config, [config.account.region])),
    grant(
      "Detector",
      listSameServiceIamActionsForTypes(TYPES, ["CreateDetector"]),
      buildArn(config, "guardduty", "detector/*"),
    ),
  ],
};
