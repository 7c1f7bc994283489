/** The points at which the first `up` of `staging` fails, and the tests that end each of them in both ways. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CLUSTER_DOWN } from "../../rigs/mock-cloud/cluster-model";
import { CALL_ERROR, FAILED_CALL, REJECTED_CALL } from "../../rigs/mock-cloud/failed-call";
import {
  FAILED_LOAD_BALANCER_ERROR,
  FAILED_NAT_GATEWAY_ERROR,
  formatFailedFunctionError,
} from "../../rigs/mock-cloud/provider-errors";
import { type Ended, expectEnd } from "./account";
import { type FailureSite, REMOVAL_LINK } from "./failure-site";

const CONTROL_PLANE = ["control-plane-a", "control-plane-b", "control-plane-c"];
const WORKERS = "workers-general";

export interface FailurePoint {
  /** The mock providers' variables for as long as the cause remains. */
  readonly fault?: NodeJS.ProcessEnv;
  /** Runs the first `up`, if it takes more than those variables. */
  readonly fail?: (site: FailureSite) => Promise<Ended>;
  /** What the first `up` must print. */
  readonly says: readonly string[];
  /** The control plane nodes that it leaves. */
  readonly nodes: readonly string[];
  readonly hasKubernetesResources?: boolean;
  /** The commands that lead from there to a whole environment, once the cause is gone. */
  readonly repair: readonly string[];
}

const reject = (label: string, error: string) => ({ [REJECTED_CALL]: label, [CALL_ERROR]: error });
const failHalfway = (label: string, error: string) => ({ [FAILED_CALL]: label, [CALL_ERROR]: error });
const deny = (action: string) =>
  `api error AccessDenied: User: arn:aws:sts::123456789012:assumed-role/palisade-staging-deploy/alice is not authorized to perform: ${action} with an explicit deny in a service control policy`;
const failFunction = (name: string) => failHalfway(`Function::${name}`, formatFailedFunctionError(name));

export const POINTS = {
  "the network": {
    fault: reject("Eip::network-nat-a", "creating EC2 EIP: api error AddressLimitExceeded"),
    says: ["quota of Elastic IPs", REMOVAL_LINK],
    nodes: [],
    repair: ["up"],
  },
  "a NAT gateway": {
    fault: failHalfway("NatGateway::network-nat-a", FAILED_NAT_GATEWAY_ERROR),
    says: ["AWS could not start a new NAT Gateway", REMOVAL_LINK],
    nodes: [],
    repair: ["pulumi state", "up"],
  },
  "the load balancer": {
    fault: failHalfway("LoadBalancer::api-load-balancer-internal", FAILED_LOAD_BALANCER_ERROR),
    says: ["AWS could not start a new Load Balancer", REMOVAL_LINK],
    nodes: CONTROL_PLANE,
    repair: ["aws elbv2", "pulumi destroy", "up"],
  },
  IAM: {
    fault: reject("Role::roles-provisioning", deny("iam:CreateRole")),
    says: ["iam:CreateRole", "service control policy", REMOVAL_LINK],
    nodes: [],
    repair: ["up"],
  },
  "the reconcile function": {
    fault: failFunction("reconcile"),
    says: ["Lambda could not start a new function", REMOVAL_LINK],
    nodes: [],
    repair: ["pulumi destroy", "up"],
  },
  "the backups' function": {
    fault: failFunction("backups-etcd"),
    says: ["Lambda could not start a new function", REMOVAL_LINK],
    nodes: CONTROL_PLANE,
    hasKubernetesResources: true,
    repair: ["pulumi destroy", "up"],
  },
  "an instance": {
    fault: reject("Instance::control-plane-c", "creating EC2 Instance: api error VcpuLimitExceeded"),
    says: ["quota of vCPUs", REMOVAL_LINK],
    nodes: CONTROL_PLANE.slice(0, 2),
    repair: ["up"],
  },
  "the bastion": {
    fault: reject("Instance::bastion", "creating EC2 Instance: api error VcpuLimitExceeded"),
    says: ["Instance::bastion was not deployed", "quota of vCPUs", REMOVAL_LINK],
    nodes: CONTROL_PLANE,
    repair: ["up"],
  },
  "an optional part": {
    fault: reject("Detector::threat-detection", deny("guardduty:CreateDetector")),
    says: ["guardduty:CreateDetector", "To turn it off", REMOVAL_LINK],
    nodes: CONTROL_PLANE,
    hasKubernetesResources: true,
    repair: ["up"],
  },
  "a Helm release": {
    fault: failHalfway("Release::add-ons-cilium", "failed to become available within allocated timeout"),
    says: ["failed to become available", REMOVAL_LINK],
    nodes: CONTROL_PLANE,
    hasKubernetesResources: true,
    repair: ["up"],
  },
  // The function reports the problem after 15 minutes, and the first run ends 6 minutes later. The second needs 5.
  "a slow etcd": {
    fail: (site) => {
      site.clusterStart.delay(26 * 60);
      return site.up();
    },
    says: ["etcd is not running", REMOVAL_LINK],
    nodes: CONTROL_PLANE,
    repair: ["up"],
  },
  "Ctrl-C": {
    fail: interruptWhileEtcdStarts,
    says: ["up was interrupted. To continue: npx palisade up staging"],
    nodes: CONTROL_PLANE,
    repair: ["up"],
  },
} satisfies Record<string, FailurePoint>;

