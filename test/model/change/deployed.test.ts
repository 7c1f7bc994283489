import { GENERATED_SECRETS_DISPLAY_NAME } from "../../../model/change/config-snapshot";
import { type DeployedResource, readDeployedEnvironment } from "../../../model/change/deployed";

function create(path: string, name: string, rest: Partial<DeployedResource> = {}): DeployedResource {
  return { urn: `urn:pulumi:prod::palisade::palisade:index:Environment$${path}::${name}`, ...rest };
}

function createNode(identity: string, inputs: object = {}, rest: Partial<DeployedResource> = {}): DeployedResource {
  const tags = { "kubernetes.io/cluster/palisade-prod": "owned" };
  return create("palisade:aws:ControlPlane$aws:ec2/instance:Instance", `control-plane-${identity}`, {
    inputs: { ami: "ami-1", instanceType: "m7g.large", rootBlockDevice: { volumeSize: 100 }, tags, ...inputs },
    ...rest,
  });
}

function createVpc(cidrBlock: string, rest: Partial<DeployedResource> = {}): DeployedResource {
  const outputs = { arn: "arn:aws:ec2:eu-central-1:111122223333:vpc/vpc-1" };
  return create("palisade:aws:Network$aws:ec2/vpc:Vpc", "network", { inputs: { cidrBlock }, outputs, ...rest });
}

const ADD_ONS = "palisade:kubernetes:AddOns";
const read = (...state: readonly DeployedResource[]) => readDeployedEnvironment(state).configuration;

it("knows nothing of an empty state, or of a team's own resources", () => {
  const own = { urn: "urn:pulumi:prod::palisade::shop:index:Network$aws:ec2/vpc:Vpc::own", inputs: { cidrBlock: "x" } };
  const configuration = { settings: {}, controlPlane: [], loadBalancers: [], stores: [] };
  expect([readDeployedEnvironment([]), readDeployedEnvironment([own])]).toEqual(
    Array(2).fill({
      isEmpty: true,
      halfMade: { destroy: [], refresh: [] },
      instanceIds: [],
      kmsKeys: [],
      logRetentions: {},
      names: [],
      pendingCreations: [],
      standby: { ownsDnsRecords: false },
      awsResources: [],
      unretainedDnsRecords: [],
      unretainedServiceAccounts: [],
      hasCluster: false,
      configuration,
      workerGroups: {},
      gatewayHealthCheck: { usesGatewayPort: false, isNodePortDeployed: false },
      associatedVpnEndpoints: [],
      triggers: {},
      images: { nodes: [] },
    }),
  );
});

it.each([
  ["nodes, and components that wait for the API", false, [createNode("a"), create(ADD_ONS, "add-ons")]],
  ["the Kubernetes provider", false, [create("palisade:kubernetes:Provider$pulumi:providers:kubernetes", "api")]],
  ["a Kubernetes object", true, [create(`${ADD_ONS}$kubernetes:helm.sh/v3:Release`, "cilium")]],
  ["a node of the release that started no cluster itself", true, [createNode("a", { tags: {} })]],
])("with %s, there may be a cluster: %s", (_, hasCluster, state) => {
  expect(readDeployedEnvironment(state)).toMatchObject({ isEmpty: false, hasCluster });
});

it("skips what a failed run has replaced or deleted", () => {
  const { settings, controlPlane } = read(
    createVpc("10.19.0.0/16", { delete: true }),
    createVpc("10.20.0.0/16"),
    createNode("a", {}, { pendingReplacement: true }),
    createNode("b"),
    createNode("c", { rootBlockDevice: { volumeSize: 200 } }),
  );
  expect(controlPlane?.map(({ name }) => name)).toEqual(["control-plane-b", "control-plane-c"]);
  expect(settings).toEqual({
    "account.id": "111122223333",
    "account.region": "eu-central-1",
    "network.vpcCidr": "10.20.0.0/16",
    "talos.image": "ami-1",
    "network.vpcId": null,
    "talos.architecture": "arm64",
    "controlPlane.volume.sizeGiB": 200,
  });
});

it("takes an encrypted value as unknown", () => {
  const secret = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "v1:AAAA" };
  expect(read(createNode("a", { ami: secret, userDataBase64: secret })).controlPlane).toMatchObject([
    { image: undefined, userData: undefined },
  ]);
});

it("reads the cluster's networks, and whether its keys are generated", () => {
  const text = "cluster:\n  network:\n    podSubnets: [10.244.0.0/16]\n    serviceSubnets: [10.96.0.0/12]\n";
  const configs = create("palisade:talos:MachineConfigs", "all", {
    outputs: { documents: { "control-plane-a": text } },
  });
  const networks = { "network.podCidr": "10.244.0.0/16", "network.serviceCidr": "10.96.0.0/12" };
  expect(read(configs)).toMatchObject({ settings: { ...networks, secretsBundle: "secret" }, stores: [] });
  const key = create("palisade:talos:Secrets$tls:index/privateKey:PrivateKey", "etcd", { protect: true });
  expect(read(configs, key)).toMatchObject({
    settings: { secretsBundle: null },
    stores: [{ name: GENERATED_SECRETS_DISPLAY_NAME, isProtected: true }],
  });
});

it("takes protection from the state, where it can be lifted by hand", () => {
  const replica = "palisade:aws:BackupReplica";
  const { loadBalancers, stores } = read(
    create("palisade:aws:Network$aws:ec2/subnet:Subnet", "a", { id: "subnet-1", inputs: { availabilityZone: "a" } }),
    create("aws:lb/loadBalancer:LoadBalancer", "api", {
      inputs: { name: "api", subnets: ["subnet-1"], enableDeletionProtection: true },
      outputs: { enableDeletionProtection: false },
    }),
    create(`${replica}$palisade:aws:Bucket$aws:s3/bucket:Bucket`, "copy", { inputs: { bucket: "copy" } }),
    create(`${replica}$aws:kms/key:Key`, "copy", { inputs: { region: "eu-west-1" }, protect: true }),
  );
  expect(loadBalancers).toEqual([{ name: "api", zones: ["a"], isProtected: false }]);
  expect(stores).toEqual([
    { name: "copy", isProtected: false },
    { name: "the KMS key of the backups in eu-west-1", isProtected: true },
  ]);
});

it("counts termination protection only where a run would terminate the node and can't lift it", () => {
  const guard = create("palisade:aws:MemberGuard", "member-guard");
  const locked = createNode("a", { disableApiTermination: true });
  const liftable = createNode("b", { disableApiTermination: true, forceDestroy: true });
  expect(read(guard, locked, liftable).controlPlane).toMatchObject([{ isLocked: true }, { isLocked: false }]);
  expect(read(locked).controlPlane).toMatchObject([{ isLocked: false }]);
});

it("reads the replacement triggers that a held node keeps", () => {
  const { triggers } = readDeployedEnvironment([
    createNode("a", {}, { replacementTrigger: "digest" }),
    createNode("b"),
  ]);
  expect(triggers).toEqual({ "control-plane-a": "digest" });
});

test("the cloud controller's version is read from its release", () => {
  const urn = "urn:pulumi:prod::palisade::palisade:index:Environment$kubernetes:helm.sh/v3:Release::any";
  const inputs = { name: "aws-cloud-controller-manager", values: { image: { tag: "v1.36.1" } } };
  expect(readDeployedEnvironment([{ urn, inputs }]).cloudController).toBe("v1.36.1");
});
