import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { backupsReplicatedPolicy, secretsBundleReplicatedPolicy } from "../../../policy/backups/backup-storage";
import {
  createEnvironmentResource,
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { BUCKET, bucket, key, setting } from "../storage-fixture";

const AWAY = "eu-west-1";

describe("of backups", () => {
  const home = bucket("backups", { bucket: { tags: { "palisade:role": "backups" } } });
  const away = bucket("copy", { bucket: { region: AWAY, tags: { "palisade:role": "backups" } } });
  const keys = [key("away", { region: AWAY }), key("home")];
  const encrypted = (status: string) => ({ sourceSelectionCriteria: { sseKmsEncryptedObjects: { status } } });
  const replication = (destination: FixtureProperties, status = "Enabled") =>
    setting("BucketReplicationConfig", "backups", { rules: [{ status, destination, ...encrypted("Enabled") }] });
  const withKey = (name: string) => ({ encryptionConfiguration: { replicaKmsKeyId: toResourceId(name) } });
  const saysOf = (destination: FixtureProperties, status?: string) =>
    getPolicyReport(
      backupsReplicatedPolicy,
      createEnvironmentResource(),
      ...keys,
      ...home,
      ...away,
      replication(destination, status),
    );
  const there = { bucket: "arn:aws:s3:::test-copy", ...withKey("away") };

  test("passes in another region with a key there", () => {
    expect(saysOf(there)).toEqual(PASSED_REPORT);
  });

  test("are required unless the environment is disposable, and in an own stack by its name", () => {
    const none = "has no copy of its backups in another region";
    const live = (...resources: readonly UntypedStateResource[]) =>
      getPolicyReport(
        backupsReplicatedPolicy,
        ...resources.map((one) => ({ ...one, urn: one.urn.replace(":test::", ":prod::") })),
      );
    expect(live(createEnvironmentResource(), ...home)).toEqual(toFailedReport(`environment: ${none}`));
    expect(live(createEnvironmentResource({ standbyStage: "waiting" }), ...home)).toEqual(PASSED_REPORT);
    expect(live(...home)).toEqual(toFailedReport(`backups: ${none}`));
    expect(live(createEnvironmentResource(), ...home, replication(there, "Disabled"))).toEqual(
      toFailedReport(`environment: ${none}`),
    );
    const report = (...resources: readonly UntypedStateResource[]) =>
      getPolicyReport(backupsReplicatedPolicy, ...resources);
    expect(report(createEnvironmentResource(), ...home)).toEqual(toFailedReport(`environment: ${none}`));
    expect(report(createEnvironmentResource({ standbyStage: "waiting" }), ...home)).toEqual(PASSED_REPORT);
    expect(report(createEnvironmentResource({ disposable: true }), ...home)).toEqual(NOT_APPLICABLE_REPORT);
    expect(report(...home)).toEqual(NOT_APPLICABLE_REPORT);
  });

  test("fail in the same region, and without a key", () => {
    const near = bucket("near");
    expect(
      getPolicyReport(
        backupsReplicatedPolicy,
        ...keys,
        ...home,
        ...near,
        replication({ bucket: toResourceId("near"), ...withKey("home") }),
      ),
    ).toEqual(toFailedReport("backups: the region of its replica must differ from its own region"));
    expect(saysOf({ bucket: "arn:aws:s3:::test-copy" })).toEqual(
      toFailedReport(
        "backups: its replication rule names no KMS key in the destination's region to encrypt the copies (replicaKmsKeyId)",
      ),
    );
  });

  test("fail without encrypted objects, and are undecided for some objects", () => {
    const rule = { status: "Enabled", destination: there };
    const saysOfRules = (...rules: readonly FixtureProperties[]) =>
      getPolicyReport(
        backupsReplicatedPolicy,
        ...keys,
        ...home,
        ...away,
        setting("BucketReplicationConfig", "backups", { rules }),
      );
    expect(saysOfRules({ ...rule, ...encrypted("Enabled"), filter: { prefix: "" } })).toEqual(PASSED_REPORT);
    for (const criteria of [encrypted("Disabled"), {}]) {
      expect(saysOfRules({ ...rule, ...criteria })).toEqual(
        toFailedReport("backups: its replication must include objects encrypted with KMS (sseKmsEncryptedObjects)"),
      );
    }
    const some = { ...rule, ...encrypted("Enabled"), filter: { and: { prefix: "nothing/", tags: {} } } };
    expect(saysOfRules(some)).toEqual(toUndecidedReport("backups: only some of its objects are replicated"));
    expect(saysOfRules(some, { ...rule, ...encrypted("Enabled") })).toEqual(PASSED_REPORT);
  });

  test("derives the region of an outside bucket from its key, and is undecided without one", () => {
    const elsewhere = (replicaKmsKeyId: string) =>
      getPolicyReport(
        backupsReplicatedPolicy,
        ...home,
        replication({ bucket: "arn:aws:s3:::elsewhere", encryptionConfiguration: { replicaKmsKeyId } }),
      );
    expect(elsewhere("arn:aws:kms:us-east-1:111122223333:key/1")).toEqual(PASSED_REPORT);
    expect(elsewhere("arn:aws:kms:eu-central-1:111122223333:key/1")).toEqual(
      toFailedReport("backups: the region of its replica must differ from its own region"),
    );
    expect(elsewhere(UNKNOWN_STRING)).toEqual(
      toUndecidedReport(
        "backups: the region of its replica must differ from its own region, but one of the two is not known",
      ),
    );
    expect(
      getPolicyReport(
        backupsReplicatedPolicy,
        ...home,
        setting("BucketReplicationConfig", "backups", { rules: UNKNOWN_STRING }),
      ),
    ).toEqual(toUndecidedReport("backups: its replication rules are not known"));
  });

  test("decides at the first preview, from the engine's references to ids", () => {
    const [to] = away;
    const [awayKey] = keys;
    if (to === undefined || awayKey === undefined) throw new Error("no copy");
    const rules = [
      {
        status: "Enabled",
        destination: { bucket: UNKNOWN_STRING, encryptionConfiguration: { replicaKmsKeyId: UNKNOWN_STRING } },
        ...encrypted("Enabled"),
      },
    ];
    const first = createResource(
      "aws:s3/bucketReplicationConfig:BucketReplicationConfig",
      "backups",
      { bucket: toResourceId("backups"), rules },
      { id: null, refersTo: { rules: [to, awayKey] } },
    );
    expect(getPolicyReport(backupsReplicatedPolicy, awayKey, ...home, ...away, first)).toEqual(PASSED_REPORT);
  });

  test("ignores other buckets", () => {
    expect(
      getPolicyReport(backupsReplicatedPolicy, createEnvironmentResource(), createResource(BUCKET, "other")),
    ).toEqual(NOT_APPLICABLE_REPORT);
  });
});

describe("of the secrets bundle", () => {
  const secret = (inputs: FixtureProperties) =>
    createResource("aws:secretsmanager/secret:Secret", "bundle", {
      namePrefix: "/palisade/test/talos-secrets-",
      region: "eu-central-1",
      ...inputs,
    });
  const saysOf = (...replicas: readonly FixtureProperties[]) =>
    getPolicyReport(
      secretsBundleReplicatedPolicy,
      createEnvironmentResource(),
      key("away", { region: AWAY }),
      secret({ replicas }),
    );

  test("passes a replica in another region with a key there", () => {
    expect(saysOf({ region: AWAY, kmsKeyId: toResourceId("away") })).toEqual(PASSED_REPORT);
  });

  test("fails without a replica, in the same region, and with the AWS managed key", () => {
    expect(saysOf()).toEqual(
      toFailedReport(
        "environment: has no copy of the Talos secrets bundle in another region, and etcd backups cannot be restored without it",
      ),
    );
    expect(saysOf({ region: "eu-central-1", kmsKeyId: toResourceId("away") })).toEqual(
      toFailedReport("bundle: replicas.0.region must differ from its own region"),
    );
    expect(saysOf({ region: AWAY })).toEqual(
      toFailedReport(
        "bundle: replicas.0.kmsKeyId is not set, so the data is not encrypted with a customer-managed KMS key",
      ),
    );
  });

  test("is undecided if replicas are not known, and ignores other secrets", () => {
    expect(getPolicyReport(secretsBundleReplicatedPolicy, secret({ replicas: UNKNOWN_STRING }))).toEqual(
      toUndecidedReport("bundle: replicas is not known"),
    );
    expect(
      getPolicyReport(
        secretsBundleReplicatedPolicy,
        createEnvironmentResource(),
        createResource("aws:secretsmanager/secret:Secret", "other"),
      ),
    ).toEqual(NOT_APPLICABLE_REPORT);
  });
});