async function interruptWhileEtcdStarts(site: FailureSite): Promise<Ended> {
  site.clusterStart.delay(Number.MAX_SAFE_INTEGER);
  const timer = setInterval(() => {
    if (site.clusterStart.seconds === 0) return;
    clearInterval(timer);
    site.account.signal("SIGINT");
  }, 50);
  const ended = await site.up().finally(() => clearInterval(timer));
  site.clusterStart.delay(site.clusterStart.seconds + 120);
  return ended;
}

/** Declares the tests of some points. */
export function describeFirstFailures(site: FailureSite, names: readonly (keyof typeof POINTS)[]): void {
  describe.each(names)("a first up that fails at %s", (name) => {
    const { fault = {}, fail, says, nodes, hasKubernetesResources = false, repair }: FailurePoint = POINTS[name];
    const warnsOfData = ({ text }: Ended): boolean => text.includes("This cluster may hold data");

    let failed: Ended;

    it("names the cause and the way out", async () => {
      await site.restore("bootstrapped");
      site.fault = fault;
      const ended = await (fail?.(site) ?? site.up());
      failed = ended;
      await site.save("failed");
      expect(ended.code).not.toBe(0);
      for (const part of says) expect(ended.text).toContain(part);
      expect(site.listNodes().filter((node) => !node.startsWith(WORKERS))).toEqual(nodes);
      if (nodes.length === 0) expect(site.listNodes()).toEqual([]);
      expect(warnsOfData(ended)).toBe(hasKubernetesResources);
      // A function that this run has failed to create is not an outage to wait for.
      expect(ended.text).not.toContain("the Lambda function does not");
    });

    it("is repaired once the cause is gone", async () => {
      await site.restore("failed");
      site.fault = {};
      const start = site.cloud.journal().length;
      const followed = await site.followMessages(failed, 2);
      expect(followed.map(([command]) => command)).toEqual(repair);
      for (const [, ended] of followed) expectEnd(ended, 0);
      expect(followed.map(([, { text }]) => text).join()).not.toContain("still down");
      const deleted = site.cloud.journal().filter(({ operation }, index) => index >= start && operation === "delete");
      expect(deleted.filter(({ urn }) => !urn.endsWith(`:${fault[FAILED_CALL]}`))).toEqual([]);
      await site.expectRepaired();
    });

    it("is removed while the cause remains", async () => {
      await site.restore("failed");
      site.fault = fault;
      expect(warnsOfData(await site.giveUp())).toBe(hasKubernetesResources);
    });
  });
}

/**
 * Declares tests in which the same calls fail in a deployed environment whose cluster is down. Somebody has deleted the
 * resource, so that it must be created again, and the stack file has an AMI that would replace every node.
 */
export function describeFailuresInOutage(site: FailureSite, names: readonly (keyof typeof POINTS)[]): void {
  const listProtected = async () => [
    ...(await site.readState()).filter(({ protect }) => protect).map(({ urn }) => urn),
    ...site.cloud.resources.filter(({ inputs }) => inputs["enableDeletionProtection"]).map(({ urn }) => urn),
  ];

  describe("in a deployed environment whose cluster is down", () => {
    beforeAll(async () => {
      await site.restore("bootstrapped");
      site.fault = {};
      expectEnd(await site.up(), 0);
      site.clusterStart.finish();
      writeFileSync(join(site.cloudFolder, CLUSTER_DOWN), "");
      site.account.edit("Pulumi.staging.yaml", (text) =>
        text.replace(/owner: "\d+"\n +name: talos-.*/, "id: ami-00000000000000003"),
      );
      expect(site.account.read("Pulumi.staging.yaml")).toContain("ami-00000000000000003");
      await site.save("down");
    });

    it.each(names)("a failure at %s removes no member and lifts no protection", async (name) => {
      const { fault = {} }: FailurePoint = POINTS[name];
      const label = fault[REJECTED_CALL] ?? fault[FAILED_CALL] ?? "";
      await site.restore("down");
      const { cloud } = site;
      const [members, protections, start] = [site.readMembers(), await listProtected(), cloud.journal().length];
      const lost = cloud.resources.filter(({ urn }) => urn.endsWith(label));
      expect(lost).toHaveLength(1);
      for (const resource of lost) cloud.remove(resource);
      site.fault = {};
      expectEnd(await site.type(`npx palisade shell staging -- pulumi refresh --target '**${label}'`), 0);

      site.fault = fault;
      const failed = await site.up();
      expect(failed.text).toContain(fault[CALL_ERROR]);
      site.fault = {};
      const followed = await site.followMessages(failed, 1);
      const runs = [failed, ...followed.flatMap(([command, ended]) => (command === "up" ? [ended] : []))];
      for (const { code, text } of runs) {
        expect(code).not.toBe(0);
        expect(text).not.toMatch(/removal\.md|unprotect|--continue-on-error/);
      }
      // The last run has come as far as the outage.
      expect(runs.at(-1)?.text).toContain("the majority of etcd is gone");
      expect(site.cloud.resources.filter(({ urn, unread }) => urn.endsWith(label) && !unread)).toHaveLength(1);
      expect(site.readMembers()).toEqual(members);
      const deleted = site.cloud.journal().filter(({ operation }, index) => index >= start && operation === "delete");
      expect(deleted.filter(({ urn }) => /Instance::|Invocation::|Key::|Bucket::/.test(urn))).toEqual([]);
      expect(await listProtected()).toEqual(expect.arrayContaining(protections));
    });
  });
}
