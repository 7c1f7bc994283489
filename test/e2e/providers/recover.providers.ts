/**
 * Repairs with the real AWS provider: `recover` adopts resources of every AWS type, and `up --refresh` restores the
 * bastions' security groups. One deployment on moto serves all tests, so they depend on their order.
 */
import { EC2 } from "@aws-sdk/client-ec2";
import { S3 } from "@aws-sdk/client-s3";
import { recordAsCreated } from "../../../cli/commands/recovery/adoption";
import { RESOURCE_LOOKUPS_BY_TYPE } from "../../../cli/commands/recovery/lookups";
import { PULUMI_SECRET_SIGNATURE } from "../../../cli/offline/deployment";
import { buildDeployIamPolicies } from "../../../cli/setup/deploy-policies";
import {
  buildRefreshTargets,
  formatResourceLabel,
  listHalfMadeResources,
  SECURITY_GROUP_TYPE,
} from "../../../model/change/accidents";
import type { ExportedState, PropertyMap, StateResource } from "../../../model/state";
import { Audit } from "../../iam/audit";
import type { Observer } from "../../rigs/drills/moto";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { netChanges } from "../../rigs/engine/operations";
import { describeClientVpnResource } from "../../rigs/providers/client-vpn";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import { recordDnsFirewall } from "../../support/stack/aws-resources";
import { recordStackFile } from "../../support/stack/recorded-environment";
import { removeStacks, succeeded } from "../engine/engine-run";
import { AwsPlugin } from "./aws-plugin";
import { EVERY_FEATURE } from "./every-feature";
import { isAdoptable, recoverEveryResource, runRefresh } from "./interrupted-creations";
import { createMotoStack, type MotoStack } from "./moto-stack";

const INSTANCE = "aws:ec2/instance:Instance";
const NODE = `${INSTANCE}::control-plane-c`;
const BASTIONS = [`${INSTANCE}::bastion`, `${INSTANCE}::bastion-standby`] as const;
const ISSUER_KEYS = "aws:s3/bucketObjectv2:BucketObjectv2::token-issuer-keys";

/** The first deployment lacks this option, like one of 0.10.0. */
const REPLACE_OPTION = {
  file: "components/access/bastion.ts",
  with: 'replaceOnChanges: ["vpcSecurityGroupIds"],',
  without: "/**/",
};

const adoptedTypes = new Set<string>();

describe("in a deployed environment", () => {
  let site: MotoStack;
  let deployed: ExportedState;
  const exchanges: Parameters<Observer>[] = [];

  const listResources = (state = site.stack.exported()): readonly StateResource[] => state.deployment.resources ?? [];
  const listChanges = ({ log }: EngineRun): readonly string[] =>
    netChanges(log.steps).map(({ urn, change }) => `${change} ${formatResourceLabel(urn)}`);

  function findResource(label: string): Required<Pick<StateResource, "id" | "inputs">> {
    const { id, inputs } = listResources().find(({ urn }) => formatResourceLabel(urn) === label) ?? {};
    if (id === undefined || inputs === undefined) throw new Error(`${label}: is not in the state`);
    return { id, inputs };
  }

  /** The provider appends a time to the ID of a target's attachment, and never reads that ID. */
  function describeAdoptable(state: ExportedState): readonly object[] {
    return listResources(state)
      .filter(isAdoptable)
      .map(({ urn, type, id, outputs = {} }) => ({
        urn,
        id: type.endsWith(":TargetGroupAttachment") ? undefined : id,
        secrets: Object.keys(outputs).filter(
          (name) => !name.startsWith("__") && JSON.stringify(outputs[name]).includes(PULUMI_SECRET_SIGNATURE),
        ),
      }));
  }

  beforeAll(async () => {
    site = await createMotoStack((...exchange) => {
      exchanges.push(exchange);
    });
    site.stack.edit({ file: REPLACE_OPTION.file, find: REPLACE_OPTION.with, replace: REPLACE_OPTION.without });
    succeeded(await site.stack.up({ policies: false }));
    site.stack.edit({ file: REPLACE_OPTION.file, find: REPLACE_OPTION.without, replace: REPLACE_OPTION.with });
    deployed = site.stack.exported();
  });

  afterAll(() => {
    site?.moto.stop();
    removeStacks();
  });

  test("the refresh that recover prints finds each adopted resource, and its secrets stay secret", async () => {
    // These two creations are to look unfinished.
    await new EC2(site.moto.settings).modifyInstanceAttribute({
      InstanceId: findResource(NODE).id,
      DisableApiTermination: { Value: false },
    });
    const { bucket, key, contentType } = findResource(ISSUER_KEYS).inputs;
    const object = { Bucket: String(bucket), Key: String(key), ContentType: String(contentType), Body: "{}" };
    await new S3({ ...site.moto.settings, forcePathStyle: true }).putObject(object);

    await recoverEveryResource(site.stack, deployed);
    expect(describeAdoptable(site.stack.exported())).toEqual(describeAdoptable(deployed));
    for (const { type } of listResources().filter(isAdoptable)) adoptedTypes.add(type);
  });

  test("only the security groups count as half-made, until the refresh that up offers for them", async () => {
    const groups = listResources().filter(({ type }) => type === SECURITY_GROUP_TYPE);
    expect(listHalfMadeResources(listResources())).toEqual({ refresh: [], destroy: groups });
    await runRefresh(site.stack, ["pulumi", "refresh", ...buildRefreshTargets(groups.map(({ urn }) => urn))]);
    expect(listHalfMadeResources(listResources())).toEqual({ refresh: [], destroy: [] });
  });

  test("up then replaces nothing, and completes the unfinished creations", async () => {
    const earlier = exchanges.length;
    const changes = listChanges(succeeded(await site.stack.up({ policies: false })));
    expect(changes.filter((change) => !change.startsWith("update "))).toEqual([]);
    expect(changes).toEqual(expect.arrayContaining([`update ${NODE}`, `update ${ISSUER_KEYS}`]));
    expect(exchanges.slice(earlier).map(([{ action }]) => action)).not.toContain("autoscaling:StartInstanceRefresh");
  });

  test("up --refresh replaces a bastion with another security group or an added one, and IAM allows that", async () => {
    const ec2 = new EC2(site.moto.settings);
    const audit = new Audit({
      plan: site.loaded.plan,
      documents: await buildDeployIamPolicies(site.loaded, TEST_STATE_BACKEND),
    });
    const planned = findResource(BASTIONS[0]).inputs["vpcSecurityGroupIds"] as readonly string[];
    const other = findResource("aws:ec2/defaultSecurityGroup:DefaultSecurityGroup::network-default").id;
    await ec2.modifyInstanceAttribute({ InstanceId: findResource(BASTIONS[0]).id, Groups: [other] });
    await ec2.modifyInstanceAttribute({ InstanceId: findResource(BASTIONS[1]).id, Groups: [...planned, other] });
    // The evaluator learns the resources' tags from the requests that created them.
    audit.review("deploy", exchanges.splice(0));

    const changes = listChanges(succeeded(await site.stack.up({ policies: false, flags: { refresh: true } })));
    expect(audit.review("deploy", exchanges.splice(0)).problems).toEqual([]);
    expect(changes.filter((change) => change.startsWith("replace "))).toEqual(BASTIONS.map((one) => `replace ${one}`));
    for (const label of BASTIONS) {
      const { Reservations } = await ec2.describeInstances({ InstanceIds: [findResource(label).id] });
      expect(Reservations?.[0]?.Instances?.[0]?.SecurityGroups?.map(({ GroupId }) => GroupId)).toEqual(planned);
    }
  });
});

