import { gunzipSync } from "node:zlib";
import { ComponentResource, type ComponentResourceOptions, type CustomResourceOptions } from "@pulumi/pulumi";
import { mockProviderInvokeResult } from "../../cli/offline/aws-resource-model";
import { ControlPlane } from "../../components/nodes/control-plane";
import type { StackConfig } from "../../config/schema/schema";
import { buildHandshakeLogDocuments } from "../../model/machine/handshake-log";
import { getBaseTags, getClusterTags } from "../../model/names";
import { planBootFirewall } from "../../model/network/host-firewall";
import { planNetwork } from "../../model/network/network";
import { planNetworkFlows } from "../../model/network/ports";
import { planControlPlane } from "../../model/nodes";
import { renderCanonicalDocuments } from "../../model/user-data";
import { ProgramRecording } from "../support/components/recording";
import { createStackConfig } from "../support/model/stack-config";

const INSTANCE = "aws:ec2/instance:Instance";
const INTERFACE = "aws:ec2/networkInterface:NetworkInterface";
const keyArn = "arn:aws:kms:eu-central-1:111122223333:key/0123";
const plain = { ...createStackConfig(), tags: { owner: "platform" } };
const firewall = planBootFirewall(plain, planNetwork(plain), planNetworkFlows(plain));

function build(config: StackConfig = plain, opts: ComponentResourceOptions = {}): Promise<ProgramRecording> {
  return ProgramRecording.of(() => {
    const planned = planControlPlane(config, planNetwork(config));
    const args = {
      controlPlane: planned,
      configs: Object.fromEntries(
        planned.nodes.map(({ identity }) => [identity, new ComponentResource("test:index:Config", identity)]),
      ),
      bootFirewall: firewall,
      subnetIds: { "control-plane-a": "subnet-a", "control-plane-b": "subnet-b", "control-plane-c": "subnet-c" },
      securityGroupId: "sg-control-plane",
      instanceProfileName: "palisade-test-control-plane",
      volumesKeyArn: keyArn,
      tags: getBaseTags(config),
      clusterTags: getClusterTags(config),
    };
    new ControlPlane("control-plane", args, opts);
  });
}

