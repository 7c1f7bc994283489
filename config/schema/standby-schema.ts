/**
 * Defines the `standby` section of the stack file. A standby is an environment that takes over another environment's
 * applications after a disaster, or in a migration.
 */
import { z } from "zod";
import type { ChangeCondition } from "./change-conditions";
import {
  defineAccessChangeEffect,
  defineCapacityLossEffect,
  defineInPlaceEffect,
  describeListChange,
  describeSetOrRemoved,
  markAdditionAsRoutine,
} from "./effects";
import { defineStackFileKey, withCustomValidation } from "./key-declaration";
import { validateRegionName } from "./regions";

/** The stages of a standby, in order. A real failover skips "rehearsal". */
export const STANDBY_STAGES = ["waiting", "rehearsal", "workloads", "active"] as const;
export type StandbyStage = (typeof STANDBY_STAGES)[number];

/**
 * Matches the name of an environment, which is its stack's name. Its length is limited because the deploy role's
 * policies and the permissions boundary repeat it, and IAM limits their size.
 */
export const ENVIRONMENT_NAME_PATTERN = /^[a-z](?:[a-z0-9-]{0,28}[a-z0-9])?$/;

export const environmentNameSchema = withCustomValidation(z.string(), (name) =>
  ENVIRONMENT_NAME_PATTERN.test(name)
    ? undefined
    : { wrong: "must be the name of an environment", fix: "use NAME of its file Pulumi.NAME.yaml, such as prod" },
);

const overrideKeySchema = withCustomValidation(z.string(), (key) =>
  /^\w[^=]*$/.test(key) && !/\[\d+\]/.test(key)
    ? undefined
    : {
        wrong: "must be a key without an index or a value",
        fix: "write it as the preview does, such as workers[general].size",
      },
);

const primarySchema = z.strictObject({
  environment: defineStackFileKey(environmentNameSchema.optional(), {
    meaning: "The environment whose pod roles manifests may still name.",
    limits: "the name of an environment, whose stack file need not exist",
    absent: "no pod role is redirected",
    example: "first",
  }),
  region: defineStackFileKey(withCustomValidation(z.string(), validateRegionName).optional(), {
    meaning: "The region that images and variables may still name.",
    limits: "an AWS region",
    absent: "no region is redirected",
    example: "eu-west-3",
  }),
});
export type PrimaryReference = z.infer<typeof primarySchema>;

/**
 * Returns whether a value of `standby.stage` means active. An environment without a `standby` section (`null`) is
 * active.
 */
const isActive = (stage: unknown): boolean => stage === null || stage === "active";
const IF_DEACTIVATED: ChangeCondition = {
  label: "if it was active",
  isMet: ({ before, after }) => isActive(before) && !isActive(after),
};
const IF_ACTIVATED: ChangeCondition = {
  label: "if `active`",
  isMet: ({ before, after }) => !isActive(before) && isActive(after),
};

export const standbySchema = z.strictObject({
  of: defineStackFileKey(environmentNameSchema.optional(), {
    meaning: "The primary: the environment whose backups and volume snapshots `failover` restores.",
    limits: "another stack file of the project",
    absent: "`failover` needs `--file`, an etcd snapshot of any Talos cluster",
    example: "prod",
    onChange: [
      defineInPlaceEffect(
        describeSetOrRemoved("makes failover restore the backups of this primary", "makes failover need --file"),
      ),
    ],
  }),
  region: defineStackFileKey(withCustomValidation(z.string(), validateRegionName).optional(), {
    meaning:
      "The primary's region. From Kubernetes 1.36 on, a pod that names it in an ECR image whose replica `applications.images` has too, in `AWS_REGION` or in `AWS_DEFAULT_REGION` gets this environment's region instead.",
    limits: "an AWS region",
    absent: "the same region",
    example: "eu-west-1",
    onChange: [
      defineAccessChangeEffect(
        describeSetOrRemoved(
          "gives this environment's region to new pods that name that one in a replicated ECR image or a variable, from Kubernetes 1.36 on",
          "lets new pods keep the region that their images and variables name",
        ),
      ),
    ],
  }),
  earlierPrimaries: defineStackFileKey(z.array(primarySchema).optional(), {
    meaning:
      "The environments that the primary has replaced, if it is a standby itself. Pods that name their regions or pod roles are redirected like those that name the primary's. `init --standby-of` writes the list.",
    limits: "a list",
    absent: "only the primary's region and pod roles are redirected",
    example: [{ environment: "first", region: "eu-west-3" }],
    onChange: [
      markAdditionAsRoutine(
        defineAccessChangeEffect(
          describeListChange(
            "redirects new pods that name the regions or pod roles of the added environments, from Kubernetes 1.36 on",
            "lets new pods keep the regions and pod roles of the dropped environments",
          ),
        ),
      ),
    ],
  }),
  overrides: defineStackFileKey(z.array(overrideKeySchema).optional(), {
    meaning:
      "The keys in which the standby differs from its primary on purpose. `init --standby-of` keeps their values, and updates the others. The preview, the gate and `failover` warn of every other difference.",
    limits: "keys as the preview names them, such as `workers[general].size`, `shop:replicas` or a whole section",
    absent: "every difference is a warning, and `init --standby-of` updates nothing",
    example: ["controlPlane.count"],
    onChange: [
      defineInPlaceEffect(
        describeListChange(
          "accepts that the added keys differ from the primary",
          "warns if the dropped keys differ from the primary",
        ),
      ),
    ],
  }),
  stage: defineStackFileKey(z.enum(STANDBY_STAGES).default("waiting"), {
    meaning: [
      "The progress of the failover. The command `failover` writes it. Once `active` is deployed, `up` and `failover` reject an earlier stage, except in [an undo](../runbooks/old-primary.md#undo-the-replacement).",
      "",
      "- `waiting`: `up` deploys the cluster and its add-ons, but no DNS record of a gateway and none of the program's own resources. Flux is suspended.",
      "- `rehearsal`: like `workloads`, between `failover --rehearse` and `--end-rehearsal`. In the program, `cluster.isRehearsal` is true.",
      "- `workloads`: `up` deploys everything but the DNS records.",
      "- `active`: `up` also writes the DNS records, and overwrites those of the primary.",
    ].join("\n"),
    limits: STANDBY_STAGES.map((stage) => `\`${stage}\``).join(", "),
    example: "active",
    onChange: [
      defineAccessChangeEffect("sends the gateways' requests to this environment", IF_ACTIVATED),
      defineCapacityLossEffect("deletes the gateways' DNS records", IF_DEACTIVATED),
    ],
  }),
});
export type StandbyConfig = z.infer<typeof standbySchema>;

/** Returns the standby stage of an environment. An environment that is not a standby is active. */
export function getStandbyStage({ standby }: { readonly standby?: StandbyConfig | undefined }): StandbyStage {
  return standby?.stage ?? "active";
}