describe("without the engine, the provider finds and keeps an adopted resource", () => {
  let plugin: AwsPlugin;
  let described: StateResource | undefined;

  beforeAll(async () => {
    plugin = await AwsPlugin.start((call) => described && describeClientVpnResource(call, described));
  });

  afterAll(() => plugin?.stop());

  async function expectAdoption(type: string, id: string, inputs: PropertyMap): Promise<void> {
    const provider = { urn: "urn:aws", type: "pulumi:providers:aws", inputs: { region: "us-east-1" } };
    described = { urn: "urn", type, id, inputs, provider: `${provider.urn}::id` };
    const { outputs = {} } = recordAsCreated({ version: 3, deployment: { resources: [provider] } }, described);
    const refreshed = await plugin.read({ type, id, inputs, outputs });
    expect([type, refreshed.id]).toEqual([type, id]);
    expect([type, (await plugin.plan(type, refreshed.outputs, inputs)).replacing]).toEqual([type, []]);
    adoptedTypes.add(type);
  }

  test("of the DNS Firewall", async () => {
    const realIds = new Map<string, string>();
    for (const { type, id = "", inputs: planned } of await recordDnsFirewall()) {
      const text = JSON.stringify(planned).replace(/rslvr-\w+-\w+/g, (mockId) => realIds.get(mockId) ?? mockId);
      const created = await plugin.create(type, JSON.parse(text) as PropertyMap);
      realIds.set(id, created.id);
      await expectAdoption(type, created.id, created.inputs);
    }
  });

  test("of Client VPN", async () => {
    const { resources } = (await recordStackFile(EVERY_FEATURE)).deployment.deployment;
    for (const { type, id = "", inputs } of resources.filter(({ type }) => /:ec2clientvpn\/|:LogStream$/.test(type)))
      await expectAdoption(type, type.endsWith(":LogStream") ? await createLogStream(inputs) : id, inputs);
  });

  async function createLogStream(inputs: PropertyMap): Promise<string> {
    await plugin.create("aws:cloudwatch/logGroup:LogGroup", { name: String(inputs["logGroupName"]) });
    return (await plugin.create("aws:cloudwatch/logStream:LogStream", inputs)).id;
  }
});

test("those tests have adopted every AWS type that Palisade creates", () => {
  // Only earlier releases created this type.
  expect(Object.keys(RESOURCE_LOOKUPS_BY_TYPE).filter((type) => !adoptedTypes.has(type))).toEqual([
    "aws:s3/bucketObject:BucketObject",
  ]);
});