describe("ControlPlane", () => {
  it("creates one interface and one instance for each identity, and nothing else", async () => {
    const recording = await build();
    for (const type of [INTERFACE, INSTANCE]) {
      expect(recording.all(type).map(({ urn }) => urn.split("::").at(-1))).toEqual([
        "control-plane-a",
        "control-plane-b",
        "control-plane-c",
      ]);
    }
    expect(recording.orphans()).toEqual([]);
  });

  it("gives each interface the planned address, subnet and group", async () => {
    const recording = await build();
    expect(recording.inputs(INTERFACE, "control-plane-b")).toMatchObject({
      subnetId: "subnet-b",
      privateIps: ["10.40.18.11"],
      securityGroups: ["sg-control-plane"],
      sourceDestCheck: true,
    });
  });

  it("puts the instance on its interface, and sets nothing that EC2 rejects together with one", async () => {
    const recording = await build();
    for (const identity of ["a", "b", "c"]) {
      const inputs = recording.inputs(INSTANCE, `control-plane-${identity}`);
      expect(inputs["primaryNetworkInterface"]).toEqual({
        networkInterfaceId: recording.one(INTERFACE, `control-plane-${identity}`).id,
      });
      for (const key of [
        "associatePublicIpAddress",
        "networkInterfaces",
        "privateIp",
        "securityGroups",
        "sourceDestCheck",
        "subnetId",
        "vpcSecurityGroupIds",
      ]) {
        expect(inputs).not.toHaveProperty(key);
      }
    }
  });

  it("has no key pair and no public address", async () => {
    const recording = await build();
    const inputs = recording.inputs(INSTANCE, "control-plane-a");
    for (const key of ["keyName", "associatePublicIpAddress", "ipv6Addresses"]) expect(inputs).not.toHaveProperty(key);
    expect(recording.all("aws:ec2/eip:Eip")).toEqual([]);
    expect(recording.all("aws:ec2/keyPair:KeyPair")).toEqual([]);
  });

  it("requires IMDSv2 with one hop and keeps tags out of the metadata", async () => {
    for (const { inputs } of (await build()).all(INSTANCE)) {
      expect(inputs["metadataOptions"]).toEqual({
        httpEndpoint: "enabled",
        httpTokens: "required",
        httpPutResponseHopLimit: 1,
        httpProtocolIpv6: "disabled",
        instanceMetadataTags: "disabled",
      });
    }
  });

  it("encrypts the volume with the environment's key, sized and tagged as planned", async () => {
    const inputs = (await build()).inputs(INSTANCE, "control-plane-a");
    expect(inputs["rootBlockDevice"]).toEqual({
      volumeType: "gp3",
      volumeSize: 100,
      iops: 4000,
      throughput: 250,
      encrypted: true,
      kmsKeyId: keyArn,
      deleteOnTermination: true,
      tags: expect.objectContaining({ "palisade:identity": "a" }),
    });
    expect(inputs).not.toHaveProperty("volumeTags");
  });

  it("takes the least instance profile, image, type and detailed monitoring", async () => {
    expect((await build()).inputs(INSTANCE, "control-plane-c")).toMatchObject({
      ami: "ami-0fedcba9876543210",
      instanceType: "m7i.large",
      iamInstanceProfile: "palisade-test-control-plane",
      monitoring: true,
      ebsOptimized: true,
    });
  });

  it.each([[true], [false]])("is protected from termination if configured: %s", async (deletionProtection) => {
    const config = { ...plain, protection: { ...plain.protection, deletionProtection } };
    for (const { inputs } of (await build(config)).all(INSTANCE)) {
      expect(inputs["disableApiTermination"]).toBe(deletionProtection);
    }
  });

  it("has the host firewall and the log level as user data and nothing else, so no secret", async () => {
    for (const { inputs } of (await build()).all(INSTANCE)) {
      const text = gunzipSync(Buffer.from(String(inputs["userDataBase64"]), "base64")).toString("utf8");
      expect(text).toBe(renderCanonicalDocuments([...firewall, ...buildHandshakeLogDocuments(plain.logs)]));
      expect(new Set(text.match(/(?<="kind":")\w+/g))).toEqual(
        new Set(["NetworkDefaultActionConfig", "NetworkRuleConfig", "EnvironmentConfig"]),
      );
      expect(inputs).not.toHaveProperty("userData");
    }
  });

  it("is replaced when user data changes", async () => {
    for (const { inputs } of (await build()).all(INSTANCE)) expect(inputs["userDataReplaceOnChange"]).toBe(true);
  });

  it("deletes an instance before it creates the next one, because only one can have the interface", async () => {
    const seen: Record<string, boolean | undefined> = {};
    // The recording doesn't contain the options of custom resources.
    await build(plain, {
      transformations: [
        ({ type, name, opts }) => {
          if (type === INSTANCE) seen[name] = (opts as CustomResourceOptions).deleteBeforeReplace;
          return undefined;
        },
      ],
    });
    expect(seen).toEqual({ "control-plane-a": true, "control-plane-b": true, "control-plane-c": true });
  });

  it("changes one at a time", async () => {
    const recording = await build();
    const urn = (type: string, identity: string) => recording.one(type, `control-plane-${identity}`).urn;
    const dependencies = (identity: string) => recording.one(INSTANCE, `control-plane-${identity}`).dependencies;
    expect(dependencies("a")).toEqual([urn(INTERFACE, "a")]);
    expect(new Set(dependencies("b"))).toEqual(new Set([urn(INTERFACE, "b"), urn(INSTANCE, "a")]));
    expect(new Set(dependencies("c"))).toEqual(new Set([urn(INTERFACE, "c"), urn(INSTANCE, "b")]));
  });

  it("doesn't replace the next node along with the previous one: none of its properties comes from there", async () => {
    const recording = await build();
    const instances = new Set(recording.all(INSTANCE).map(({ urn }) => urn));
    for (const { propertyDependencies } of recording.all(INSTANCE)) {
      const from = Object.values(propertyDependencies ?? {}).flat();
      expect(from.filter((urn) => instances.has(urn))).toEqual([]);
    }
  });

  it("tags every resource with environment, role and identity", async () => {
    const recording = await build();
    expect(recording.untagged([INSTANCE, INTERFACE], getBaseTags(plain))).toEqual([]);
    const clusterTag = { "kubernetes.io/cluster/palisade-test": "owned" };
    for (const [type, more] of [[INSTANCE, clusterTag] as const, [INTERFACE, {}] as const]) {
      expect(recording.inputs(type, "control-plane-b")["tags"]).toEqual({
        ...more,
        owner: "platform",
        "palisade:environment": "test",
        "palisade:managed-by": "palisade",
        Name: "palisade-test-control-plane-b",
        "palisade:role": "control-plane",
        "palisade:identity": "b",
      });
    }
  });

  it("looks up an image by owner, exact name and architecture", async () => {
    const named = { owner: "540036508848", name: "talos-v1.14.1-eu-central-1-amd64" };
    const recording = await build({ ...plain, talos: { ...plain.talos, image: named } });
    const expected = mockProviderInvokeResult("aws:ec2/getAmi:getAmi", {
      filters: [
        { name: "name", values: ["talos-v1.14.1-eu-central-1-amd64"] },
        { name: "architecture", values: ["x86_64"] },
        { name: "state", values: ["available"] },
      ],
      includeDeprecated: true,
      mostRecent: false,
      owners: ["540036508848"],
    });
    for (const { inputs } of recording.all(INSTANCE)) expect(inputs["ami"]).toBe(expected?.["id"]);
  });
});
