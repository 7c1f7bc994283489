import type { ComponentResourceOptions } from "@pulumi/pulumi";
import { Workers } from "../../components/nodes/workers";
import type { StackConfig } from "../../config/schema/schema";
import { readLaunchTemplateReference } from "../../model/aws/auto-scaling";
import { type DeployedWorkerGroup, readDeployedEnvironment } from "../../model/change/deployed";
import { getBaseTags, getClusterTags } from "../../model/names";
import { planNetwork } from "../../model/network/network";
import { planWorkerGroups } from "../../model/nodes";
import { ProgramRecording } from "../support/components/recording";
import { createStackConfig } from "../support/model/stack-config";

const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
const GROUP = "aws:autoscaling/group:Group";
const keyArn = "arn:aws:kms:eu-central-1:111122223333:key/0123";
const serviceLinkedRoleArn = "arn:aws:iam::111122223333:role/aws-service-role/autoscaling.amazonaws.com/suffix";

const pool = {
  instanceType: "m7i.xlarge",
  spot: 0,
  size: 4,
  min: 3,
  max: 7,
  volume: { sizeGiB: 120, iops: 3000, throughputMiBps: 125 },
  labels: {},
  taints: [],
};
const config: StackConfig = {
  ...createStackConfig(),
  workers: [
    { ...pool, name: "general" },
    { ...pool, name: "ingress", instanceType: "c7i.large" },
  ],
  tags: { owner: "platform" },
};
/** Stands for the user data from MachineConfigs, which has tests of its own. */
const userData = { general: "Z2VuZXJhbA==", ingress: "aW5ncmVzcw==" };
const KEYS = ["general-a", "general-b", "general-c", "ingress-a", "ingress-b", "ingress-c"];

function build(
  from: StackConfig = config,
  opts: ComponentResourceOptions = {},
  targetGroupArns: Readonly<Record<string, string>> = {},
  deployed: Readonly<Record<string, DeployedWorkerGroup>> = {},
  waitsForReady = false,
): Promise<ProgramRecording> {
  return ProgramRecording.of(() => {
    const args = {
      workers: planWorkerGroups(from, planNetwork(from)),
      userData,
      subnetIds: { "worker-a": "subnet-a", "worker-b": "subnet-b", "worker-c": "subnet-c" },
      securityGroupId: "sg-worker",
      instanceProfileName: "palisade-test-worker",
      volumesKeyArn: keyArn,
      serviceLinkedRoleArn,
      after: [],
      targetGroupArns,
      deployed,
      waitsForReady,
      tags: getBaseTags(from),
      clusterTags: getClusterTags(from),
    };
    new Workers("workers", args, opts);
  });
}

const tagsOf = (key: string) => ({
  owner: "platform",
  "palisade:environment": "test",
  "palisade:managed-by": "palisade",
  Name: `palisade-test-worker-${key}`,
  "palisade:role": "worker",
  "palisade:pool": key.slice(0, -2),
});

