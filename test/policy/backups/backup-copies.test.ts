import type { StateResource } from "../../../cli/evaluate/state-view";
import { backupCopies, bundleCopies } from "../../../policy/backups/backup-storage";
import {
  environment,
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { BUCKET, bucket, key, setting } from "../storage-fixture";

const AWAY = "eu-west-1";

describe("of backups", () => {
  const home = bucket("backups", { bucket: { tags: { "palisade:role": "backups" } } });
  const away = bucket("copy", { bucket: { region: AWAY, tags: { "palisade:role": "backups" } } });
  const keys = [key("away", { region: AWAY }), key("home")];
  const replication = (destination: Inputs, status = "Enabled") =>
    setting("BucketReplicationConfig", "backups", { rules: [{ status, destination }] });
  const withKey = (name: string) => ({ encryptionConfiguration: { replicaKmsKeyId: idOf(name) } });
  const saysOf = (destination: Inputs, status?: string) =>
    told(backupCopies, environment(), ...keys, ...home, ...away, replication(destination, status));
  const there = { bucket: "arn:aws:s3:::test-copy", ...withKey("away") };

  test("passes in another region with a key there", () => {
    expect(saysOf(there)).toEqual(PASS);
  });

  test("are required in production only", () => {
    const none = "has no copy of its backups in another region";
    const live = (...resources: readonly StateResource[]) =>
      told(backupCopies, ...resources.map((one) => ({ ...one, urn: one.urn.replace(":test::", ":prod::") })));
    expect(live(environment(), ...home)).toEqual(failed(`environment: ${none}`));
    expect(live(...home)).toEqual(failed(`backups: ${none}`));
    expect(live(environment(), ...home, replication(there, "Disabled"))).toEqual(failed(`environment: ${none}`));
    expect(told(backupCopies, environment(), ...home)).toEqual(NOT_APPLICABLE);
  });

  test("fail in the same region, and without a key", () => {
    const near = bucket("near");
    expect(
      told(backupCopies, ...keys, ...home, ...near, replication({ bucket: idOf("near"), ...withKey("home") })),
    ).toEqual(failed("backups: the region of its replica must be another one"));
    expect(saysOf({ bucket: "arn:aws:s3:::test-copy" })).toEqual(
      failed("backups: its replica must be encrypted with a key of its own region (replicaKmsKeyId)"),
    );
  });

  test("fail without encrypted objects, and are undecided for some objects", () => {
    const rule = { status: "Enabled", destination: there };
    const saysOfRules = (...rules: readonly Inputs[]) =>
      told(backupCopies, ...keys, ...home, ...away, setting("BucketReplicationConfig", "backups", { rules }));
    const encrypted = (status: string) => ({ sourceSelectionCriteria: { sseKmsEncryptedObjects: { status } } });
    expect(saysOfRules({ ...rule, ...encrypted("Enabled"), filter: { prefix: "" } })).toEqual(PASS);
    expect(saysOfRules({ ...rule, ...encrypted("Disabled") })).toEqual(
      failed("backups: its replication must include objects encrypted with KMS (sseKmsEncryptedObjects)"),
    );
    const some = { ...rule, filter: { and: { prefix: "nothing/", tags: {} } } };
    expect(saysOfRules(some)).toEqual(undecided("backups: only some of its objects are replicated"));
    expect(saysOfRules(some, rule)).toEqual(PASS);
  });

  test("derives the region of an outside bucket from its key, and is undecided without one", () => {
    const elsewhere = (replicaKmsKeyId: string) =>
      told(
        backupCopies,
        ...home,
        replication({ bucket: "arn:aws:s3:::elsewhere", encryptionConfiguration: { replicaKmsKeyId } }),
      );
    expect(elsewhere("arn:aws:kms:us-east-1:111122223333:key/1")).toEqual(PASS);
    expect(elsewhere("arn:aws:kms:eu-central-1:111122223333:key/1")).toEqual(
      failed("backups: the region of its replica must be another one"),
    );
    expect(elsewhere(UNKNOWN)).toEqual(
      undecided("backups: the region of its replica must be another one, and it is not known"),
    );
    expect(told(backupCopies, ...home, setting("BucketReplicationConfig", "backups", { rules: UNKNOWN }))).toEqual(
      undecided("backups: it is not known whether it is replicated"),
    );
  });

  test("decides at the first preview, from the engine's references to ids", () => {
    const [to] = away;
    const [awayKey] = keys;
    if (to === undefined || awayKey === undefined) throw new Error("no copy");
    const rules = [
      { status: "Enabled", destination: { bucket: UNKNOWN, encryptionConfiguration: { replicaKmsKeyId: UNKNOWN } } },
    ];
    const first = resource(
      "aws:s3/bucketReplicationConfig:BucketReplicationConfig",
      "backups",
      { bucket: idOf("backups"), rules },
      { id: null, refersTo: { rules: [to, awayKey] } },
    );
    expect(told(backupCopies, awayKey, ...home, ...away, first)).toEqual(PASS);
  });

  test("ignores other buckets", () => {
    expect(told(backupCopies, environment(), resource(BUCKET, "other"))).toEqual(NOT_APPLICABLE);
  });
});

describe("of the secrets bundle", () => {
  const secret = (inputs: Inputs) =>
    resource("aws:secretsmanager/secret:Secret", "bundle", {
      namePrefix: "/palisade/test/talos-secrets-",
      region: "eu-central-1",
      ...inputs,
    });
  const saysOf = (...replicas: readonly Inputs[]) =>
    told(bundleCopies, environment(), key("away", { region: AWAY }), secret({ replicas }));

  test("passes a replica in another region with a key there", () => {
    expect(saysOf({ region: AWAY, kmsKeyId: idOf("away") })).toEqual(PASS);
  });

  test("fails without a replica, in the same region, and with the AWS managed key", () => {
    expect(saysOf()).toEqual(failed("environment: has no copy of its secrets bundle in another region"));
    expect(saysOf({ region: "eu-central-1", kmsKeyId: idOf("away") })).toEqual(
      failed("bundle: replicas.0.region must be another one"),
    );
    expect(saysOf({ region: AWAY })).toEqual(
      failed("bundle: replicas.0.kmsKeyId must be a customer-managed key: without it AWS's own key is used"),
    );
  });

  test("is undecided if replicas are not known, and ignores other secrets", () => {
    expect(told(bundleCopies, secret({ replicas: UNKNOWN }))).toEqual(undecided("bundle: replicas is not known"));
    expect(told(bundleCopies, environment(), resource("aws:secretsmanager/secret:Secret", "other"))).toEqual(
      NOT_APPLICABLE,
    );
  });
});
