/**
 * Describes the GuardDuty detector's resource type, and the deploy role's permissions for it. A region has one
 * detector. Its ID isn't known in advance, and AWS doesn't check tags on an existing detector.
 */

import { grantCalls, limitToNew, made } from "../deploy-role/grant";
import { arn } from "../names";
import { column } from "./query";
import { type AwsService, type AwsTypes, listCalls } from "./service";

const TYPES: AwsTypes = {
  "aws:guardduty/detector:Detector": {
    calls: {
      create: ["CreateDetector", "TagResource", "iam:CreateServiceLinkedRole", "iam:GetRole"],
      read: ["GetDetector"],
      update: ["UpdateDetector", "TagResource", "UntagResource", "iam:GetRole"],
      delete: ["DeleteDetector"],
    },
    form: { form: /^[0-9a-f]{32}$/, example: "00b00fd5aecc0ab60a708659477e9617" },
    mockId: ({ hex }) => hex.slice(0, 32),
    lookup: { identity: [], command: "guardduty list-detectors", query: column("DetectorIds", "@") },
  },
};

const grant = grantCalls("services", "guardduty");

export const GUARDDUTY: AwsService = {
  prefix: "guardduty",
  types: TYPES,
  grants: (config) => [
    grant("DetectorMake", ["CreateDetector"], "*", made(config)),
    grant("DetectorTagMade", ["TagResource"], "*", limitToNew(config, [config.account.region])),
    grant("Detector", listCalls(TYPES, ["CreateDetector"]), arn(config, "guardduty", "detector/*")),
  ],
};