describe("Workers", () => {
  it("creates one launch template and one group for each pool and zone, and nothing else", async () => {
    const recording = await build();
    for (const type of [TEMPLATE, GROUP]) {
      expect(recording.all(type).map(({ urn }) => urn.split("::").at(-1))).toEqual(KEYS.map((key) => `workers-${key}`));
    }
    expect(recording.orphans()).toEqual([]);
  });

  describe("launch template", () => {
    it("requires IMDSv2 with one hop", async () => {
      for (const { inputs } of (await build()).all(TEMPLATE)) {
        expect(inputs["metadataOptions"]).toEqual({
          httpEndpoint: "enabled",
          httpTokens: "required",
          httpPutResponseHopLimit: 1,
          httpProtocolIpv6: "disabled",
          instanceMetadataTags: "disabled",
        });
      }
    });

    it("gives no public address and no key pair, and the worker group only", async () => {
      for (const { inputs } of (await build()).all(TEMPLATE)) {
        expect(inputs["networkInterfaces"]).toEqual([
          {
            deviceIndex: 0,
            associatePublicIpAddress: "false",
            deleteOnTermination: "true",
            securityGroups: ["sg-worker"],
          },
        ]);
        for (const key of ["keyName", "vpcSecurityGroupIds", "securityGroupNames"]) {
          expect(inputs).not.toHaveProperty(key);
        }
      }
    });

    it("encrypts the root volume with the environment's key", async () => {
      for (const { inputs } of (await build()).all(TEMPLATE)) {
        expect(inputs["blockDeviceMappings"]).toEqual([
          {
            deviceName: "/dev/xvda",
            ebs: {
              volumeType: "gp3",
              volumeSize: 120,
              iops: 3000,
              throughput: 125,
              encrypted: "true",
              kmsKeyId: keyArn,
              deleteOnTermination: "true",
            },
          },
        ]);
      }
    });

    it("takes image, type, profile and monitoring from the plan, and updates its default version", async () => {
      expect((await build()).inputs(TEMPLATE, "workers-ingress-b")).toMatchObject({
        name: "palisade-test-worker-ingress-b",
        imageId: "ami-0fedcba9876543210",
        instanceType: "c7i.large",
        iamInstanceProfile: { name: "palisade-test-worker" },
        monitoring: { enabled: true },
        ebsOptimized: "true",
        updateDefaultVersion: true,
      });
    });

    it("has the user data of its pool in every zone", async () => {
      const recording = await build();
      const given = KEYS.map((key) => recording.inputs(TEMPLATE, `workers-${key}`)["userData"]);
      expect(given).toEqual([...Array(3).fill(userData.general), ...Array(3).fill(userData.ingress)]);
    });
  });

  describe("group", () => {
    it("registers the nodes of one pool with the load balancer of applications", async () => {
      const recording = await build(config, {}, { ingress: "arn:web" });
      expect(recording.inputs(GROUP, "workers-ingress-a")["targetGroupArns"]).toEqual(["arn:web"]);
      expect(recording.inputs(GROUP, "workers-general-a")["targetGroupArns"]).toEqual([]);
    });

    it("keeps the hook that drains its nodes until it is deleted itself", async () => {
      const recording = await build();
      const hook = recording.one("aws:autoscaling/lifecycleHook:LifecycleHook", "workers-general-a");
      expect(hook.deletedWith).toBe(recording.one(GROUP, "workers-general-a").urn);
    });

    it("names the version of its template, never $Latest", async () => {
      const recording = await build();
      for (const key of KEYS) {
        expect(readLaunchTemplateReference(recording.inputs(GROUP, `workers-${key}`))).toEqual({
          id: recording.one(TEMPLATE, `workers-${key}`).id,
          version: "1",
        });
      }
    });

    it("is in one subnet with its share of the pool", async () => {
      const recording = await build();
      const parts = KEYS.slice(0, 3).map((key) => recording.inputs(GROUP, `workers-${key}`));
      expect(
        parts.map((inputs) => [
          inputs["vpcZoneIdentifiers"],
          inputs["minSize"],
          inputs["desiredCapacity"],
          inputs["maxSize"],
        ]),
      ).toEqual([
        [["subnet-a"], 1, 2, 3],
        [["subnet-b"], 1, 1, 2],
        [["subnet-c"], 1, 1, 2],
      ]);
    });

    it("doesn't reset the number of nodes after the start, and ignores no other change", async () => {
      const seen: Record<string, unknown> = {};
      // The recording doesn't contain ignored changes.
      await build(config, {
        transformations: [
          ({ type, name, opts }) => {
            if (type === GROUP || type === TEMPLATE) seen[`${type} ${name}`] = opts.ignoreChanges ?? [];
            return undefined;
          },
        ],
      });
      for (const key of KEYS) {
        expect(seen[`${GROUP} workers-${key}`]).toEqual(["desiredCapacity"]);
        expect(seen[`${TEMPLATE} workers-${key}`]).toEqual(["tagSpecifications", "palisadeHoldMarker"]);
      }
    });

    it("replaces nodes by a rolling refresh that never goes below the desired number, and stops if it fails", async () => {
      for (const { inputs } of (await build()).all(GROUP)) {
        expect(inputs["instanceRefresh"]).toEqual({
          strategy: "Rolling",
          preferences: {
            minHealthyPercentage: 100,
            maxHealthyPercentage: 100,
            instanceWarmup: "300",
            skipMatching: true,
            autoRollback: false,
          },
        });
      }
    });

    it("replaces a pool with surge in batches, if the launch hook waits for them, and changes nothing else", async () => {
      const surging = { ...config, workers: config.workers.map((one) => ({ ...one, surge: 25 })) };
      const listInputs = async (from: StackConfig, waitsForReady: boolean) => {
        const recording = await build(from, {}, {}, {}, waitsForReady);
        return KEYS.map((key) =>
          [GROUP, TEMPLATE].map((type) => recording.all(type).find(({ urn }) => urn.endsWith(key))?.inputs),
        );
      };
      const plain = await listInputs(config, true);
      const changed = { minHealthyPercentage: 100, maxHealthyPercentage: 125, instanceWarmup: "60" };
      const instanceRefresh = {
        strategy: "Rolling",
        preferences: { ...changed, skipMatching: true, autoRollback: false },
      };
      expect(await listInputs(surging, true)).toEqual(
        plain.map(([group, template]) => [{ ...group, instanceRefresh }, template]),
      );
      expect(await listInputs(surging, false)).toEqual(plain);
    });

    it("acts as the environment's own service-linked role, which the key policy names", async () => {
      for (const { inputs } of (await build()).all(GROUP)) {
        expect(inputs["serviceLinkedRoleArn"]).toBe(serviceLinkedRoleArn);
      }
    });

    it("terminates only instances that EC2 finds broken, and doesn't fail a run for lack of capacity", async () => {
      for (const { inputs } of (await build()).all(GROUP)) {
        expect(inputs).toMatchObject({
          healthCheckType: "EC2",
          healthCheckGracePeriod: 300,
          suspendedProcesses: ["AZRebalance"],
          waitForCapacityTimeout: "0",
          forceDelete: false,
        });
        expect(inputs).not.toHaveProperty("capacityRebalance");
      }
    });

    it("has the planned name", async () => {
      expect((await build()).inputs(GROUP, "workers-general-a")["name"]).toBe("palisade-test-worker-general-a");
    });
  });

  it("tags templates, volumes, interfaces and instances, each in only one way", async () => {
    const recording = await build();
    expect(recording.untagged([TEMPLATE], getBaseTags(config))).toEqual([]);
    for (const key of KEYS) {
      const tags = tagsOf(key);
      const template = recording.inputs(TEMPLATE, `workers-${key}`);
      const roleTags = {
        owner: "platform",
        Name: tags.Name,
        "palisade:role": "worker",
        "palisade:pool": tags["palisade:pool"],
      };
      expect(template["tags"]).toEqual(tags);
      expect(template["tagSpecifications"]).toEqual([
        { resourceType: "volume", tags: roleTags },
        { resourceType: "network-interface", tags: roleTags },
      ]);
      const allTags = recording.inputs(GROUP, `workers-${key}`)["tags"] as readonly Record<string, unknown>[];
      const groupTags = allTags.filter((tag) => tag["propagateAtLaunch"] === true);
      // For the autoscaler alone, while the group has no node to look at.
      expect(allTags.filter((tag) => !groupTags.includes(tag))).toMatchObject([
        { key: "k8s.io/cluster-autoscaler/node-template/resources/ephemeral-storage", value: "97Gi" },
        {
          key: "k8s.io/cluster-autoscaler/node-template/resources/memory",
          value: key.startsWith("general") ? "15644Mi" : "3548Mi",
        },
        {
          key: "k8s.io/cluster-autoscaler/node-template/resources/cpu",
          value: key.startsWith("general") ? "3950m" : "1950m",
        },
      ]);
      // The AWS cloud controller needs this on nodes. In the template it would replace every worker.
      const clusterTag = { "kubernetes.io/cluster/palisade-test": "owned" };
      expect(Object.fromEntries(groupTags.map((tag) => [tag["key"], tag["value"]]))).toEqual({
        ...tags,
        ...clusterTag,
      });
    }
  });

  it.each([2, 3])("stays within the 50 tags of a group, with 40 custom tags and %i labels", async (count) => {
    const createMap = (length: number) => Object.fromEntries(Array.from({ length }, (_, index) => [`k${index}`, "v"]));
    const workers = [{ ...pool, name: "general", labels: createMap(count) }];
    const { tags } = (await build({ ...config, workers, tags: createMap(40) })).inputs(GROUP, "workers-general-a");
    expect(tags).toHaveLength(50);
    expect(JSON.stringify(tags).match(/node-template\/label/g)).toHaveLength(count);
  });

  describe("a changed tag", () => {
    const NAME = "workers-general-a";
    const retagged = { ...config, tags: { owner: "shop" } };

    /** The template of a run with `retagged`, after one with `config` whose template also had `earlier`. */
    async function rerun(earlier: object, types = [TEMPLATE, GROUP]) {
      const first = await build();
      const state = types.map((type) => ({
        urn: `urn:pulumi:test::test::palisade:index:Environment$palisade:aws:Workers$${type}::${NAME}`,
        inputs: { ...first.inputs(type, NAME), ...(type === TEMPLATE && earlier) },
      }));
      let ignored: readonly string[] | undefined;
      const transformations: ComponentResourceOptions["transformations"] = [
        ({ type, name, opts }) => {
          if (type === TEMPLATE && name === NAME) ignored = opts.ignoreChanges;
          return undefined;
        },
      ];
      const second = await build(retagged, { transformations }, {}, readDeployedEnvironment(state).workerGroups);
      expect(ignored).toEqual(["palisadeHoldMarker"]);
      return { before: state[0]?.inputs, after: second.inputs(TEMPLATE, NAME) };
    }

    it.each([
      ["this release", {}],
      [
        "a release without the stack file's tags",
        {
          tagSpecifications: ["volume", "network-interface"].map((resourceType) => ({
            resourceType,
            tags: { Name: "a" },
          })),
        },
      ],
    ])("creates no version of a template of %s", async (_, earlier) => {
      const { before, after } = await rerun(earlier);
      expect(after).toEqual({ ...before, tags: expect.objectContaining({ owner: "shop" }) });
    });

    it.each([
      ["a new AMI", { imageId: "ami-00000000" }, undefined],
      ["a new instance type", { instanceType: "m6i.large" }, undefined],
      ["a group that could not be created", {}, [TEMPLATE]],
    ])("reaches volumes and interfaces with %s", async (_, earlier, types) => {
      const { after } = await rerun(earlier, types);
      expect(after["tagSpecifications"]).toMatchObject(Array(2).fill({ tags: { owner: "shop" } }));
    });
  });

  it("rebalances Spot Instances, over all types of the pool", async () => {
    const spot = { ...pool, name: "ingress", spot: 50, additionalInstanceTypes: ["m6i.xlarge"] };
    const recording = await build({ ...config, workers: [{ ...pool, name: "general" }, spot] });
    const overrides = [{ instanceType: "m7i.xlarge" }, { instanceType: "m6i.xlarge" }];
    expect(recording.inputs(GROUP, "workers-ingress-a")).toMatchObject({
      capacityRebalance: true,
      mixedInstancesPolicy: { launchTemplate: { overrides } },
    });
    expect(recording.inputs(GROUP, "workers-general-a")).not.toHaveProperty("capacityRebalance");
  });

  it("looks up a named image once for all groups", async () => {
    const named = { owner: "540036508848", name: "talos-v1.14.1-eu-central-1-amd64" };
    const recording = await build({ ...config, talos: { ...config.talos, image: named } });
    const images = recording.all(TEMPLATE).map(({ inputs }) => inputs["imageId"]);
    expect(images).toHaveLength(6);
    expect(new Set(images).size).toBe(1);
    expect(images[0]).toMatch(/^ami-[0-9a-f]{17}$/);
  });

  it("creates nothing for an environment without pools", async () => {
    const recording = await build({ ...config, workers: [] });
    expect([...recording.all(TEMPLATE), ...recording.all(GROUP)]).toEqual([]);
  });
});
