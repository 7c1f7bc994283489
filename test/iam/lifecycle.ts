/** Tests for the requests that the real AWS provider sent while it created, updated, refreshed and destroyed a stack. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { buildDeployIamPolicies } from "../../cli/setup/deploy-policies";
import type { StackFile } from "../../config/read/stack-file";
import { collectRequiredActions, IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../model/deploy-role/type-actions";
import type { Observer } from "../rigs/drills/moto";
import { TEST_STATE_BACKEND } from "../support/model/deploy-role/backend";
import { Audit, type Deployment, type Findings } from "./audit";
import { decodeOperation } from "./operation";

const PHASES = ["create", "update", "refresh", "destroy"] as const;
type Phase = (typeof PHASES)[number];

export interface Lifecycle {
  readonly first: StackFile;
  /** From the update on. It moves applications from the pool `ingress` to `general`. */
  readonly second: StackFile;
  readonly exchanges: Readonly<Record<Phase, readonly Parameters<Observer>[]>>;
}

const UNRECORDED = join(__dirname, "..", "golden", "unrecorded-actions.txt");

async function loadDeployment(stackFile: StackFile): Promise<Deployment> {
  const loaded = validateAndPlanEnvironment(stackFile);
  return { plan: loaded.plan, documents: await buildDeployIamPolicies(loaded, TEST_STATE_BACKEND) };
}

/** `getLifecycle` is called after the tests that precede this block. */
export function describeRequests(getLifecycle: () => Lifecycle): void {
  describe("the provider's requests", () => {
    let first: Deployment;
    let audit: Audit;
    const findings = new Map<Phase, Findings>();
    const findParameters = (phase: Phase, action: string, name: string): readonly (string | null)[] =>
      getLifecycle()
        .exchanges[phase].flatMap(([call]) =>
          call.action === action ? decodeOperation(call).parameters.get(name) : [],
        )
        .sort();
    const nameGroups = (pool: string): readonly string[] =>
      first.plan.workers.flatMap((group) => (group.pool === pool ? group.name : []));

    beforeAll(async () => {
      const lifecycle = getLifecycle();
      first = await loadDeployment(lifecycle.first);
      audit = new Audit(first);
      for (const phase of PHASES) {
        if (phase === "update") audit.deployment = await loadDeployment(lifecycle.second);
        findings.set(phase, audit.review("deploy", lifecycle.exchanges[phase]));
      }
    });

    test.each(PHASES)("are allowed to the deploy role: %s", (phase) => {
      expect(findings.get(phase)?.problems).toEqual([]);
      expect(findings.get(phase)?.requests).toBeGreaterThan(400);
    });

    test.each([
      [":$LATEST", "lambda:InvokeFunction on"],
      ["lambda:ListTags", "lambda:ListTags on"],
      ["aws:ResourceTag/palisade:environment", "ec2:CreateSubnet on"],
    ])("would be denied if the role misspelled %s", (text, denied) => {
      const documents = JSON.parse(JSON.stringify(first.documents).replaceAll(text, "$&x")) as Deployment["documents"];
      const { problems } = new Audit({ ...first, documents }).review("deploy", getLifecycle().exchanges.create);
      expect(problems).toContainEqual(expect.stringContaining(denied));
    });

    test("cover every action of the role's tables that is not marked as unrecorded", () => {
      const unrecorded = [...collectRequiredActions(Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE))].filter(
        (action) => !audit.recorded.has(action.toLowerCase()),
      );
      if (process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined) {
        const header = "# Not in the recorded lifecycle: these come from the provider's source and AWS' documentation.";
        writeFileSync(UNRECORDED, [header, ...unrecorded.sort(), ""].join("\n"));
      }
      const marked = readFileSync(UNRECORDED, "utf8").split("\n");
      expect(unrecorded.filter((action) => !marked.includes(action))).toEqual([]);
    });

    test("send no ACL to S3", () => {
      const uploads = getLifecycle().exchanges.create.filter(([{ url }]) => url.includes("x-id=PutObject"));
      expect(uploads.map(([{ headers }]) => headers["x-amz-acl"] ?? "none")).toEqual(["none", "none", "none"]);
    });

    test("move the target group from one pool to the other", () => {
      const groups = (verb: string) =>
        findParameters("update", `autoscaling:${verb}LoadBalancerTargetGroups`, "AutoScalingGroupName");
      expect([groups("Detach"), groups("Attach")]).toEqual([nameGroups("ingress"), nameGroups("general")]);
    });

    test("delete each group while its drain hook exists", () => {
      const groups = [...nameGroups("general"), ...nameGroups("ingress")];
      expect(findParameters("destroy", "autoscaling:DeleteAutoScalingGroup", "AutoScalingGroupName")).toEqual(groups);
      expect(findParameters("destroy", "autoscaling:DeleteLifecycleHook", "LifecycleHookName")).toEqual(
        groups.map((name) => `${name}-ready`),
      );
    });
  });
}
